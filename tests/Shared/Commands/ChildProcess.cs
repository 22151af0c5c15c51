using System.Diagnostics;

namespace ActorCluster.Testing.Commands;

/// <summary>A node or another program that a test starts, pauses, stops, kills and starts again. It ends with the test host at the latest.</summary>
/// <param name="name">The name of the process in logs and failures.</param>
/// <param name="commandLine">The program and its arguments.</param>
public class ChildProcess(string name, params IReadOnlyList<string> commandLine) : IDisposable
{
    const int KeptLines = 10_000, LoggedLines = 300;

    readonly Queue<string> _lines = new();
    volatile Process? _process;
    volatile bool _isRunning;
    volatile bool _isPaused;

    public string Name => name;

    /// <summary>Gets or sets the program and the arguments of the next start.</summary>
    public IReadOnlyList<string> CommandLine { get; set; } = commandLine;

    public string? WorkingDirectory { get; set; }

    /// <summary>Gets the changes to the inherited environment. A value of null removes its variable.</summary>
    public Dictionary<string, string?> Variables { get; } = [];

    /// <summary>Gets the limit of every wait that is given no other.</summary>
    public TimeSpan Timeout { get; init; } = WaitTimeout;

    /// <summary>Gets whether the process reads what <see cref="TypeAsync"/> writes, instead of the test host's input.</summary>
    public bool HasInput { get; init; } = true;

    public int Id => _process!.Id;

    public bool IsRunning => _isRunning;

    public bool IsPaused => _isPaused;

    /// <summary>Gets the standard output and the errors of all runs.</summary>
    public string[] Lines
    {
        get
        {
            lock (_lines) return [.. _lines];
        }
    }

    /// <inheritdoc cref="Lines"/>
    public string Output => string.Join('\n', Lines);

    /// <summary>Gets how long the process may take to exit.</summary>
    protected virtual TimeSpan ExitTimeout => Timeout;

    /// <summary>Returns the latest lines, each with the name of the process.</summary>
    public string Log() => string.Join('\n', Lines.TakeLast(LoggedLines).Select(line => $"[{Name}] {line}"));

    /// <summary>Starts the process unless it runs.</summary>
    public virtual void Start()
    {
        if (IsRunning) return;
        if (_process is { } earlier)
        {
            earlier.WaitForExit();
            Keep($"--- starts again after exit code {earlier.ExitCode}");
            Release();
        }

        var start = new ProcessStartInfo(CommandLine[0], CommandLine.Skip(1))
        {
            WorkingDirectory = WorkingDirectory,
            RedirectStandardInput = HasInput,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (variable, value) in Variables)
        {
            if (value is null) start.Environment.Remove(variable);
            else start.Environment[variable] = value;
        }

        var process = _process = Process.Start(start)!;
        (_isRunning, _isPaused) = (true, false);
        AppDomain.CurrentDomain.ProcessExit += OnHostExit;
        process.Exited += (_, _) =>
        {
            if (_process == process) _isRunning = false;
        };
        process.EnableRaisingEvents = true;
        process.OutputDataReceived += (_, line) => Keep(line.Data);
        process.ErrorDataReceived += (_, line) => Keep(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public Task TypeAsync(params string[] lines) => _process!.StandardInput.WriteLineAsync(string.Join('\n', lines));

    /// <summary>Waits for the first line that contains a text, and fails if the process exits without it.</summary>
    public async Task<string> LineAsync(string text)
    {
        string? found = null;
        await Eventually.HoldsAsync(Timeout, FindAsync, Log);
        return found!;

        async Task<string?> FindAsync()
        {
            // The last lines of a process can arrive after its exit.
            int? code = IsRunning ? null : await EndAsync();
            found = Array.Find(Lines, line => line.Contains(text, StringComparison.Ordinal));
            if (found is null && code is not null) Assert.Fail($"{Name} exited with {code} and did not print '{text}':\n{Log()}");
            return found is null ? $"{Name} has not printed '{text}'" : null;
        }
    }

    /// <summary>Waits until a GET request returns a success status, and fails if the process exits before that.</summary>
    public Task ServesAsync(HttpClient http, string url) => Eventually.HoldsAsync(
        Timeout,
        async () =>
        {
            if (!IsRunning) Assert.Fail($"{Name} exited with {await EndAsync()}:\n{Log()}");
            try
            {
                using var response = await http.GetAsync(url);
                return response.IsSuccessStatusCode ? null : $"{Name} returns {await response.Content.ReadAsStringAsync()}";
            }
            catch (HttpRequestException e)
            {
                return $"{Name} is unreachable: {e.Message}";
            }
        },
        Log,
        backsOff: true);

    public void Signal(int signal) => Signals.Send(Id, signal);

    /// <summary>Sends SIGSTOP.</summary>
    public void Pause()
    {
        Signal(Signals.Stop);
        _isPaused = true;
    }

    /// <summary>Sends SIGCONT if the process is paused.</summary>
    public void Resume()
    {
        if (IsPaused) Signal(Signals.Continue);
        _isPaused = false;
    }

    /// <summary>Sends SIGKILL if the process runs, and waits for its exit.</summary>
    public void Kill()
    {
        if (!IsRunning) return;
        _process!.Kill();
        _process.WaitForExit();
        _isRunning = _isPaused = false;
    }

    /// <summary>Sends SIGTERM, as a deployment does, and returns the exit code.</summary>
    public Task<int> StopAsync(TimeSpan? timeout = null)
    {
        Signal(Signals.Terminate);
        return EndAsync(timeout);
    }

    /// <summary>Waits until the process has exited on its own and its output is complete, and returns the exit code.</summary>
    public async Task<int> EndAsync(TimeSpan? timeout = null)
    {
        var process = _process!;
        using var limit = new CancellationTokenSource(timeout ?? ExitTimeout);
        await process.WaitForExitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!process.HasExited) Assert.Fail($"{Name} did not exit within {timeout ?? ExitTimeout}:\n{Log()}");
        _isRunning = false;
        return process.ExitCode;
    }

    /// <summary>Kills the process and its children.</summary>
    public virtual void Dispose()
    {
        GC.SuppressFinalize(this);
        if (IsRunning) _process!.Kill(entireProcessTree: true);
        _process?.WaitForExit(Timeout);
        _isRunning = _isPaused = false;
        Release();
    }

    /// <summary>Receives each line of output, one at a time.</summary>
    protected virtual void OnLine(string line)
    {
    }

    void Release()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnHostExit;
        Interlocked.Exchange(ref _process, null)?.Dispose();
    }

    void OnHostExit(object? sender, EventArgs e) => _process?.Kill();

    void Keep(string? line)
    {
        if (line is null) return;
        lock (_lines)
        {
            if (_lines.Count == KeptLines) _lines.Dequeue();
            _lines.Enqueue(line);
            OnLine(line);
        }
    }
}
