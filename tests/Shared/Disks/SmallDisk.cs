using System.Diagnostics;

namespace ActorCluster.Testing.Disks;

/// <summary>A real file system of a few megabytes (tmpfs), available if this machine and user can mount one.</summary>
public sealed class SmallDisk : IDisposable
{
    SmallDisk(string path) => Path = path;

    public string Path { get; }

    /// <summary>Gets the reason why no such disk can be mounted, or null if one can.</summary>
    public static string? WhyNot { get; } = Try();

    public static SmallDisk Mount(int megabytes)
    {
        var path = Directory.CreateTempSubdirectory("small-disk-").FullName;
        Run("mount", "-t", "tmpfs", "-o", $"size={megabytes}m", "tmpfs", path);
        return new SmallDisk(path);
    }

    /// <summary>Fills all remaining space with a file.</summary>
    public static void Fill(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write);
        var block = new byte[4096];
        try
        {
            for (long offset = 0; ; offset += block.Length) RandomAccess.Write(file, block, offset);
        }
        catch (IOException)
        {
            // The disk is full, as intended.
        }
    }

    public void Dispose()
    {
        // Unmount lazily, because the kernel may briefly hold a file after its last user has closed it, such as the image of a detached loop device.
        Run("umount", "--lazy", Path);
        Directory.Delete(Path);
    }

    static string? Try()
    {
        if (!OperatingSystem.IsLinux()) return "needs tmpfs";
        try
        {
            Mount(1).Dispose();
            return null;
        }
        catch (Exception e) when (e is InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            return $"no tmpfs can be mounted here: {e.Message}";
        }
    }

    /// <returns>The command's standard output.</returns>
    /// <exception cref="InvalidOperationException">The command failed. The message contains its error output.</exception>
    public static string Run(string command, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(command, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? output.Trim() : throw new InvalidOperationException($"{command}: {error.Result.Trim()}");
    }
}

/// <summary>Marks a test that needs a <see cref="SmallDisk"/>. If none is available, the test is skipped with the reason.</summary>
public sealed class SmallDiskFactAttribute : FactAttribute
{
    public SmallDiskFactAttribute() => Skip = SmallDisk.WhyNot;
}

/// <summary>Marks a theory that needs a <see cref="SmallDisk"/>. If none is available, it is skipped with the reason.</summary>
public sealed class SmallDiskTheoryAttribute : TheoryAttribute
{
    public SmallDiskTheoryAttribute() => Skip = SmallDisk.WhyNot;
}
