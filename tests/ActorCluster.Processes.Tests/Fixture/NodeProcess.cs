using System.Diagnostics;
using System.Globalization;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>The settings with which a node starts. They stay the same across restarts.</summary>
sealed record NodeSettings(
    string Name,
    int Port,
    int HttpPort,
    string Seeds,
    int Expect,
    string DataDirectory,
    int Partitions,
    int SnapshotEntries,
    string PlacementInterval,
    bool LeaseReads = false)
{
    public string Host { get; init; } = "127.0.0.1";

    public string Address => $"{Host}:{Port}";

    /// <summary>The command prefix that wraps the node's command, such as one that enters a network namespace.</summary>
    public IReadOnlyList<string> Within { get; init; } = [];

    /// <summary>The node's heap limit in bytes, or 0 for no limit.</summary>
    public long HeapBytes { get; init; }

    /// <summary>The program to run, or null for ActorCluster.Node.</summary>
    public string? Program { get; init; }

    /// <summary>The ActorCluster.Node assembly of another release, or null for that of this build.</summary>
    public string? NodeDll { get; init; }

    /// <summary>Whether the node also serves the legacy APIs, on the three ports after the HTTP port: keys, Raft and tables.</summary>
    public bool ServesOlder { get; init; }

    /// <summary>The token that the test sends to the node's HTTP API, or null if the node requires none.</summary>
    public string? Token { get; init; }

    /// <summary>The settings of an application node by name, which replace the options of a member, or null for a member.</summary>
    public Dictionary<string, string>? Application { get; init; }

    /// <summary>Additional command-line options.</summary>
    public IReadOnlyList<string> More { get; init; } = [];
}

/// <summary>An ActorCluster.Node process that can be killed, paused, stopped and started again.</summary>
sealed class NodeProcess : IDisposable
{
    const int KeptLines = 300;
    static readonly string Dll = Programs.Dll("ActorCluster.Node");

    readonly Queue<string> _output = new();
    Process? _process;
    volatile bool _running;
    volatile bool _paused;

    public NodeProcess(NodeSettings settings)
    {
        Settings = settings;
        Http = new HttpNode(settings.Host, settings.HttpPort, settings.Token);
        AppDomain.CurrentDomain.ProcessExit += Exiting;
    }

    /// <summary>The node's settings. A node that moves gets new settings while it is down.</summary>
    public NodeSettings Settings { get; private set; }

    public string Name => Settings.Name;

    public HttpNode Http { get; private set; }

    public bool IsRunning => _running;

    public bool IsPaused => _paused;

    /// <summary>The number of errors that the node has logged in all its runs.</summary>
    public int LoggedErrors { get; private set; }

    public void Start()
    {
        if (IsRunning) return;
        _process?.Dispose();
        var s = Settings;
        string[] command =
        [
            .. s.Within, "dotnet", .. s.Program is { } program ? [program, "node"] : (string[])[s.NodeDll ?? Dll],
            .. s.Application is null ? OptionsOfMember(s) : [], .. s.More,
        ];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            WorkingDirectory = Path.GetDirectoryName(Dll),
        };
        // Test nodes run for only seconds, too briefly for recompiling hot methods to pay off. Those with a heap limit get a lasting load.
        if (s.HeapBytes == 0) start.Environment["DOTNET_TC_CallCountingDelayMs"] = "2710"; // hexadecimal: 10 s without new methods
        start.Environment.Remove("DOTNET_GCgen0size"); // drop the test host's setting, so that the node's memory use is as in production
        if (s.HeapBytes > 0) start.Environment["DOTNET_GCHeapHardLimit"] = s.HeapBytes.ToString("X", CultureInfo.InvariantCulture);

