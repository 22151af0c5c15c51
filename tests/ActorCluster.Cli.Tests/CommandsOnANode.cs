using Spectre.Console;

namespace ActorCluster.Cli.Tests;

/// <summary>Commands of one group against a node in this process.</summary>
public abstract class CommandsOnANode(string group) : IAsyncLifetime
{
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    InProcessCluster _cluster = null!;

    protected string Address => _cluster.Address;

    public async Task InitializeAsync() =>
        _cluster = await new ClusterBuilder().InMemory().Partitions(2).DefaultShutdown().StartAsync();

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    protected async Task<string> DoneAsync(params string[] args)
    {
        var (code, output, errors) = await RunAsync(args);
        Assert.True(code == ActorCtl.Done, $"{string.Join(' ', args)}: {code} {output} {errors}");
        return output.Replace("\r", "", StringComparison.Ordinal);
    }

    protected async Task<(int Code, string Output, string Errors)> RunAsync(params string[] args)
    {
        using var output = new StringWriter();
        using var errors = new StringWriter();
        var code = await New(output, errors).RunAsync(["--node", Address, group, .. args], CancellationToken.None);
        return (code, output.ToString(), errors.ToString());
    }

    protected static ActorCtl New(TextWriter output, TextWriter errors, Stream? input = null, Stream? bytes = null) =>
        new(output, errors, AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output), Ansi = AnsiSupport.No }), _ => null)
        {
            Bytes = (() => input ?? Stream.Null, () => bytes ?? Stream.Null),
        };
}
