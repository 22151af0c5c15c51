using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using RocksDbSharp;

namespace ActorCluster.DiskStore;

/// <summary>Checks RocksDB's native library, which is otherwise not loaded before the first large snapshot.</summary>
static class RocksDbLibrary
{
    static readonly Lazy<string?> Problem = new(() => LoadsFromApplication() ? null : LoadThroughBinding());

    static string FileName => OperatingSystem.IsWindows() ? "rocksdb.dll" : OperatingSystem.IsMacOS() ? "librocksdb.dylib" : "librocksdb.so";

    static string Runtime => (OperatingSystem.IsWindows() ? "win-" : OperatingSystem.IsMacOS() ? "osx-" : "linux-")
        + RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();

    [UnconditionalSuppressMessage("SingleFile", "IL3000", Justification = "The empty location is what identifies a single file.")]
    static bool IsSingleFile => typeof(Native).Assembly.Location.Length == 0;

    /// <summary>Returns why the library cannot be loaded in this process, or null if it can.</summary>
    public static string? Check() => Problem.Value;

    /// <summary>Tries the two usual locations, in about 10 ms. The binding takes half a second, because it generates code.</summary>
    static bool LoadsFromApplication()
    {
        // With jemalloc the binding loads another build of the library, and a process must not have both.
        if (Environment.GetEnvironmentVariable("LD_PRELOAD")?.Contains("jemalloc", StringComparison.Ordinal) == true) return false;
        return NativeLibrary.TryLoad(Path.Combine(AppContext.BaseDirectory, "runtimes", Runtime, "native", FileName), out _)
            || NativeLibrary.TryLoad(Path.Combine(AppContext.BaseDirectory, FileName), out _);
    }

    static string? LoadThroughBinding()
    {
        try
        {
            _ = Native.Instance;
            return null;
        }
        catch (TypeInitializationException e)
        {
            // The following lines of the message list every path that was searched.
            var cause = (e.InnerException ?? e).Message.Split('\n')[0];
            // The binding does not search the folder into which a single file extracts its native libraries.
            if (IsSingleFile) cause += "; a single file needs the library next to it, or must be published with IncludeAllContentForSelfExtract";
            return $"RocksDB's native library {FileName} for {Runtime} cannot be loaded from {AppContext.BaseDirectory} ({cause})";
        }
    }
}
