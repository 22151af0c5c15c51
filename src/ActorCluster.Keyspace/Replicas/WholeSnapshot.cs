using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Storage;

/// <summary>
/// Streams a partition's snapshot in the form sent between nodes, inlining the rows that are stored in files as it is read. The source is read twice,
/// first to compute the length, and no copy is stored. It supports one reader and can seek only to the start.
/// </summary>
sealed class WholeSnapshot : Stream
{
    readonly Stream _content;
    readonly Dictionary<string, Rows> _rows = new(StringComparer.Ordinal);
    IEnumerator<PartitionSnapshot>? _chunks;
    byte[] _chunk = [];
    int _taken;
    long _position;

    /// <param name="content">The snapshot without the data in files. This stream takes ownership of it.</param>
    /// <param name="files">The snapshot's files. They are no longer needed after construction.</param>
    /// <param name="parts">Empty parts that can load rows from files, used only by this stream.</param>
    /// <param name="keys">An empty store that can load keys from files, used only by this stream.</param>
    /// <exception cref="Raft.Storage.FilesDamagedException">The files cannot be read.</exception>
    public WholeSnapshot(Stream content, SnapshotFolders files, IReadOnlyList<IPartitionPart> parts, IRowStore keys)
    {
        _content = content;
        try
        {
            foreach (var name in files.Names)
            {
                var part = name == PartitionSnapshots.KeysFolder ? null : parts.First(p => p.Name == name);
                using var load = (part?.Rows ?? keys).BeginLoad();
                load.AddFiles(Path.Combine(files.Directory, name));
                _rows.Add(name, new Rows(part, load.Complete()));
            }

            foreach (var chunk in Chunks())
            {
                var bytes = chunk.CalculateSize();
                Length += CodedOutputStream.ComputeLengthSize(bytes) + bytes;
            }
        }
        catch
        {
            DisposeRows();
            throw;
        }
    }

    public override long Length { get; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Position
    {
        get => _position;
        set
        {
            if (value != 0) throw new NotSupportedException("a streamed snapshot can only be read from position 0");
            _chunks?.Dispose();
            (_chunks, _chunk, _taken, _position) = (null, [], 0, 0);
        }
    }

    public override int Read(Span<byte> buffer)
    {
        if (buffer.IsEmpty) return 0;
        while (_taken == _chunk.Length)
        {
            _chunks ??= Chunks().GetEnumerator();
            if (!_chunks.MoveNext()) return 0;
            using var bytes = new MemoryStream();
            _chunks.Current.WriteDelimitedTo(bytes);
            (_chunk, _taken) = (bytes.ToArray(), 0);
        }

        var count = Math.Min(buffer.Length, _chunk.Length - _taken);
        _chunk.AsSpan(_taken, count).CopyTo(buffer);
        _taken += count;
        _position += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _chunks?.Dispose();
            _content.Dispose();
            DisposeRows();
        }

        base.Dispose(disposing);
    }

    IEnumerable<PartitionSnapshot> Chunks()
    {
        _content.Position = 0;
        var range = HashRange.All;
        while (true)
        {
            var chunk = PartitionSnapshots.ReadChunk(_content);
            if (chunk.Place is { } place) range = OwnPlace.Of(place).Range;
            foreach (var inFiles in chunk.Parts.Where(p => p.InFiles).ToArray())
            {
                chunk.Parts.Remove(inFiles);
                foreach (var inside in _rows[inFiles.Part].Chunks(inFiles.HasLeftovers ? range : null)) yield return inside;
            }

            if (chunk.CalculateSize() > 0) yield return chunk;
            if (chunk.End) yield break;
        }
    }

    void DisposeRows()
    {
        foreach (var (_, rows) in _rows) rows.Dispose();
    }

    /// <summary>The file-backed rows of one part, or of the keys.</summary>
    sealed class Rows(IPartitionPart? part, IRowStore store) : IDisposable
    {
        readonly IRowView _view = store.Capture();

        /// <param name="own">The partition's hashes if the files also hold leftovers of a split; otherwise, null.</param>
        public IEnumerable<PartitionSnapshot> Chunks(HashRange? own)
        {
            if (part is null) return RowChunks.OfKeys(_view, own ?? HashRange.All);
            if (own is { } range) part.HideLeftovers(range);
            return RowChunks.OfPart(part, _view);
        }

        public void Dispose()
        {
            _view.Dispose();
            store.Dispose();
        }
    }
}
