using ActorCluster.Raft.Storage;

namespace ActorCluster.Cluster.Tests;

/// <summary>
/// A file system on which every sync blocks after <see cref="Hang"/>, until the disk is released. A node that stopped meanwhile then finishes its
/// writes, and nothing can wait for that. Its files must therefore be in memory, or deleting them would race with those writes.
/// </summary>
sealed class HangingDisk(IFileSystem files) : FileSystemDecorator(files)
{
    volatile TaskCompletionSource? _hanging;

    public void Hang() => _hanging = new TaskCompletionSource();

    public void Release() => _hanging?.TrySetResult();

    public override IStorageFile Open(string path, FileOpening mode) => new HangingFile(Files.Open(path, mode), this);

    sealed class HangingFile(IStorageFile file, HangingDisk disk) : StorageFileDecorator(file)
    {
        public override void Sync()
        {
            disk._hanging?.Task.Wait();
            base.Sync();
        }
    }
}
