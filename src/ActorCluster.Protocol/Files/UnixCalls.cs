using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorCluster.Files;

/// <summary>Opens files through the C library, and turns the results of its calls into exceptions.</summary>
static class UnixCalls
{
    public const int ReadOnly = 0;
    public const int ReadWrite = 2;
    public const int Interrupted = 4; // EINTR
    public const int InvalidArgument = 22; // EINVAL

    /// <summary>Gets EOPNOTSUPP on Linux, and ENOTSUP on macOS.</summary>
    public static int NotSupported => OperatingSystem.IsMacOS() ? 45 : 95;

    static int CloseOnExec => OperatingSystem.IsMacOS() ? 0x1000000 : 0x80000;

    public static SafeFileHandle OpenExisting(string path, int flags)
    {
        int descriptor;
        do descriptor = Open(path, flags | CloseOnExec);
        while (ErrorOf(descriptor) == Interrupted);
        return Own(descriptor, "open", path);
    }

    public static SafeFileHandle Own(int descriptor, string call, string path) =>
        descriptor < 0 ? throw Error(call, path, Marshal.GetLastPInvokeError()) : new SafeFileHandle(descriptor, ownsHandle: true);

    public static int ErrorOf(int result) => result < 0 ? Marshal.GetLastPInvokeError() : 0;

    public static IOException Error(string call, string path, int error) =>
        new($"{call} '{path}': {Marshal.GetPInvokeErrorMessage(error)} (errno {error})", error);

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);
}
