using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Quickstart;

/// <summary>Runs one node as a separate process with its own data directory and log file.</summary>
sealed class NodeProcess(string dll, string name, int clusterPort, int httpPort, string directory, IReadOnlyList<string> seeds)
{
    const int Sigterm = 15; // POSIX

    readonly Lock _logging = new();
    Process? _process;

    public string Name => name;

    public string Address => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{clusterPort}");

    public Uri Http => new(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{httpPort}"));

    public string LogFile => Path.Combine(directory, "node.log");

    public int? Id => _process is { HasExited: false } process ? process.Id : null;

    public static NodeProcess[] Plan(string dll, string directory, int count)
    {
        var ports = FreePorts(2 * count);
        var seeds = ports.Take(count).Select(p => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{p}")).ToArray();
        return [.. Enumerable.Range(0, count).Select(
            i => new NodeProcess(dll, $"n{i + 1}", ports[i], ports[count + i], Path.Combine(directory, $"n{i + 1}"), seeds))];
    }

    public void Start()
    {
        Directory.CreateDirectory(directory);
        var start = new ProcessStartInfo("dotnet", Arguments()) { RedirectStandardOutput = true, RedirectStandardError = true };
        _process = Process.Start(start) ?? throw new InvalidOperationException("dotnet could not be started");
        _process.OutputDataReceived += (_, line) => Log(line.Data);
        _process.ErrorDataReceived += (_, line) => Log(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Kills the process, so the node neither shuts down gracefully nor flushes.</summary>
    public async Task KillAsync()
    {
        _process!.Kill();
        await _process.WaitForExitAsync();
    }

    /// <summary>Sends SIGTERM, and kills the node if it does not exit in time. Windows has no such signal.</summary>
    public async Task StopAsync(TimeSpan patience)
    {
        if (_process is null) return;
        if (Id is { } id && (OperatingSystem.IsWindows() || Kill(id, Sigterm) != 0)) _process.Kill();
        using var timeout = new CancellationTokenSource(patience);
        try
        {
            await _process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            await KillAsync();
        }
    }

    /// <summary>Throws with the exit code and the last log lines if the process has exited.</summary>
    public void ThrowIfEnded()
    {
        if (_process is not { HasExited: true } process) return;
        process.WaitForExit(); // This waits for the rest of its output.
        var lines = File.Exists(LogFile) ? File.ReadAllLines(LogFile) : [];
        throw new InvalidOperationException($"{name} ended with exit code {process.ExitCode}: {string.Join(" | ", lines.TakeLast(5))}");
    }

    void Log(string? line)
    {
        if (line is null) return;
        lock (_logging) File.AppendAllLines(LogFile, [line]);
    }

    IEnumerable<string> Arguments() =>
    [
        dll, "--name", name, "--listen", Address, "--http", Http.Authority, "--seeds", string.Join(',', seeds),
        "--expect", seeds.Count.ToString(CultureInfo.InvariantCulture), "--data", Path.Combine(directory, "data"),
    ];

    // Keeps every listener open until all ports are known, so that no port is returned twice.
    static int[] FreePorts(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToArray();
        try
        {
            foreach (var listener in listeners) listener.Start();
            return [.. listeners.Select(l => ((IPEndPoint)l.LocalEndpoint).Port)];
        }
        finally
        {
            foreach (var listener in listeners) listener.Dispose();
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    static extern int Kill(int pid, int signal);
}
