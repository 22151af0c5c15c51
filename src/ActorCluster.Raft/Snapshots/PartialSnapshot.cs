using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft.Snapshots;

/// <summary>
/// A partially received snapshot in a scratch file. The file is unlinked as soon as it is opened, so it disappears however the process ends. It
/// outlives the connection, so that the same sender can resume the transfer.
/// </summary>
sealed class PartialSnapshot : IDisposable
{
    const string Prefix = "snapshot-";

    readonly IStorageFile _file;
    readonly ulong _from;
    uint _running = uint.MaxValue;
    long _fileBytes;

    /// <exception cref="IOException">There is no space for the whole snapshot, or the directory is not accessible.</exception>
    public PartialSnapshot(SnapshotOffer offer, IFileSystem files, string directory)
    {
        _from = offer.From;
        Meta = offer.Meta;
        files.CreateDirectory(directory);
        var path = Path.Combine(directory, $"{PrefixOf(new NodeUid(offer.To))}{offer.Group}");
        _file = files.Open(path, FileOpening.Create);
        try
        {
            files.Delete(path);
            if (Meta.SizeBytes > 0) _file.Preallocate((long)Meta.SizeBytes);
        }
        catch
        {
            _file.Dispose();
            throw;
        }
    }

    public SnapshotMeta Meta { get; }

    /// <summary>Gets what takes the content first, if anything. The scratch file then holds only what that leaves over.</summary>
    public ISnapshotUnpacker? Unpacker { get; init; }

    /// <summary>Gets the offset up to which the content has been received.</summary>
    public long Offset { get; private set; }

    /// <summary>Gets the CRC-32C of the content received so far.</summary>
    public uint Checksum => ~_running;

    /// <summary>Removes the scratch files that an earlier incarnation of this node left behind.</summary>
    public static void RemoveLeftovers(IFileSystem files, string directory, NodeUid self)
    {
        foreach (var name in files.ListFiles(directory).Where(n => n.StartsWith(PrefixOf(self), StringComparison.Ordinal)))
            files.Delete(Path.Combine(directory, name));
    }

    /// <summary>
    /// Returns whether an offer can resume this partial snapshot. Two senders may serialize the same state differently, so their data is never mixed.
    /// </summary>
    public bool IsOf(SnapshotOffer offer) =>
        offer.From == _from && offer.Meta.Index == Meta.Index && offer.Meta.Term == Meta.Term && offer.Meta.SizeBytes == Meta.SizeBytes;

    public void Append(ReadOnlySpan<byte> content)
    {
        using var rest = new MemoryStream();
        Unpacker?.Add(content, rest);
        var kept = Unpacker is null ? content : rest.GetBuffer().AsSpan(0, (int)rest.Length);
        _file.Write(_fileBytes, kept);
        _fileBytes += kept.Length;
        _running = Crc32C.Continue(_running, content);
        Offset += content.Length;
    }

    /// <summary>Saves the snapshot, which must have arrived completely.</summary>
    public SnapshotMeta SaveTo(ISnapshotStore store, GroupId group, SnapshotMeta meta) =>
        Unpacker is null ? store.Save(group, meta, CopyTo) : store.Save(group, meta, Unpacker.Complete(meta.Index, CopyTo));

    public void CopyTo(Stream target)
    {
        var buffer = new byte[SnapshotFormat.ChunkBytes];
        for (var offset = 0L; offset < _fileBytes;)
        {
            var read = _file.Read(offset, buffer.AsSpan(0, (int)Math.Min(buffer.Length, _fileBytes - offset)));
            if (read == 0) throw new EndOfStreamException($"the scratch file of snapshot {Meta.Index} ends at {offset} of {_fileBytes} bytes");
            target.Write(buffer, 0, read);
            offset += read;
        }
    }

    public void Dispose()
    {
        Unpacker?.Dispose();
        _file.Dispose();
    }

    static string PrefixOf(NodeUid self) => $"{Prefix}{self}-";
}
