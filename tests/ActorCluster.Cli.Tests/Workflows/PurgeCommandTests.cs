using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Workflows;

namespace ActorCluster.Cli.Tests.Workflows;

public sealed class PurgeCommandTests(Shipments cluster) : IClassFixture<Shipments>
{
    const string Warning = "A purged ID can start again";

    [Fact]
    public async Task A_writer_purges_the_ended_instances_that_a_reader_can_only_list()
    {
        foreach (var id in new[] { "a", "b", "running", "other" })
        {
            await DoneAsync("start", "shipment", id, """{"Item":"book"}""", "--business-key", id == "other" ? id : "set");
            if (id != "running") await DoneAsync("terminate", "shipment", id);
        }

        string[] purge = ["purge", "shipment", "--business-key", "set"];
        var dryRun = await RunAsync("reader", [.. purge, "--dry-run"]);
        Assert.Equal("a\nb\n", dryRun.Succeeded());
        Assert.Matches($"(?s){Warning}.*would purge 2 instance", dryRun.Errors);
        (await RunAsync("reader", purge)).FailedWith(ActorCtl.Failed, "Purged 0 instance", "it was not executed");
        (await RunAsync("reader", "purge", "shipment", "a")).FailedWith(ActorCtl.Failed, "it was not executed");
        (await RunAsync("labels", purge)).FailedWith(ActorCtl.Failed, "it was not executed");
        Assert.Equal(4, await cluster.Client.ListWorkflows("shipment").CountAsync());

        var purged = await RunAsync("writer", purge);

        Assert.Equal(["a: Purged the instance.", "b: Purged the instance."], purged.Succeeded().TrimEnd().Split('\n').Order(StringComparer.Ordinal));
        Assert.Matches($"(?s){Warning}.*Purged 2 instance", purged.Errors);
        Assert.Equal(["other", "running"], await cluster.Client.ListWorkflows("shipment").Select(found => found.Id).ToListAsync());
        (await RunAsync("writer", "signal", "shipment", "a", "Delivered", "{}")).FailedWith(ActorCtl.Failed, "start it again");
        (await RunAsync("writer", "purge", "shipment", "running")).FailedWith(ActorCtl.Failed, "terminate it before");
        Assert.Equal("""{"id":"other"}""", (await DoneAsync("purge", "shipment", "--all", "--dry-run", "--json")).TrimEnd());
        Assert.Equal("other\n", await DoneAsync("purge", "shipment", "--version", "1", "--dry-run"));
        await DoneAsync("purge", "shipment", "other");
        Assert.Equal(["running"], await cluster.Client.ListWorkflows("shipment").Select(found => found.Id).ToListAsync());
    }

    [Theory]
    [InlineData("purge label", ActorCtl.WrongUsage, "either an ID")]
    [InlineData("purge label --status ", ActorCtl.WrongUsage, "--status is empty")]
    [InlineData("purge label --status running", ActorCtl.Failed, "expected Completed")]
    [InlineData("purge label x", ActorCtl.Failed, "has not started")]
    [InlineData("purge unknown --all", ActorCtl.Failed, "workflow-unknown")]
    public async Task An_invalid_command_names_its_fault(string command, int code, string text) =>
        (await RunAsync("writer", command.Split(' '))).FailedWith(code, text);

    Task<CommandResult> RunAsync(string token, params string[] args) =>
        new CommandLine(cluster.Address) { Variables = { ["ACTORCLUSTER_TOKEN"] = cluster.TokenOf(token) } }
            .RunAsync(["--timeout", "120", "workflow", .. args]);

    async Task<string> DoneAsync(params string[] args) => (await RunAsync("writer", args)).Succeeded();
}
