using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>A running program of examples/, with its input and output. Disposing it kills the program.</summary>
sealed class ExampleTerminal : IDisposable
{
    readonly ConcurrentQueue<string?> _lines = [];
    readonly Process _process;

    public ExampleTerminal(string name, params string[] arguments)
    {
        _process = Process.Start(new ProcessStartInfo("dotnet", [Example.Dll(name), .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Output => string.Join('\n', _lines);

    public Task TypeAsync(params string[] lines) => _process.StandardInput.WriteLineAsync(string.Join('\n', lines));

    public Task ShowsAsync(string text) =>
        UntilAsync(() => Output.Contains(text, StringComparison.Ordinal), () => $"Expected '{text}' in:\n{Output}");

    public async Task ExitsAsync()
    {
        await _process.WaitForExitAsync(Soon);
        Assert.True(_process.ExitCode == 0, Output);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
