using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using ActorCluster.Protocol;

namespace ActorCluster.Cli.Dev;

/// <summary>A node process that runs as long as the command that started it.</summary>
sealed class LocalNode : IDisposable
{
    const int LinesKept = 10;
    const int Sigterm = 15; // POSIX

    readonly Process _process;
    readonly Queue<string> _lines = new();
    readonly ErrorFilter _errors = new();
    readonly Action<string, bool> _tell;

    /// <param name="name">The name of the node.</param>
    /// <param name="start">The process start information.</param>
    /// <param name="tell">Receives each output line and whether it belongs to an error, on any thread.</param>
    /// <exception cref="IOException">The program cannot be started.</exception>
    public LocalNode(string name, ProcessStartInfo start, Action<string, bool> tell)
    {
        (Name, _tell) = (name, tell);
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => Take(line.Data, isErrorStream: false);
        // The runtime reports an unhandled exception or a stack overflow there, without a log level.
        _process.ErrorDataReceived += (_, line) => Take(line.Data, isErrorStream: true);
        try
        {
            _process.Start();
        }
        catch (Win32Exception e)
        {
            throw new IOException($"{start.FileName} cannot be started: {e.Message}", e);
        }

        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        Ended = _process.WaitForExitAsync();
    }

    public string Name { get; }

    public int Id => _process.Id;

    /// <summary>Gets a task that completes when the process has exited and all its output has been delivered.</summary>
    public Task Ended { get; }

    /// <summary>Gets a message with the exit code.</summary>
    public string End => string.Create(CultureInfo.InvariantCulture, $"{Name} exited with code {_process.ExitCode}");

    /// <summary>Returns the exit message followed by the last output lines.</summary>
    public string ExitReport()
    {
        lock (_lines) return End + string.Concat(_lines.Select(line => "\n  " + Printable.Of(line)));
    }

    /// <summary>Signals the process to stop, and kills it if it has not exited within <paramref name="patience"/>.</summary>
    public async Task StopAsync(TimeSpan patience)
    {
        if (Ended.IsCompleted) return;
        if (patience <= TimeSpan.Zero || OperatingSystem.IsWindows() || SendSignal(_process.Id, Sigterm) != 0) _process.Kill();
        try
        {
            await Ended.WaitAsync(patience > TimeSpan.Zero ? patience : Timeout.InfiniteTimeSpan);
        }
        catch (TimeoutException)
        {
            _process.Kill();
            await Ended;
        }
    }

    public void Dispose() => _process.Dispose();

    void Take(string? line, bool isErrorStream)
    {
        if (line is null) return;
        lock (_lines)
        {
            if (_lines.Count == LinesKept) _lines.Dequeue();
            _lines.Enqueue(line);
        }

        _tell(line, isErrorStream || _errors.Accepts(line));
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    static extern int SendSignal(int process, int signal);
}
