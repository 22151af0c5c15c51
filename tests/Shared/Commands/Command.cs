namespace ActorCluster.Testing.Commands;

/// <summary>A command that a user would run in a directory.</summary>
public sealed class Command : ChildProcess
{
    /// <summary>The timeout, which is long enough for a build on a busy machine.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    Command(string directory, string file, string[] arguments) : base(Path.GetFileName(file), [file, .. arguments])
    {
        (WorkingDirectory, Timeout, HasInput) = (directory, Patience, false);

        // No node of MSBuild may outlive the command. The compiler's server is shared, because starting it takes most of a small build's time.
        Variables["MSBUILDDISABLENODEREUSE"] = "1";
        Variables["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        Start();
    }

    /// <summary>Starts the process. Disposing it kills it.</summary>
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
        return (await command.EndAsync(), command.Output);
    }

    /// <summary>Retries a readiness command until it succeeds.</summary>
    public async Task<string> UntilAsync(string directory, string file, params string[] arguments)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            Assert.True(IsRunning, $"{Name} ended:\n{Output}");
            var (code, output) = await TryAsync(directory, file, arguments);
            if (code == 0) return output;
            Assert.False(patience.IsCancellationRequested, $"{string.Join(' ', arguments)} still fails: {output}\n{Output}");
        }
    }

    /// <summary>Waits for the first line that the process writes.</summary>
    public Task<string> FirstLineAsync() => LineAsync("");

    /// <summary>Sends a signal, such as STOP, to the process.</summary>
    public Task SignalAsync(string name) => RunAsync(".", "sh", "-c", $"kill -{name} {Id}");
}
