using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static ActorCluster.Files.UnixCalls;

namespace ActorCluster.Files;

/// <summary>
/// Makes files and directories durable. On Unix, FileStream.Flush(true) and RandomAccess.FlushToDisk report success regardless of the result of
/// fsync: .NET 10 compares the result before storing it (dotnet/runtime, SystemNative_FSync in pal_io.c), and it ignores EINVAL and EROFS.
/// After an <see cref="IOException"/>, the data is not durable, and another sync would not make it durable.
/// </summary>
static class FileSync
{
    const int FullSync = 51; // F_FULLFSYNC on macOS

    /// <summary>Writes a stream's buffer, and makes the file's data and length durable.</summary>
    public static void SyncData(FileStream file)
    {
        file.Flush();
        SyncData(file.SafeFileHandle, file.Name);
    }

    /// <summary>
    /// Makes a file's data and length durable. On Linux, it skips the timestamps, which would add a write to each sync of the log (see fdatasync in
    /// fsync(2); this is also PostgreSQL's default wal_sync_method on Linux).
    /// </summary>
    public static void SyncData(SafeFileHandle handle, string path)
    {
        // On Windows, .NET throws the errors that FlushFileBuffers reports, except for a read-only handle (dotnet/runtime,
        // FileStreamHelpers.Windows.cs).
        if (OperatingSystem.IsWindows()) RandomAccess.FlushToDisk(handle);
        else if (OperatingSystem.IsLinux()) Sync(Fdatasync, "fdatasync", handle, path);
        else Sync(handle, path);
    }

    /// <summary>Makes the names in a directory durable.</summary>
    public static void SyncDirectory(string directory)
    {
        // Windows has no documented way to flush a directory, and NTFS journals name changes automatically (docs/internals/disk.md).
        if (OperatingSystem.IsWindows()) return;
        using var handle = OpenExisting(directory, ReadOnly);
        Sync(handle, directory);
    }

    /// <summary>Makes the names in a directory durable, or returns false if its file system cannot sync directories, like some shares.</summary>
    public static bool TrySyncDirectory(string directory)
    {
        try
        {
            SyncDirectory(directory);
            return true;
        }
        catch (IOException e) when (e.HResult == InvalidArgument)
        {
            return false;
        }
    }

    static void Sync(SafeFileHandle handle, string path)
    {
        Sync(Fsync, "fsync", handle, path);
        if (!OperatingSystem.IsMacOS()) return;

        // On macOS, fsync does not flush the drive's cache (fsync(2)). Network file systems support only fsync, which has already succeeded.
        int error;
        do error = ErrorOf(Fcntl(handle, FullSync));
        while (error == Interrupted);
        if (error != 0 && error != NotSupported) throw Error("fcntl(F_FULLFSYNC)", path, error);
    }

    /// <summary>
    /// Runs a sync call and retries on EINTR. An interrupted call has not reported a failed write, so the next call still does. PostgreSQL also
    /// retries (pg_fsync_no_writethrough).
    /// </summary>
    static void Sync(Func<SafeFileHandle, int> sync, string call, SafeFileHandle handle, string path)
    {
        int error;
        do error = ErrorOf(sync(handle));
        while (error == Interrupted);
        if (error != 0) throw Error(call, path, error);
    }

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    static extern int Fsync(SafeFileHandle handle);

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    static extern int Fdatasync(SafeFileHandle handle);

    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    static extern int Fcntl(SafeFileHandle handle, int command);
}
