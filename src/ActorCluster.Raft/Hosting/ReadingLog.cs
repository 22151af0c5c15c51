using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft;

/// <summary>
/// A file system decorator that tracks how much of the log a starting node has read. Reading the log can take minutes, during which the node can do
/// nothing else.
/// </summary>
sealed class ReadingLog : FileSystemDecorator
{
    readonly string _directory;
    readonly long _total;
    readonly CancellationToken _giveUp;
    long _read;

    /// <param name="files">The underlying file system.</param>
    /// <param name="dataDirectory">The node's data directory.</param>
    /// <param name="giveUp">Cancels reading the log with an <see cref="OperationCanceledException"/>. Reading modifies nothing.</param>
    public ReadingLog(IFileSystem files, string dataDirectory, CancellationToken giveUp)
        : base(files)
    {
        (_directory, _giveUp) = (Path.Combine(dataDirectory, NodeStorage.LogDirectory), giveUp);
        foreach (var segment in NodeLog.SegmentsOf(files, _directory))
        {
            using var file = files.Open(Path.Combine(_directory, LogFormat.SegmentName(segment)), FileOpening.Read);
            _total += file.Length;
        }
    }

    /// <summary>Gets the number of bytes read and the total number of bytes. This property is thread-safe.</summary>
    public (long Read, long Total) Progress => (Math.Min(Volatile.Read(ref _read), _total), _total);

    public override IStorageFile Open(string path, FileOpening mode)
    {
        var file = Files.Open(path, mode);
        return mode == FileOpening.Read && Path.GetDirectoryName(path) == _directory ? new Segment(this, file) : file;
    }

    /// <summary>A segment file that counts progress by the highest offset read, because some bytes are read twice.</summary>
    sealed class Segment(ReadingLog log, IStorageFile file) : StorageFileDecorator(file)
    {
        long _farthest;

        public override int Read(long offset, Span<byte> buffer)
        {
            log._giveUp.ThrowIfCancellationRequested();
            var bytes = base.Read(offset, buffer);
            if (offset + bytes <= _farthest) return bytes;
            Interlocked.Add(ref log._read, offset + bytes - _farthest);
            _farthest = offset + bytes;
            return bytes;
        }
    }
}
