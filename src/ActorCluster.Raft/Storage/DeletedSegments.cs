namespace ActorCluster.Raft.Storage;

/// <summary>
/// Owns segments that have lost their names and still take room, and gives that back in steps. A file system may discard a file's blocks when it
/// frees them, and syncs wait meanwhile (docs/disk.md). Nothing durable depends on this: a file without a name goes with its process.
/// </summary>
sealed class DeletedSegments : IDisposable
{
    /// <summary>A segment that is no larger goes at once.</summary>
    public const long StepBytes = 1024 * 1024;

    readonly Queue<IStorageFile> _files = new();

    public bool Any => _files.Count > 0;

    /// <summary>The file belongs to this from here on.</summary>
    public void Add(IStorageFile file) => _files.Enqueue(file);

    /// <summary>Gives back a step more than the log has taken, so it keeps up with any load.</summary>
    public void Shrink(long writtenBytes)
    {
        for (var left = StepBytes + writtenBytes; left > 0 && _files.TryPeek(out var oldest);)
        {
            var length = oldest.Length;
            if (length > left) oldest.SetLength(length - left);
            else _files.Dequeue().Dispose();
            left -= length;
        }
    }

    public void FreeAll()
    {
        while (_files.TryDequeue(out var file)) file.Dispose();
    }

    public void Dispose() => FreeAll();
}
