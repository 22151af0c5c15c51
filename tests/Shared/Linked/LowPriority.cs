using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorCluster.Testing;

/// <summary>
/// Lowers the priority of this process on Linux. Simulations use all the processor time that they get and depend on none of it, whereas the tests
/// that run next to them start real nodes, which miss their timeouts when they are starved.
/// </summary>
static class LowPriority
{
    const int Niceness = 10;

    [ModuleInitializer]
    internal static void Apply()
    {
        if (!OperatingSystem.IsLinux()) return;
        // Each thread has its own priority, which the threads that it starts inherit. A thread that has just ended needs no change.
        foreach (var thread in Directory.EnumerateDirectories("/proc/self/task"))
            _ = SetPriority(0, int.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture), Niceness);
    }

    [DllImport("libc", EntryPoint = "setpriority")]
    static extern int SetPriority(int which, int who, int priority);
}
