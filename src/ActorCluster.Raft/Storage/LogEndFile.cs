using System.Buffers.Binary;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// Records how far the log is durable, in a file outside the log's directory. A log cannot show that its own end is missing: after a truncation, the
/// deletion of the last segment or the return of an older copy, it is a valid log that this node once had.
/// </summary>
/// <remarks>
/// The record is overwritten after each sync of the log and before the acknowledgments, so it is never ahead of the log, and it is exact after the
/// process has ended in any way. It is synced only when the log is opened or sealed. After a power loss it may therefore be behind or unreadable,
/// which is not damage. Layout: a checksum, the version, the segment, the offset and <see cref="VoteCopy.Digest"/>.
/// </remarks>
sealed class LogEndFile : IDisposable
{
    public const string FileName = "log-end";

    const uint Version = 1;
    const int RecordBytes = 32;

    readonly IFileSystem _files;
    readonly string _directory;
    IStorageFile? _file;
    RecordedEnd? _written;
    bool _isUnsynced;
    volatile bool _isKept;

    /// <summary>Reads the record of a data directory, and modifies nothing.</summary>
    /// <exception cref="UnsupportedFormatException">The file has an unsupported format version.</exception>
    public LogEndFile(IFileSystem files, string dataDirectory)
    {
        (_files, _directory) = (files, dataDirectory);
        _isKept = files.FileExists(FilePath);
        if (_isKept) Found = Read();
    }

    /// <summary>Gets the record that the file had at the start, or null if it was missing or unreadable.</summary>
    public RecordedEnd? Found { get; }

    string FilePath => Path.Combine(_directory, FileName);

    /// <summary>Begins to keep the file in a directory that has none yet. This method is thread-safe.</summary>
    public void Keep() => _isKept = true;

    /// <summary>Overwrites the record. The log and the vote copy must be durable up to it.</summary>
    public void Write(RecordedEnd end)
    {
        if (!_isKept || end == _written) return;
        Span<byte> record = stackalloc byte[RecordBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(record[4..], Version);
        BinaryPrimitives.WriteUInt64LittleEndian(record[8..], end.Position.Segment);
        BinaryPrimitives.WriteInt64LittleEndian(record[16..], end.Position.Offset);
        BinaryPrimitives.WriteUInt64LittleEndian(record[24..], end.Votes);
        BinaryPrimitives.WriteUInt32LittleEndian(record, Crc32C.Of(record[4..]));
        try
        {
            _file ??= Open();
            if (_written is null) _file.Preallocate(RecordBytes);
            _file.Write(0, record);
            (_written, _isUnsynced) = (end, true);
        }
        catch (DiskFullException)
        {
            // The log has reserved its own space and must continue. The next sync retries.
            _written = null;
        }
    }

    public void Sync()
    {
        if (_isUnsynced) _file!.Sync();
        _isUnsynced = false;
    }

    /// <summary>Rejects a log that has lost its end together with votes, because the node could then vote twice in a term.</summary>
    /// <exception cref="FileDamagedException">The vote copy is not the one that belongs to the recorded end.</exception>
    public void ThrowIfVotesAreLost(LogPosition end, VoteCopy votes, string logDirectory)
    {
        if (Found is not { } found || !(end < found.Position) || found.Votes == votes.Digest) return;
        throw new FileDamagedException(
            logDirectory,
            "it lacks entries and votes that this node has acknowledged, as after a restore from an old copy; empty the whole data directory so "
                + $"that the node rejoins as a new node. If no other node has the data, delete the file '{FileName}' to accept the loss");
    }

    public void Dispose() => _file?.Dispose();

    IStorageFile Open()
    {
        if (!_files.FileExists(FilePath)) _files.Open(FilePath, FileOpening.Create).Dispose();
        _files.SyncDirectory(_directory);
        return _files.Open(FilePath, FileOpening.ReadWrite);
    }

    RecordedEnd? Read()
    {
        using var file = _files.Open(FilePath, FileOpening.Read);
        Span<byte> record = stackalloc byte[RecordBytes];
        if (file.ReadFully(0, record) < RecordBytes || BinaryPrimitives.ReadUInt32LittleEndian(record) != Crc32C.Of(record[4..])) return null;
        var version = BinaryPrimitives.ReadUInt32LittleEndian(record[4..]);
        if (version != Version) throw new UnsupportedFormatException(FilePath, version, Version);
        var position = new LogPosition(BinaryPrimitives.ReadUInt64LittleEndian(record[8..]), BinaryPrimitives.ReadInt64LittleEndian(record[16..]));
        return new RecordedEnd(position, BinaryPrimitives.ReadUInt64LittleEndian(record[24..]));
    }
}

/// <summary>A position up to which the log was durable, and the <see cref="VoteCopy.Digest"/> at that time.</summary>
readonly record struct RecordedEnd(LogPosition Position, ulong Votes);
