using System.ComponentModel;
using ActorCluster.Testing.Disks;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>A directory for a node whose syncs can be made to fail.</summary>
abstract class FailingDisk : IDisposable
{
    public abstract string Directory { get; }

    /// <summary>The command prefix that wraps the node's command.</summary>
    public virtual IReadOnlyList<string> Within => [];

    /// <summary>From now on syncs fail.</summary>
    public abstract void Break();

    /// <summary>Makes syncs succeed again.</summary>
    public abstract void Mend();

    /// <summary>Simulates a power loss as closely as possible. No process may be using the directory.</summary>
    public virtual void LosePower()
    {
    }

    public abstract void Dispose();
}

/// <summary>Causes real sync failures by filling the thin-provisioned disk beneath the file system.</summary>
sealed class FullThinDisk : FailingDisk
{
    readonly ThinDisk _disk = new();

    public override string Directory => Path.Combine(_disk.Path, "data");

    public override void Break() => _disk.Exhaust();

    public override void Mend() => _disk.GiveRoom();

    public override void LosePower() => _disk.ForgetMemory();

    public override void Dispose() => _disk.Dispose();
}

/// <summary>An fsync that fails on demand, built here and preloaded into the node: for machines where nothing can be mounted.</summary>
sealed class PreloadedFsync : FailingDisk
{
    readonly DirectoryInfo _directory = System.IO.Directory.CreateTempSubdirectory("preloaded-fsync-");

    public PreloadedFsync() =>
        SmallDisk.Run("cc", "-shared", "-fPIC", "-o", Library, Path.Combine(AppContext.BaseDirectory, "Fixture", "failing-calls.c"), "-ldl");

    /// <summary>The reason why this fixture is unavailable on this machine, or null if it is available.</summary>
    public static string? WhyNot { get; } = Try();

    public override string Directory => Path.Combine(_directory.FullName, "data");

    public override IReadOnlyList<string> Within => ["env", $"LD_PRELOAD={Library}", $"FAIL_FSYNC_WHILE={Mark}"];

    /// <summary>A command prefix that makes all of the command's file locks fail.</summary>
    public IReadOnlyList<string> WithoutLocks => ["env", $"LD_PRELOAD={Library}", "FAIL_FLOCK=1"];

    /// <summary>Returns a command prefix that makes all of the command's hard links fail with an errno.</summary>
    public IReadOnlyList<string> WithoutLinks(int error) => ["env", $"LD_PRELOAD={Library}", $"FAIL_LINK={error}"];

    string Library => Path.Combine(_directory.FullName, "failing-calls.so");

    string Mark => Path.Combine(_directory.FullName, "fail");

    public override void Break() => File.WriteAllText(Mark, "");

    public override void Mend() => File.Delete(Mark);

    public override void Dispose() => _directory.Delete(recursive: true);

    static string? Try()
    {
        if (!OperatingSystem.IsLinux()) return "needs LD_PRELOAD";
        try
        {
            new PreloadedFsync().Dispose();
            return null;
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception)
        {
            return $"no library can be built here: {e.Message}";
        }
    }
}

/// <summary>
/// Marks a test that uses <see cref="PreloadedFsync"/>. On Linux it may be skipped only where the <see cref="FullThinDisk"/> test runs, because one
/// of the two must run.
/// </summary>
sealed class PreloadedFsyncFactAttribute : FactAttribute
{
    public PreloadedFsyncFactAttribute()
    {
        if (ThinDisk.WhyNot is null || !OperatingSystem.IsLinux()) Skip = PreloadedFsync.WhyNot;
    }
}

/// <summary>A test that preloads failing calls; skipped where no library can be built, with the reason.</summary>
sealed class PreloadedFactAttribute : FactAttribute
{
    public PreloadedFactAttribute() => Skip = PreloadedFsync.WhyNot;
}
