using System.Net;
using System.Text.Json.Nodes;
using ActorCluster.Cli.Tests.Deploying.Version2;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.V1;
using Grpc.Net.Client;
using DelayedDeliveries = ActorCluster.Protocol.Grains.DelayedDeliveries;
using GrainsClient = ActorCluster.Protocol.V1.Grains.GrainsClient;

namespace ActorCluster.Cli.Tests.Deploying;

/// <summary>Two applications, one of them with a canary, share a cluster.</summary>
public sealed class MixedClusterTests(ShopAndDepot cluster) : IClassFixture<ShopAndDepot>
{
    IEnumerable<IGrainCaller> Callers => [cluster.Client, .. cluster.Nodes.Select(node => node.Grains)];

    [Fact]
    public async Task Every_caller_reaches_a_new_method_a_new_parameter_and_a_new_interface()
    {
        foreach (var (number, grains) in Callers.Concat(Callers).Index())
        {
            var (first, second) = (grains.Trolley($"method {number}"), grains.Trolley($"parameter {number}"));
            Assert.Equal((3, 6, 7), (await first.Add(3), await first.Twice(), await first.Add(1)));
            Assert.Equal((3, 13), (await second.Add(3), await second.Add(2, times: 5)));
            Assert.Equal((2, 2), (await grains.Shelf($"s{number}").Fill(2), await grains.ShelfAudit($"s{number}").Count()));
        }
    }

    [Fact]
    public async Task Calls_and_changes_count_for_the_version_that_ran_them_and_not_for_their_leader()
    {
        for (var i = 0; i < 12; i++) await cluster.Client.Shelf($"canary {i}").Fill(1);

        var statistics = JsonNode.Parse((await cluster.HttpAsync(0, "/dashboard/statistics?kind=shelf")).Body);

        Assert.Equal("2.0", (string?)Assert.Single(statistics!["versions"]!.AsArray())!["version"]);
        Assert.Equal(12, await cluster.Client.ListGrains("shelf").WithPrefix("canary").ChangedBy("2.0").CountAsync());
    }

    [Fact]
    public async Task Every_caller_reaches_the_stateless_workers_of_other_nodes()
    {
        foreach (var (number, grains) in Callers.Concat(Callers).Index())
            Assert.Equal((21, 22), (await grains.Pricer($"p{number}").Gross(1), await grains.Pricer($"p{number}", "freight").Gross(2)));
    }

    /// <summary>Both grains have the same leader and run on different nodes, so at least one of them reads its rows from another node.</summary>
    [Theory]
    [InlineData("shelf")]
    [InlineData("rack")]
    public async Task Collections_of_many_pages_are_read_in_both_directions(string kind)
    {
        var shelf = cluster.Client.Shelf("large", kind);
        Assert.Equal((700, 703), (await shelf.Fill(700), await shelf.Fill(3)));
        Assert.Equal(Enumerable.Range(0, 703), await shelf.Items(descending: false));
        Assert.Equal(Enumerable.Range(0, 703).Reverse(), await shelf.Items(descending: true));
    }

    [Fact]
    public async Task Http_and_grpc_calls_work_on_nodes_that_cannot_translate_them()
    {
        for (var node = 0; node < 3; node++)
        {
            Assert.Equal("6", (await PostAsync($"trolley/h{node}/Add", """{"count":2,"times":3}""", "add")).Body);
            Assert.Equal("12", (await PostAsync($"trolley/h{node}/Twice", "", "twice")).Body);
            Assert.Equal("4", (await PostAsync("rack/once/Fill", "4", "the same on every node")).Body);
            Assert.Equal("\"rack\"", (await PostAsync("rack/x/HostedAs", "", $"from {node}")).Body);
            Assert.Equal(HttpStatusCode.NotFound, (await PostAsync("rack/x/Fly", "")).Status);
            Assert.Equal(HttpStatusCode.BadRequest, (await PostAsync("rack/x/Fill", """{"cont":1}""")).Status);

            using var channel = GrpcChannel.ForAddress($"http://{cluster.Addresses[node]}");
            var call = new CallGrainRequest { Kind = "shelf", Identity = $"g{node}", Method = "Fill", Json = "5", IdempotencyKey = "fill" };
            var reply = await new GrainsClient(channel).CallAsync(call, [new("authorization", $"Bearer {cluster.TokenOf("operator")}")]);
            Assert.Equal("5", reply.Json);

            Task<(HttpStatusCode Status, string Body)> PostAsync(string path, string body, string? key = null) =>
                cluster.HttpAsync(node, $"/v1/grains/{path}", body, idempotencyKey: key);
        }
    }

