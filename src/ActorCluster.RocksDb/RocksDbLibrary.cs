using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using RocksDbSharp;

namespace ActorCluster.DiskStore;

/// <summary>Loads RocksDB's native library from the application's own directories, and from nowhere else.</summary>
static class RocksDbLibrary
{
    static readonly Lazy<string?> Problem = new(Load);

    static string FileName => OperatingSystem.IsWindows() ? "rocksdb.dll" : OperatingSystem.IsMacOS() ? "librocksdb.dylib" : "librocksdb.so";

    static string Runtime => (OperatingSystem.IsWindows() ? "win-" : OperatingSystem.IsMacOS() ? "osx-" : "linux-")
        + RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();

    /// <summary>Gets the directory of the binding's assembly, or null in a single file.</summary>
    [UnconditionalSuppressMessage("SingleFile", "IL3000", Justification = "The empty location is what identifies a single file.")]
    static string? BindingDirectory => typeof(Native).Assembly.Location is { Length: > 0 } path ? Path.GetDirectoryName(path) : null;

    /// <summary>Returns why the library cannot be loaded in this process, or null if it can. The binding's slow start is left for later.</summary>
    public static string? Check() => Problem.Value;

    /// <summary>Must precede the first use of the binding, which would otherwise run its own search for a library.</summary>
    /// <exception cref="DllNotFoundException">The library cannot be loaded.</exception>
    public static void Require()
    {
        if (Check() is { } problem) throw new DllNotFoundException(problem);
    }

    static string? Load()
    {
        string? cause = null;
        foreach (var path in Candidates().Where(File.Exists))
        {
            try
            {
                if (LoadedLibraryImporter.TryInstall(NativeLibrary.Load(path))) return null;
                cause = "this version of the package RocksDB is not supported; reference the one that ActorCluster.RocksDb depends on";
                break;
            }
            catch (Exception e) when (e is DllNotFoundException or BadImageFormatException)
            {
                cause ??= e.Message.ReplaceLineEndings(" ").Trim();
            }
        }

        cause ??= "the file does not exist";
        if (BindingDirectory is null)
            cause += "; a single file needs the library next to it, or must be published with IncludeAllContentForSelfExtract";
        return $"RocksDB's native library {FileName} for {Runtime} cannot be loaded from {AppContext.BaseDirectory} ({cause})";
    }

    static IEnumerable<string> Candidates()
    {
        // The package has further builds for Linux. The one for jemalloc works only in a process that has started with that allocator.
        var hasJemalloc = Environment.GetEnvironmentVariable("LD_PRELOAD")?.Contains("jemalloc", StringComparison.Ordinal) == true;
        string[] names = !OperatingSystem.IsLinux() ? [FileName]
            : hasJemalloc ? ["librocksdb-jemalloc.so", FileName, "librocksdb-musl.so"]
            : [FileName, "librocksdb-musl.so"];
        return from name in names
               from directory in new[] { AppContext.BaseDirectory, BindingDirectory }.OfType<string>()
               from folder in new[] { Path.Combine("runtimes", Runtime, "native"), "" }
               select Path.Combine(directory, folder, name);
    }
}
