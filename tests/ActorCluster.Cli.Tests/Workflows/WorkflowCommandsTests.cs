using System.Text;
using System.Text.Json;
using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Workflows;

namespace ActorCluster.Cli.Tests.Workflows;

public sealed class WorkflowCommandsTests(Shipments cluster) : IClassFixture<Shipments>
{
    CommandLine _line = new(cluster.Address) { Variables = { ["ACTORCLUSTER_TOKEN"] = cluster.TokenOf("writer") } };

    [Fact]
    public async Task An_exported_history_of_several_pages_replays()
    {
        await DoneAsync("start", "shipment", "long", """{"Item":"bücher 📚","Boxes":270}""");
        await DoneAsync("signal", "shipment", "long", "Delivered", """{"By":"ann"}""");
        await cluster.UntilStatusAsync("long", WorkflowStatus.Completed);

        _line.Variables["ACTORCLUSTER_TOKEN"] = cluster.TokenOf("reader");
        var history = WorkflowHistory.Parse(await DoneAsync("history", "shipment", "long", "--json"));
        Assert.True(history.Entries.Count > 2 * 256);
        WorkflowReplay.Verify(history, new ShipmentWorkflow());
        Assert.Contains("\"result\":{\"By\":\"ann\"}", await DoneAsync("show", "shipment", "long", "--json"));
        Assert.Matches("^label: .*\nshipment: .*1 Completed", await DoneAsync("list"));
        Assert.Contains("""{"workflow":"shipment","counts":{"Completed":1}}""", await DoneAsync("list", "--status", "completed", "--json"));
        Assert.StartsWith("long  Completed since", await DoneAsync("list", "shipment", "--status", "completed", "--version", "1"));
        (await RunAsync("restart", "shipment", "long", "--step", "book")).FailedWith(ActorCtl.Failed, "Refused");
    }

    [Fact]
    public async Task An_instance_is_terminated_restarted_and_canceled()
    {
        await DoneAsync("start", "shipment", "steered", """{"Item":"book"}""");
        await ShipmentWorkflow.UntilWaitingAsync(cluster.Client.Workflow("shipment", "steered"));
        await DoneAsync("resume", "shipment", "steered");
        await DoneAsync("terminate", "shipment", "steered", "--reason", "Recalled.");
        Assert.Matches("(?s)Terminated.*Recalled", await DoneAsync("show", "shipment", "steered"));
        await DoneAsync("restart", "shipment", "steered", "--operation", "2");
        Assert.Matches(@"AttemptFailed +\(discarded\)  #2 Step  book  attempt 1.*No truck", await DoneAsync("history", "shipment", "steered"));
        await DoneAsync("cancel", "shipment", "steered");
        await cluster.UntilStatusAsync("steered", WorkflowStatus.Canceled);
    }

    [Fact]
    public async Task A_list_continues_and_a_retried_signal_is_buffered_once()
    {
        foreach (var id in new[] { "a", "b", "b" }) await DoneAsync("signal", "label", id, "Early", "1", "--idempotency-key", id);
        var first = await RunAsync("list", "label", "--status", "NotStarted", "--limit", "1");
        Assert.Equal("a  NotStarted\n", first.Succeeded());
        var next = await DoneAsync("list", "label", "--status", "NotStarted", "--json", "--after", first.Errors.Trim().Split(' ')[^1]);
        Assert.Matches("^{\"id\":\"b\".*\"signals\":1,", next);
    }

    [Fact]
    public async Task The_text_of_users_stays_text_in_a_terminal()
    {
        const string text = "[red]\u001b[2J\u202e\nforged";
        _line = _line with { IsTerminal = true };
        await DoneAsync("start", "shipment", text, JsonSerializer.Serialize(new { Item = text }));
        await DoneAsync("signal", "shipment", text, "Delivered", """{"By":""}""");
        await cluster.UntilStatusAsync(text, WorkflowStatus.Failed);
        foreach (var command in (string[][])[["list", "shipment"], ["show", "shipment", text], ["history", "shipment", text]])
        {
            var output = await DoneAsync(command);
            Assert.Contains(@"[red]\u001b[2J\u202e\nforged was lost.", output);
            Assert.DoesNotMatch("\u001b|\u202e|\nforged", output + await DoneAsync([.. command, "--json"]));
        }

        Assert.Equal(text, WorkflowHistory.Parse(await DoneAsync("history", "shipment", text, "--json")).Info.Id);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public async Task A_file_with_a_byte_order_mark_is_read(string encoding)
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "\r\n\"Zoë 📚\"\r\n", Encoding.GetEncoding(encoding));
        var result = await RunAsync("start", "label", encoding, "--file", file);
        File.Delete(file);
        result.Succeeded();
        Assert.Equal("Zoë 📚", await cluster.Client.Workflow<LabelWorkflow>(encoding).GetResultAsync(Soon));
        Assert.Contains("Zoë", await DoneAsync("show", "label", encoding));
    }

    [Theory]
    [InlineData("start label x", ActorCtl.WrongUsage, "--file")]
    [InlineData("start label x 1 --file a", ActorCtl.WrongUsage, "either")]
    [InlineData("restart label x", ActorCtl.WrongUsage, "--step")]
    [InlineData("list --limit 5", ActorCtl.WrongUsage, "name of a workflow")]
    [InlineData("list label --status done", ActorCtl.Failed, "not a valid status")]
    [InlineData("start label x input.json", ActorCtl.Failed, "use --file")]
    [InlineData("start label x --file missing.json", ActorCtl.Failed, "missing.json")]
    [InlineData("start label x -", ActorCtl.Failed, "save it as UTF-8")]
    [InlineData("start label x 1", ActorCtl.Failed, "invalid input")]
    [InlineData("""signal label x Early {"a":1,"a":2}""", ActorCtl.Failed, "Duplicate")]
    [InlineData("show label x", ActorCtl.Failed, "has not started")]
    [InlineData("history label x", ActorCtl.Failed, "has not started")]
    [InlineData("show unknown x", ActorCtl.Failed, "workflow-unknown")]
    public async Task An_invalid_command_names_its_fault(string command, int code, string text)
    {
        _line = _line with { Input = Encoding.Latin1.GetBytes("\"Zoë\"") };
        (await RunAsync(command.Split(' '))).FailedWith(code, text);
    }

    Task<CommandResult> RunAsync(params string[] args) => _line.RunAsync(["--timeout", "120", "workflow", .. args]);

    async Task<string> DoneAsync(params string[] args) => (await RunAsync(args)).Succeeded();
}
