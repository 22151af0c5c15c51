using System.Diagnostics;
using System.Text;
using Spectre.Console;

namespace ActorCluster.Cli.Tests.Inputs;

/// <summary>The exit code and the output of a command. <paramref name="Output"/> includes the values that it wrote as bytes.</summary>
sealed record CommandResult(int Code, string Output, string Errors)
{
    public string Succeeded()
    {
        Assert.True(Code == ActorCtl.Done, $"exit code {Code}: {Output} {Errors}");
        return Output;
    }

    public void FailedWith(int code, params string[] parts)
    {
        Assert.True(Code == code, $"exit code {Code}: {Output} {Errors}");
        foreach (var part in parts) Assert.True(Errors.Contains(part, StringComparison.Ordinal), $"'{part}' is not in: {Errors}");
    }
}

/// <summary>Runs actorctl against one node, with the given standard input and environment.</summary>
sealed record CommandLine(string Node)
{
    public byte[] Input { get; init; } = [];

    public bool IsTerminal { get; init; }

    /// <summary>Gets what a user does at a prompt, which returns the typed line. Without it, the command cannot prompt.</summary>
    public Func<string>? AtPrompt { get; init; }

    public Dictionary<string, string> Variables { get; init; } = [];

    public async Task<CommandResult> RunAsync(params string[] args)
    {
        using var output = new StringWriter { NewLine = "\n" };
        using var errors = new StringWriter { NewLine = "\n" };
        using var bytes = new MemoryStream();
        using var typed = AtPrompt is null ? null : new TypedLines(AtPrompt);
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output), Ansi = AnsiSupport.No });
        console.Profile.Width = 240;
        var ctl = new ActorCtl(output, errors, console, name => name == "ACTORCLUSTER_SEEDS" ? Node : Variables.GetValueOrDefault(name))
        {
            Bytes = (() => new MemoryStream(Input), () => bytes),
            IsForPeople = IsTerminal,
            CanPrompt = AtPrompt is not null,
            Input = typed,
        };
        var code = await ctl.RunAsync(args, CancellationToken.None);
        return new CommandResult(code, output + Encoding.UTF8.GetString(bytes.ToArray()), errors.ToString());
    }

    /// <summary>Runs a line of sh in which <c>actorctl</c> is the real program. No AWS variable of this process is inherited.</summary>
    public async Task<CommandResult> RunProcessAsync(string line)
    {
        var script = $"actorctl() {{ dotnet \"$0\" \"$@\"; }}; {line}";
        var start = new ProcessStartInfo("sh", ["-c", script, typeof(ActorCtl).Assembly.Location])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
        };
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("AWS_", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(name);
        (start.Environment["ACTORCLUSTER_SEEDS"], start.Environment["AWS_EC2_METADATA_DISABLED"]) = (Node, "true");
        foreach (var (name, value) in Variables) start.Environment[name] = value;
        using var process = Process.Start(start)!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return new CommandResult(process.ExitCode, await output, await errors);
    }

    sealed class TypedLines(Func<string> type) : TextReader
    {
        public override string ReadLine() => type();
    }
}
