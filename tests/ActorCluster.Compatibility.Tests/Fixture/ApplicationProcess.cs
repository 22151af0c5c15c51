using System.Diagnostics;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Compatibility.Tests.Fixture;

/// <summary>One run of the application, as a node or as a client, with an HTTP endpoint on loopback.</summary>
sealed class ApplicationProcess : IDisposable
{
    const int KeptLines = 80;

    readonly string _name;
    readonly Process _process;
    readonly Queue<string> _output = new();

    /// <remarks>The node's settings go into the environment, where an application and the standalone node both read them.</remarks>
    public ApplicationProcess(string name, string assembly, string httpAddress, IEnumerable<string> arguments, params (string, string)[] settings)
    {
        _name = name;
        Http = new HttpClient { BaseAddress = new Uri($"http://{httpAddress}"), Timeout = ApplicationCluster.Timeout };
        var start = new ProcessStartInfo("dotnet", [assembly, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Path.GetDirectoryName(assembly),
            Environment = { ["Logging__LogLevel__Default"] = "Warning", ["Logging__Console__FormatterName"] = "systemd" },
        };
        foreach (var (setting, value) in settings) start.Environment[$"ActorCluster__{setting}"] = value;
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        AppDomain.CurrentDomain.ProcessExit += Kill;
    }

    public HttpClient Http { get; }

    /// <summary>The latest lines of the process's output.</summary>
    public string Log
    {
        get
        {
            lock (_output) return string.Join('\n', _output);
        }
    }

    /// <summary>Waits until a path returns a success status.</summary>
    public Task WaitUntilServingAsync(string path) => Eventually.HoldsAsync(
        ApplicationCluster.Timeout,
        async () =>
        {
            if (_process.HasExited) Assert.Fail($"{_name} exited with {_process.ExitCode}:\n{Log}");
            try
            {
                using var response = await Http.GetAsync(path);
                return response.IsSuccessStatusCode ? null : $"{_name} returns {await response.Content.ReadAsStringAsync()}";
            }
            catch (HttpRequestException e)
            {
                return $"{_name} is unreachable: {e.Message}";
            }
        },
        () => Log);

    public void Signal(int signal) => Signals.Send(_process.Id, signal);

    /// <summary>Sends SIGTERM, as a deployment does, and waits for a clean exit.</summary>
    public async Task StopAsync()
    {
        Signal(Signals.Terminate);
        await _process.WaitForExitAsync().WaitAsync(ApplicationCluster.Timeout);
        Assert.True(_process.ExitCode == 0, $"{_name} exited with {_process.ExitCode}:\n{Log}");
    }

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= Kill;
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        Http.Dispose();
    }

    void Kill(object? sender, EventArgs e) => _process.Kill();

    void Keep(string? line)
    {
        if (line is null) return;
        lock (_output)
        {
            if (_output.Count == KeptLines) _output.Dequeue();
            _output.Enqueue($"[{_name}] {line[..Math.Min(line.Length, 400)]}");
        }
    }
}
