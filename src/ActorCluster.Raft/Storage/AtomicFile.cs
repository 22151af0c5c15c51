using System.Buffers.Binary;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// A small file that is replaced atomically. After a crash it holds either the old or the new content, never a mixture or nothing. A write creates a
/// temporary file, syncs it, renames it, and syncs the directory.
/// </summary>
sealed class AtomicFile(IFileSystem files, string path)
{
    /// <summary>The maximum content size in bytes.</summary>
    public const int MaxContentBytes = 16 * 1024 * 1024;

    const uint Magic = 0x46414341; // "ACAF"
    const uint Version = 1;
    const int HeaderBytes = 16;
    const string UnfinishedExtension = ".new";

    /// <summary>Replaces the file's content. The new content is durable when this method returns.</summary>
    public void Write(ReadOnlySpan<byte> content)
    {
        Invariant.Check(content.Length <= MaxContentBytes, $"{path}: {content.Length} bytes, the limit is {MaxContentBytes}");
        var bytes = new byte[HeaderBytes + content.Length];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4), Version);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(8), content.Length);
        content.CopyTo(bytes.AsSpan(HeaderBytes));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(12), Checksum(bytes));

        var unfinished = path + UnfinishedExtension;
        using (var file = files.Open(unfinished, FileOpening.Create))
        {
            file.Write(0, bytes);
            file.Sync();
        }
        files.Rename(unfinished, path);
        files.SyncDirectory(DirectoryName);
    }

    /// <summary>Returns the content, or null if the file was never written. Removes any temporary file that a crash left behind.</summary>
    /// <exception cref="FileDamagedException">The file exists but is corrupt.</exception>
    /// <exception cref="UnsupportedFormatException">The file has an unsupported format version.</exception>
    public byte[]? Read()
    {
        if (files.FileExists(path + UnfinishedExtension))
        {
            files.Delete(path + UnfinishedExtension);
            files.SyncDirectory(DirectoryName);
        }
        if (!files.FileExists(path)) return null;

        // A process that died between the rename and the sync leaves a name that is visible but not durable. The caller acts on what it reads, so the
        // name must survive a power failure.
        files.SyncDirectory(DirectoryName);

        using var file = files.Open(path, FileOpening.Read);
        var length = file.Length;
        if (length is < HeaderBytes or > HeaderBytes + MaxContentBytes) throw new FileDamagedException(path, $"{length} bytes is not a valid length");
        var bytes = new byte[length];
        if (file.ReadFully(0, bytes) != length) throw new FileDamagedException(path, $"it is truncated: its length was {length}");
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Magic) throw new FileDamagedException(path, "the header has an invalid magic number");
        var version = BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(4));
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(12)) != Checksum(bytes))
            throw new FileDamagedException(path, "the checksum is wrong");
        if (version != Version) throw new UnsupportedFormatException(path, version, Version);
        if (BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(8)) != length - HeaderBytes)
            throw new FileDamagedException(path, "the length is wrong");
        return bytes[HeaderBytes..];
    }

    string DirectoryName => Path.GetDirectoryName(path) ?? "";

    static uint Checksum(ReadOnlySpan<byte> bytes) => ~Crc32C.Continue(Crc32C.Continue(uint.MaxValue, bytes[..12]), bytes[HeaderBytes..]);
}
