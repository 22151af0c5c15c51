using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Spectre.Console;

namespace ActorCluster.Cli.Tests;

/// <summary><c>actorctl dev</c> with a real process.</summary>
public class DevTests
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    static readonly string Program = Path.Combine(AppContext.BaseDirectory, "ActorCluster.Node.dll");

    [Fact]
    public async Task A_cluster_starts_is_described_and_ends_with_the_command()
    {
        var output = new FirstLine();
        using var stop = new CancellationTokenSource();
        var running = New(output, output).RunAsync(["dev", "--nodes", "1", "--json", "--port", FreePort(), "--http-port", FreePort()], stop.Token);
        await Task.WhenAny(output.Written, running).WaitAsync(Patience);
        Assert.False(running.IsCompleted, output.ToString());

        var cluster = JsonElement.Parse(await output.Written);
        using var http = new HttpClient();
        Assert.Contains("<html", await http.GetStringAsync(cluster.GetProperty("dashboard").GetString()), StringComparison.OrdinalIgnoreCase);
        using var node = Process.GetProcessById(cluster.GetProperty("nodes")[0].GetProperty("process").GetInt32());
        await stop.CancelAsync();
        Assert.Equal(ActorCtl.Done, await running.WaitAsync(Patience));
        Assert.True(node.WaitForExit(Patience));
    }

    [Fact]
    public async Task A_node_that_cannot_start_says_why()
    {
        using var errors = new StringWriter();
        Assert.Equal(
            ActorCtl.Failed,
            await New(TextWriter.Null, errors)
                .RunAsync(["dev", "--nodes", "1", "--port", FreePort(), "--http-port", FreePort(), "--", "--partitions", "none"], default)
                .WaitAsync(Patience));
        Assert.Contains("n1 exited with code 2", errors.ToString(), StringComparison.Ordinal);
        Assert.Contains("--partitions", errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Application_nodes_have_attached_when_the_cluster_is_described()
    {
        var output = new FirstLine();
        using var stop = new CancellationTokenSource();
        var running = New(output, output).RunAsync([.. WithApplicationNodes(2, Program), "--json"], stop.Token);
        try
        {
            await Task.WhenAny(output.Written, running).WaitAsync(Patience);
            Assert.False(running.IsCompleted, output.ToString());

            var cluster = JsonElement.Parse(await output.Written);
            using var http = new HttpClient();
            var health = JsonElement.Parse(await http.GetStringAsync($"http://{cluster.GetProperty("nodes")[0].GetProperty("http")}/health/live"));
            Assert.Equal(2, health.GetProperty("applicationNodes").GetProperty("count").GetInt32());
            var second = await http.GetStringAsync($"http://{cluster.GetProperty("applicationNodes")[1].GetProperty("http")}/health/live");
            Assert.Equal("app2", JsonElement.Parse(second).GetProperty("node").GetString());
        }
        finally
        {
            await stop.CancelAsync();
        }

        Assert.Equal(ActorCtl.Done, await running.WaitAsync(Patience));
    }

    [Fact]
    public async Task An_application_node_that_exits_is_reported()
    {
        using var output = new StringWriter();
        using var errors = new StringWriter();
        var arguments = WithApplicationNodes(1, typeof(ActorCtl).Assembly.Location);
        Assert.Equal(ActorCtl.Failed, await New(output, errors).RunAsync(arguments, default).WaitAsync(Patience));
        Assert.Contains("app1 exited with code 2", errors.ToString(), StringComparison.Ordinal);
        // The program has written to its error stream, as the runtime does for an unhandled exception.
        Assert.Contains("app1: ", output.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--application-nodes 2", "needs --program")]
    [InlineData("--application-nodes 0 --program x", "--application-nodes must be 1 to 9")]
    public async Task Invalid_application_nodes_are_rejected(string arguments, string message)
    {
        using var errors = new StringWriter();
        Assert.Equal(ActorCtl.WrongUsage, await New(TextWriter.Null, errors).RunAsync(["dev", .. arguments.Split(' ')], default));
        Assert.Contains(message, errors.ToString(), StringComparison.Ordinal);
    }

    static string[] WithApplicationNodes(int count, string program) =>
    [
        "dev", "--nodes", "1", "--application-nodes", $"{count}", "--program", program,
        "--port", FreePort(), "--http-port", $"{Ports.Take(count + 1)}",
    ];

    static string FreePort() => $"{Ports.Take()}";

    static ActorCtl New(TextWriter output, TextWriter errors) =>
        new(output, errors, AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output), Ansi = AnsiSupport.No }), _ => null);

    /// <summary>A writer that signals its first line.</summary>
    sealed class FirstLine : TextWriter
    {
        readonly TaskCompletionSource<string> _written = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly StringBuilder _all = new();

        public Task<string> Written => _written.Task;

        public override Encoding Encoding => Encoding.UTF8;

        public override void WriteLine(string? value)
        {
            lock (_all) _all.AppendLine(value);
            _written.TrySetResult(value ?? "");
        }

        public override string ToString()
        {
            lock (_all) return _all.ToString();
        }
    }
}
