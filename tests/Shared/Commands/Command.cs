using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorCluster.Testing.Commands;

/// <summary>A process that a user would start, with its output.</summary>
public sealed class Command : IDisposable
{
    /// <summary>The timeout, which is long enough for a build on a busy machine.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    readonly Process _process;
    readonly ConcurrentQueue<string> _lines = new();
    readonly TaskCompletionSource<string> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

    Command(string directory, string file, string[] arguments)
    {
        var start =
            new ProcessStartInfo(file, arguments) { WorkingDirectory = directory, RedirectStandardOutput = true, RedirectStandardError = true };
        // No node of MSBuild may outlive the command. The compiler's server is shared, because starting it takes most of a small build's time.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Output => string.Join('\n', _lines);

    /// <summary>Starts the process. <see cref="Dispose"/> kills it.</summary>
    public static Command Start(string directory, string file, params string[] arguments) => new(directory, file, arguments);

    /// <summary>Runs the process and asserts that it succeeds.</summary>
    public static async Task<string> RunAsync(string directory, string file, params string[] arguments)
    {
        var (code, output) = await TryAsync(directory, file, arguments);
        Assert.True(code == 0, $"{Path.GetFileName(file)} {string.Join(' ', arguments)} ended with {code}:\n{output}");
        return output;
    }

    /// <summary>Runs the process until it exits.</summary>
    public static async Task<(int Code, string Output)> TryAsync(string directory, string file, params string[] arguments)
    {
        using var command = new Command(directory, file, arguments);
        await command._process.WaitForExitAsync().WaitAsync(Patience);
        return (command._process.ExitCode, command.Output);
    }

    /// <summary>Retries a readiness command until it succeeds.</summary>
    public async Task<string> UntilAsync(string directory, string file, params string[] arguments)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            Assert.False(_process.HasExited, $"{_process.StartInfo.FileName} ended:\n{Output}");
            var (code, output) = await TryAsync(directory, file, arguments);
            if (code == 0) return output;
            Assert.False(patience.IsCancellationRequested, $"{string.Join(' ', arguments)} still fails: {output}\n{Output}");
        }
    }

    /// <summary>The first line that it writes.</summary>
    public async Task<string> FirstLineAsync()
    {
        await Task.WhenAny(_first.Task, _process.WaitForExitAsync()).WaitAsync(Patience);
        return _first.Task.IsCompleted
            ? await _first.Task
            : throw new InvalidOperationException($"{_process.StartInfo.FileName} ended without a word");
    }

    /// <summary>Waits for the first line that contains a text.</summary>
    public async Task<string> LineAsync(string text)
    {
        using var timeout = new CancellationTokenSource(Patience);
        while (true)
        {
            if (_lines.FirstOrDefault(line => line.Contains(text, StringComparison.Ordinal)) is { } found) return found;
            Assert.False(_process.HasExited || timeout.IsCancellationRequested, $"{_process.StartInfo.FileName} did not print '{text}':\n{Output}");
            await Task.Delay(50);
        }
    }

    /// <summary>Sends a signal, such as STOP, to the process.</summary>
    public Task SignalAsync(string name) => RunAsync(".", "sh", "-c", $"kill -{name} {_process.Id}");

    public void Dispose()
    {
        if (!_process.HasExited) _process.Kill(entireProcessTree: true);
        _process.WaitForExit(Patience);
        _process.Dispose();
    }

    void Keep(string? line)
    {
        if (line is null) return;
        _lines.Enqueue(line);
        _first.TrySetResult(line);
    }
}
