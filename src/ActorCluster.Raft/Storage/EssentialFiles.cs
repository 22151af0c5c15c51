namespace ActorCluster.Raft.Storage;

/// <summary>A file system whose files take space from the reserve when the disk is full. It is meant for a node's few small files.</summary>
/// <param name="files">The underlying file system.</param>
/// <param name="reserve">The reserve.</param>
/// <param name="isEssential">Returns whether the file at a path may use the reserve.</param>
sealed class EssentialFiles(IFileSystem files, DiskReserve reserve, Func<string, bool> isEssential) : FileSystemDecorator(files)
{
    public override IStorageFile Open(string path, FileOpening mode) =>
        isEssential(path) ? new EssentialFile(reserve.Use(() => Files.Open(path, mode)), reserve) : Files.Open(path, mode);

    sealed class EssentialFile(IStorageFile file, DiskReserve reserve) : IStorageFile
    {
        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            var copy = bytes.ToArray();
            reserve.Use(() => file.Write(offset, copy));
        }

        public void SetLength(long length) => file.SetLength(length);

        public void Preallocate(long length) => reserve.Use(() => file.Preallocate(length));

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();
    }
}
