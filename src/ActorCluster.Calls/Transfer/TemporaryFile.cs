namespace ActorCluster.Calls.Transfer;

/// <summary>Creates files that only their owner can read, and that disappear even if the process is killed.</summary>
static class TemporaryFile
{
    const int BufferBytes = 64 * 1024;

    public static FileStream Create()
    {
        var (path, options) = (Path.GetTempFileName(), OperatingSystem.IsWindows() ? FileOptions.DeleteOnClose : FileOptions.None);
        var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None, BufferBytes, options);
        if (!OperatingSystem.IsWindows()) File.Delete(path);
        return file;
    }
}
