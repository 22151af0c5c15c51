using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Raft.Snapshots;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Storage;

/// <summary>Writes the rows of a partition's snapshot to files while it arrives. It is the inverse of <see cref="WholeSnapshot"/>.</summary>
/// <param name="parts">The parts that this node keeps on disk. They are empty, and used only by this object.</param>
/// <param name="keys">An empty store if this node keeps keys on disk; otherwise, null.</param>
sealed class SnapshotUnpacker(IReadOnlyList<IPartitionPart> parts, IRowStore? keys) : ISnapshotUnpacker
{
    const int MaxLengthBytes = 5;

    readonly Dictionary<string, IPartRestore> _restores = parts.ToDictionary(part => part.Name, part => part.BeginRestore(), StringComparer.Ordinal);
    readonly KeyLoad? _keys = keys is null ? null : new KeyLoad(new KvStore(keys));

    /// <summary>The start of a chunk whose end has not arrived.</summary>
    readonly MemoryStream _pending = new();
    IRowStore? _keyRows;
    bool _hasEnded;

    public void Add(ReadOnlySpan<byte> content, Stream rest)
    {
        _pending.Write(content);
        _pending.Position = 0;
        while (StartsWithChunk(Unread())) Add(PartitionSnapshots.ReadChunk(_pending), rest);
        var unread = Unread();
        unread.CopyTo(_pending.GetBuffer());
        _pending.SetLength(unread.Length);
        _pending.Position = unread.Length;
    }

    public IStateSnapshot Complete(ulong index, Action<Stream> writeRest)
    {
        if (!_hasEnded || _pending.Length > 0) throw new InvalidDataException("partition snapshot: it does not end with its end mark");
        _keys?.Flush();
        _keyRows = _keys?.Complete().Rows;
        foreach (var restore in _restores.Values)
        {
            restore.Rows!.Flush();
            restore.Complete();
        }

        var sections = parts.Select(part => new Section(part.Name, part.BeginKeeping(), part.Rows!, rows => RowChunks.OfPart(part, rows))).ToList();
        if (_keyRows is not null)
            sections.Add(new(PartitionSnapshots.KeysFolder, _keyRows.BeginKeeping(), _keyRows, rows => RowChunks.OfKeys(rows, HashRange.All)));
        var state = new Unpacked(index, writeRest, sections);
        return sections.Exists(section => section.Files is not null) ? new UnpackedInFiles(state) : state;
    }

    public void Dispose()
    {
        _keys?.Dispose();
        _keyRows?.Dispose();
        foreach (var restore in _restores.Values) restore.Rows!.Dispose();
        foreach (var part in parts) part.Rows!.Dispose();
        _pending.Dispose();
    }

    /// <summary>Returns whether a whole chunk has arrived, or a length that the reader of chunks will reject.</summary>
    static bool StartsWithChunk(ReadOnlySpan<byte> bytes)
    {
        var length = 0L;
        for (var i = 0; i < Math.Min(bytes.Length, MaxLengthBytes); i++)
        {
            length |= (long)(bytes[i] & 0x7f) << (7 * i);
            if (bytes[i] < 0x80) return length > PartitionSnapshots.MaxChunkBytes || length < bytes.Length - i;
        }

        return bytes.Length > MaxLengthBytes;
    }

    Span<byte> Unread() => _pending.GetBuffer().AsSpan((int)_pending.Position..(int)_pending.Length);

    void Add(PartitionSnapshot chunk, Stream rest)
    {
        if (_hasEnded) throw new InvalidDataException("partition snapshot: a chunk follows its end mark");
        (_hasEnded, chunk.End) = (chunk.End, false);
        if (_keys is not null)
        {
            foreach (var item in chunk.Items) _keys.Add(item.Key, new KvEntry(item.Value, item.Version, item.ContentType, item.ExpiresMs));
            chunk.Items.Clear();
        }

        var states = chunk.Parts.ToArray();
        chunk.Parts.Clear();
        foreach (var state in states)
        {
            if (_restores.TryGetValue(state.Part, out var restore)) restore.Add(state.State);
            else chunk.Parts.Add(state);
        }

        if (chunk.CalculateSize() > 0) chunk.WriteDelimitedTo(rest);
    }

    /// <summary>The rows of the keys or of a part. They have no files if they are few.</summary>
    sealed record Section(string Name, IRowFiles? Files, IRowStore Rows, Func<IRowView, IEnumerable<PartitionSnapshot>> Chunks);

    sealed class Unpacked(ulong index, Action<Stream> writeRest, List<Section> sections) : IStateSnapshot
    {
        public ulong AppliedIndex => index;

        public void WriteTo(Stream output) => Write(output, directory: null);

        public void Write(Stream output, string? directory)
        {
            writeRest(output);
            var last = new PartitionSnapshot { End = true };
            foreach (var section in sections)
            {
                if (directory is not null && section.Files is { } files)
                {
                    files.Save(Path.Combine(directory, section.Name));
                    last.Parts.Add(new PartState { Part = section.Name, InFiles = true });
                    continue;
                }

                using var rows = section.Rows.Capture();
                foreach (var chunk in section.Chunks(rows)) chunk.WriteDelimitedTo(output);
            }

            last.WriteDelimitedTo(output);
        }
    }

    sealed class UnpackedInFiles(Unpacked state) : IStateInFiles
    {
        public ulong AppliedIndex => state.AppliedIndex;

        public void WriteTo(Stream output) => state.WriteTo(output);

        public void Save(Stream output, string directory) => state.Write(output, directory);
    }
}