        // A test network is private to its test. Earlier releases start open without this setting, and reject it.
        if (s is { Host: not "127.0.0.1", Token: null, NodeDll: null }) start.Environment["ActorCluster__Insecure"] = "true";
        foreach (var (setting, value) in s.Application ?? []) start.Environment[$"ActorCluster__{setting}"] = value;
        Keep($"--- {s.Name} starts");
        var process = _process = new Process { StartInfo = start, EnableRaisingEvents = true };
        process.Exited += (_, _) =>
        {
            if (_process == process) _running = false;
        };
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _running = true;
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _paused = false;
    }

    /// <summary>kill -9.</summary>
    public void Kill()
    {
        if (!IsRunning) return;
        Signals.Send(_process!.Id, Signals.Kill);
        _process.WaitForExit();
        _running = _paused = false;
        Keep($"--- {Name} killed");
    }

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    public Task<int> StopAsync() => StopAsync(ExitTimeout);

    public async Task<int> StopAsync(TimeSpan timeout)
    {
        Signals.Send(_process!.Id, Signals.Terminate);
        return await EndAsync(timeout);
    }

    /// <summary>Waits for the process to exit on its own.</summary>
    public Task<int> EndAsync() => EndAsync(ExitTimeout);

    static TimeSpan ExitTimeout => TimeSpan.FromSeconds(30);

    async Task<int> EndAsync(TimeSpan timeout)
    {
        using var patience = new CancellationTokenSource(timeout);
        try
        {
            await _process!.WaitForExitAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            Kill();
            Assert.Fail($"{Name} did not stop within {timeout}:\n{Log()}");
        }

        _running = false;
        Keep($"--- {Name} stopped with {_process.ExitCode}");
        return _process.ExitCode;
    }

    public void Pause()
    {
        Signals.Send(_process!.Id, Signals.Stop);
        _paused = true;
    }

    public void Resume()
    {
        if (!IsPaused) return;
        Signals.Send(_process!.Id, Signals.Continue);
        _paused = false;
    }

    /// <summary>Changes the node's address or release. The node must be down.</summary>
    public void Move(NodeSettings settings)
    {
        Http.Dispose();
        Settings = settings;
        Http = new HttpNode(settings.Host, settings.HttpPort, settings.Token);
    }

    /// <summary>Deletes the node's data directory. The node must be down.</summary>
    public void Wipe() => Directory.Delete(Settings.DataDirectory, recursive: true);

    /// <summary>The latest lines that it printed.</summary>
    public string Log()
    {
        lock (_output) return string.Join('\n', _output);
    }

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= Exiting;
        Kill();
        _process?.Dispose();
        Http.Dispose();
    }

    static string[] OptionsOfMember(NodeSettings s) =>
    [
        "--name", s.Name, "--listen", s.Address, "--http", $"{s.Host}:{s.HttpPort}", "--seeds", s.Seeds,
        "--expect", $"{s.Expect}", "--data", s.DataDirectory, "--partitions", $"{s.Partitions}", "--replication-factor", "3",
        "--placement-interval", s.PlacementInterval, "--lease-reads", s.LeaseReads ? "true" : "false",
        .. s.More.Contains("--snapshot-entries") ? [] : (string[])["--snapshot-entries", $"{s.SnapshotEntries}"],
        .. s.ServesOlder
            ?
            [
                "--legacy-key-value-api",
                $"{s.Host}:{s.HttpPort + 1}",
                "--legacy-raft-api",
                $"{s.Host}:{s.HttpPort + 2}",
                "--legacy-table-api",
                $"{s.Host}:{s.HttpPort + 3}",
            ]
            : (string[])[],
    ];

    void Exiting(object? sender, EventArgs e) => Kill();

    void Keep(string? line)
    {
        if (line is null) return;
        lock (_output)
        {
            // The standalone node and .NET's console logger mark an error differently.
            if (line.StartsWith("fail:", StringComparison.Ordinal) || line.Split(' ') is [_, "fail", ..]) LoggedErrors++;
            if (_output.Count == KeptLines) _output.Dequeue();
            _output.Enqueue(string.Create(CultureInfo.InvariantCulture, $"[{Name}] {line}"));
        }
    }
}
