using System.Runtime.InteropServices;
using ActorCluster.Raft.Storage;

namespace ActorCluster.DiskStore;

/// <summary>Creates hard links, for which .NET 10 has no API.</summary>
static class HardLink
{
    /// <summary>Creates a hard link, or copies the file if the file system does not support links.</summary>
    public static void Make(string path, string name)
    {
        if (!TryMake(path, name)) File.Copy(path, name);
    }

    /// <summary>Tries a link to an existing file, and returns the error if it is one that fails RocksDB's checkpoints; otherwise, null.</summary>
    public static string? Probe(string path)
    {
        var name = path + ".link";
        File.Delete(name);
        if (TryMake(path, name))
        {
            File.Delete(name);
            return null;
        }

        // RocksDB copies the file after ERROR_NOT_SAME_DEVICE, EXDEV or ENOTSUP. A full disk says nothing about links.
        var error = Marshal.GetLastPInvokeError();
        var isCopied = OperatingSystem.IsWindows() ? error == 17 : error == 18 || error == (OperatingSystem.IsMacOS() ? 45 : 95);
        return isCopied || OsFileSystem.IsDiskFull(new IOException(null, error)) ? null : Marshal.GetPInvokeErrorMessage(error).Trim();
    }

    static bool TryMake(string path, string name) => OperatingSystem.IsWindows() ? CreateHardLink(name, path, IntPtr.Zero) : Link(path, name) == 0;

    [DllImport("libc", EntryPoint = "link", SetLastError = true)]
    static extern int Link([MarshalAs(UnmanagedType.LPUTF8Str)] string path, [MarshalAs(UnmanagedType.LPUTF8Str)] string name);

    [DllImport("kernel32", EntryPoint = "CreateHardLinkW", CharSet = CharSet.Unicode, SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    static extern bool CreateHardLink(string name, string path, IntPtr security);
}
