using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static ActorCluster.Files.UnixCalls;

namespace ActorCluster.Raft.Storage;

/// <summary>Locks and preallocates files with the system calls that .NET does not expose or whose errors it hides.</summary>
static class UnixFile
{
    const int LockExclusiveAtOnce = 2 | 4; // LOCK_EX | LOCK_NB
    const int Unlock = 8; // LOCK_UN

    /// <summary>EWOULDBLOCK.</summary>
    static int WouldBlock => OperatingSystem.IsMacOS() ? 35 : 11;

    /// <summary>
    /// Locks a file, creating it if needed, until the result is disposed or the process ends. FileShare.None would do the same, but a .NET setting
    /// (System.IO.DisableFileLocking) can disable it, and .NET ignores every flock error except EWOULDBLOCK.
    /// </summary>
    /// <exception cref="FileLockedException">The lock is already held.</exception>
    /// <exception cref="IOException">The file system cannot provide a lock, so other processes would not be excluded.</exception>
    public static IDisposable Lock(string path)
    {
        // open(2) takes the mode as a variadic argument, which P/Invoke cannot pass on every architecture; creat(2) does not.
        if (!File.Exists(path)) Own(Creat(path, Convert.ToUInt32("660", 8)), "creat", path).Dispose();
        var handle = OpenExisting(path, ReadWrite);
        int error;
        do error = ErrorOf(Flock(handle, LockExclusiveAtOnce));
        while (error == Interrupted);
        if (error == 0) return new FileLock(handle);
        handle.Dispose();
        throw error == WouldBlock ? new FileLockedException(path, Error("flock", path, error)) : Error("flock", path, error);
    }

    public static void Preallocate(SafeFileHandle handle, long length, string path)
    {
        int error;
        do error = PosixFallocate(handle, 0, length);
        while (error == Interrupted);
        if (error == NotSupported)
        {
            if (RandomAccess.GetLength(handle) < length) RandomAccess.SetLength(handle, length);
        }
        else if (error != 0)
        {
            throw Error("posix_fallocate", path, error);
        }
    }

    [DllImport("libc", EntryPoint = "creat", SetLastError = true)]
    static extern int Creat([MarshalAs(UnmanagedType.LPUTF8Str)] string path, uint mode);

    [DllImport("libc", EntryPoint = "flock", SetLastError = true)]
    static extern int Flock(SafeFileHandle handle, int operation);

    [DllImport("libc", EntryPoint = "posix_fallocate")]
    static extern int PosixFallocate(SafeFileHandle handle, long offset, long length);

    sealed class FileLock(SafeFileHandle handle) : IDisposable
    {
        public void Dispose()
        {
            if (handle.IsClosed) return;

            // A child process that is starting has a copy of the descriptor, which would keep the lock. If this fails, closing still releases it.
            _ = Flock(handle, Unlock);
            handle.Dispose();
        }
    }
}