    [Fact]
    public async Task Tokens_keep_their_limits_in_forwarded_calls_and_in_reports()
    {
        Assert.Equal(HttpStatusCode.Forbidden, (await cluster.HttpAsync(0, "/v1/grains/shelf/t/Fill", "1", "reader")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await cluster.HttpAsync(0, "/v1/grains/shelf/t/Fill", "1", "limited")).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.HttpAsync(0, "/v1/grains/shelfaudit/t/Fill", "1", "limited")).Status);
        Assert.Equal("0", (await cluster.HttpAsync(0, "/v1/grains/shelfaudit/t/Count", "", "limited")).Body);
        Assert.Equal(["trolley"], (await ReportAsync("limited")).Kinds.Select(kind => kind.Kind));
        Assert.DoesNotContain("only on", (await cluster.RunAsync("limited", "doctor")).Output);
    }

    [Theory]
    [InlineData("operator", true)]
    [InlineData("limited", false)]
    public async Task A_token_that_is_limited_to_kinds_sees_only_those_in_lists_metrics_and_summaries(string token, bool seesAll)
    {
        await Task.WhenAll(cluster.Client.Trolley("listed").Add(1), cluster.Client.Pricer("listed").Net(1));
        using var channel = GrpcChannel.ForAddress($"http://{cluster.Addresses[0]}");
        var kinds = await new GrainsClient(channel).ListKindsAsync(new(), [new("authorization", $"Bearer {cluster.TokenOf(token)}")]);
        var caller = new Caller(token, AccessRole.Reader, seesAll ? null : new AccessLimits { Kinds = { "trolley" } });
        var summary = caller.Filter(new Protocol.Grains.DeliverySummary
        {
            Delayed = { new DelayedDeliveries { Kind = "trolley" }, new DelayedDeliveries { Kind = "pricer" } },
        });

        string[] reports = [kinds.ToString(), summary.ToString(), await ReadAsync("/v1/grains"), await ReadAsync("/metrics")];

        Assert.All(reports, text => Assert.Equal((true, seesAll), (text.Contains("\"trolley\""), text.Contains("\"pricer\""))));

        async Task<string> ReadAsync(string path) => (await cluster.HttpAsync(0, path, token: token)).Body;
    }

    [Fact]
    public async Task A_rollback_warns_of_what_no_node_can_handle_until_the_version_is_deployed_again()
    {
        const string Reminder = "no available node has method ITrolley.Twice of kind 'trolley': 1 reminder";
        const string Grains = "no available node has kind 'shelf'";
        await cluster.Client.Trolley("reminded").TwiceTomorrow();
        await cluster.Client.Shelf("kept").Fill(9);

        await cluster.DeployShopAsync(1, "1.0");
        Assert.Equal(ActorCtl.NotWell, await ShowsAsync("status", Reminder, Grains, "shop: 1.0 on 2 nodes"));
        await UntilAsync(() => cluster.HttpAsync(2, "/health"), health => health.Body.Contains("Degraded") && health.Body.Contains("ITrolley.Twice"));
        await UntilAsync(() => ReportAsync("limited"), report => report.Unserved.Select(work => work.Text).SequenceEqual([Reminder]));

        await cluster.DeployShopAsync(1, "2.0");
        Assert.Equal(9, await cluster.Client.ShelfAudit("kept").Count());
        await ShowsAsync("status", "shop: rolling out 2.0: 1 of 2 nodes (2.0 on n2; 1.0 on n1)", "depot: 1.0 on 1 node");
        await ShowsAsync("doctor", "only on n2: shelf, IPricer.Gross, ITrolley.Twice", "only on n3: freight, rack");
        await UntilAsync(() => cluster.HttpAsync(2, "/health"), health => !health.Body.Contains("no available node"));
    }

    async Task<int> ShowsAsync(string command, params string[] texts) =>
        (await UntilAsync(() => cluster.RunAsync("reader", command), result => texts.All(result.Output.Contains))).Code;

    async Task<DeploymentReport> ReportAsync(string token) =>
        DeploymentReport.Parser.ParseJson((await cluster.HttpAsync(0, "/v1/deployment", token: token)).Body);
}
