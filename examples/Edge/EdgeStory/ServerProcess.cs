using System.Diagnostics;
using System.Runtime.InteropServices;

namespace EdgeStory;

/// <summary>Runs one of the programs as a separate process with a log file.</summary>
sealed class ServerProcess(string program, string name, string directory, IReadOnlyList<string> settings)
{
    const int Sigterm = 15; // POSIX

    Process? _process;

    public string Name => name;

    public string Log => Path.Combine(directory, $"{name}.log");

    public void Start()
    {
        // The shell redirects output to the log file and then execs the program, so there is no pipe that would break when this process exits.
        string[] command = ["-c", "log=$1; shift; exec \"$@\" >>\"$log\" 2>&1 </dev/null", "sh", Log, "dotnet", program, .. settings];
        _process = Process.Start(new ProcessStartInfo("/bin/sh", command) { WorkingDirectory = directory });
    }

    /// <summary>Sends SIGKILL, so the process neither shuts down gracefully nor flushes.</summary>
    public async Task KillAsync()
    {
        _process!.Kill();
        await _process.WaitForExitAsync();
    }

    /// <summary>Sends SIGTERM, followed by SIGKILL if the process does not exit in time.</summary>
    public async Task StopAsync()
    {
        if (_process is not { HasExited: false }) return;
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(15));
        if (Kill(_process.Id, Sigterm) == 0) await _process.WaitForExitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_process.HasExited) await KillAsync();
    }

    /// <exception cref="StoryException">The process has exited unexpectedly.</exception>
    public void MustRun()
    {
        if (_process is not { HasExited: true }) return;
        throw new StoryException($"{name} exited with code {_process.ExitCode}: {string.Join(" | ", File.ReadLines(Log).TakeLast(5))}");
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    static extern int Kill(int pid, int signal);
}

/// <summary>The exception that is thrown when one of the scenario's checks fails.</summary>
sealed class StoryException(string message) : Exception(message);
