using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ActorCluster.Benchmarks.Systems;

/// <summary>A server as a process of its own, with its log in a file.</summary>
sealed class ServerProcess(string name, IPEndPoint http, string logFile, string program, IReadOnlyList<string> arguments) : IDisposable
{
    Process? _process;

    public string Name => name;

    public IPEndPoint Http => http;

    public string LogFile => logFile;

    public int Id => _process!.Id;

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Gets the environment variables that the next start adds.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    public void Start()
    {
        _process?.Dispose();
        Directory.CreateDirectory(Path.GetDirectoryName(logFile)!);
        // The shell redirects output to the log file and then execs the server.
        var start = new ProcessStartInfo("/bin/sh");
        foreach (var argument in (string[])["-c", "log=$1; shift; exec \"$@\" >>\"$log\" 2>&1 </dev/null", "sh", logFile, program, .. arguments])
            start.ArgumentList.Add(argument);
        foreach (var (variable, value) in Variables) start.Environment[variable] = value;
        _process = Process.Start(start) ?? throw new InvalidOperationException("/bin/sh could not be started");
    }

    /// <summary>Waits for up to a minute until the server accepts connections.</summary>
    public async Task WaitListeningAsync(CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(TimeSpan.FromSeconds(60));
        while (true)
        {
            ThrowIfEnded();
            using var probe = new TcpClient();
            try
            {
                await probe.ConnectAsync(http, limit.Token);
                return;
            }
            catch (SocketException)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), limit.Token);
            }
        }
    }

    public const int SignalKill = 9;
    public const int SignalTerminate = 15;
    public const int SignalStop = 19;
    public const int SignalContinue = 18;

    /// <summary>Sends a signal and returns immediately.</summary>
    public void Signal(int signal)
    {
        if (SendSignal(_process!.Id, signal) != 0)
            throw new InvalidOperationException($"signal {signal} cannot be sent to {name}: error {Marshal.GetLastPInvokeError()}");
    }

    /// <summary>Sends SIGKILL and waits for the process to exit.</summary>
    public void Kill()
    {
        if (_process is not { } process) return;
        if (!process.HasExited) process.Kill();
        process.WaitForExit();
    }

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    public async Task StopAsync(CancellationToken ct)
    {
        Signal(SignalTerminate);
        await _process!.WaitForExitAsync(ct);
        if (_process.ExitCode != 0) ThrowIfEnded();
        _process.Dispose();
        _process = null;
    }

    /// <summary>Resident memory, in bytes.</summary>
    public long ResidentBytes() => 1024 * Counter("status", "VmRSS:");

    public long PeakResidentBytes() => 1024 * Counter("status", "VmHWM:");

    /// <summary>Returns the bytes that the process has sent to the disk since its start, in whole pages.</summary>
    public long WrittenBytes() => Counter("io", "write_bytes:");

    /// <summary>Returns the bytes that the process has read from files, including those in the operating system's cache.</summary>
    public long ReadBytes() => Counter("io", "rchar:");

    /// <summary>Fails unless the node serves rows from files. A small replica stays in memory whatever the setting.</summary>
    public void ThrowUnlessRowFilesAreOpen()
    {
        if (!new DirectoryInfo(ProcPath("fd")).EnumerateFileSystemInfos().Any(open => Path.GetExtension(open.LinkTarget) == ".sst"))
            throw new InvalidOperationException($"{name} reads no rows from files");
    }

    /// <summary>Processor time that it has used, in user and in kernel mode.</summary>
    public TimeSpan ProcessorTime()
    {
        _process!.Refresh();
        return _process.TotalProcessorTime;
    }

    /// <summary>Throws with the exit code and the last log lines if the process has exited.</summary>
    public void ThrowIfEnded()
    {
        if (_process is { HasExited: true } process)
            throw new InvalidOperationException($"{name} ended with exit code {process.ExitCode}: {string.Join(" | ", LogTail())}");
    }

    public IEnumerable<string> LogTail() => File.Exists(logFile) ? File.ReadLines(logFile).TakeLast(8) : [];

    public void Dispose()
    {
        Kill();
        _process?.Dispose();
    }

    /// <summary>Lists the process IDs of running servers in the format of <c>perf record -p</c>, and that of the load generator.</summary>
    public static string Describe(IEnumerable<ServerProcess> servers) =>
        string.Create(CultureInfo.InvariantCulture, $"server pids {string.Join(',', servers.Select(s => s.Id))}; client pid {Environment.ProcessId}");

    string ProcPath(string file) => string.Create(CultureInfo.InvariantCulture, $"/proc/{Id}/{file}");

    long Counter(string file, string label)
    {
        var line = File.ReadLines(ProcPath(file)).First(line => line.StartsWith(label, StringComparison.Ordinal));
        return long.Parse(line[label.Length..].TrimEnd('k', 'B'), CultureInfo.InvariantCulture);
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    static extern int SendSignal(int process, int signal);

    /// <summary>Returns free loopback ports. Every listener stays open until all ports are known, so that no port is returned twice.</summary>
    public static IPEndPoint[] FreeEndpoints(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToArray();
        try
        {
            foreach (var listener in listeners) listener.Start();
            return [.. listeners.Select(l => (IPEndPoint)l.LocalEndpoint)];
        }
        finally
        {
            foreach (var listener in listeners) listener.Dispose();
        }
    }
}
