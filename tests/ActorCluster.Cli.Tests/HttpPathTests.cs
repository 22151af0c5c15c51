using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Spectre.Console;

namespace ActorCluster.Cli.Tests;

public sealed class HttpPathTests
{
    readonly string _node = Ports.TakeAddress();

    [Fact]
    public async Task Grain_commands_reach_an_API_in_a_route_group()
    {
        var http = Ports.TakeAddress();
        var builder = WebApplication.CreateSlimBuilder(
            ["--hostBuilder:reloadConfigOnChange=false", "--environment=Development", $"--urls=http://{http}"]);
        builder.Logging.ClearProviders();
        builder.Services.AddActorCluster(node =>
        {
            (node.Name, node.Listen, node.Seeds, node.Expect, node.Partitions) = ("n1", _node, [_node], 1, 1);
            (node.DataDirectory, node.Http) = (ActorClusterOptions.InMemory, http);
        });
        await using var app = builder.Build();
        app.MapGroup("/cluster").MapActorCluster();
        app.MapGet("/pages/{**page}", () => Results.Content("<html></html>", "text/html"));
        await app.StartAsync();
        await app.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(Soon);

        await AssertAsync("""grain call counter a CounterAdd {"amount":57} --http-path /cluster""", ActorCtl.Done, "57");
        await AssertAsync("grain kinds --http-path cluster/", ActorCtl.Done, "CounterAdd");
        await AssertAsync("grain kinds", ActorCtl.Failed, "--http-path");
        await AssertAsync("grain kinds --http-path /pages", ActorCtl.Failed, "--http-path");
        await AssertAsync($"grain kinds --http-path http://{http}/cluster", ActorCtl.WrongUsage, "--http-path must be");
        await app.StopAsync();
    }

    async Task AssertAsync(string command, int expectedCode, string expectedText)
    {
        using var output = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output) });
        var code = await new ActorCtl(output, output, console, _ => null).RunAsync($"{command} --json --timeout 60 --seeds {_node}".Split(' '), Soon);
        Assert.True(code == expectedCode, output.ToString());
        Assert.Contains(expectedText, output.ToString(), StringComparison.Ordinal);
    }
}
