using System.Diagnostics.Metrics;
using System.Net;
using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Web;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Cli.Tests;

/// <summary>A cluster of three that has lost a node is not healthy until the node is replaced, or an operator gives it up.</summary>
public sealed class LostReplicaTests : IAsyncLifetime
{
    const string Loss = "lost a replica on n3";

    readonly HttpClient _client = new();
    InProcessCluster _cluster = null!;
    HttpApi _api = null!;
    HttpServer _server = null!;

    CommandLine Ctl => new(_cluster.Addresses[0]);

    public async Task InitializeAsync()
    {
        _cluster = await new ClusterBuilder(3).Partitions(2).Options(options =>
        {
            options.PlacementInterval = TimeSpan.FromMilliseconds(100);
            options.Membership = options.Membership with { Policy = new(GraceMs: 1000, StableMs: 100) };
        }).StartAsync();
        var (node, time, logs) = (new NodeOperations(_cluster.Nodes[0]), TimeProvider.System, NullLoggerFactory.Instance);
        _api = new HttpApi(new HttpApiSettings("n1", WaitTimeout, Metrics: false), node, node, time, logs);
        _server = new HttpServer(_api, new HostPort("127.0.0.1", 0), tls: null, MemoryBudget.OfProcess(), time, logs);
        await _server.StartAsync(Soon);
        await IsWholeAsync();
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
        _api.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_loss_shows_everywhere_until_another_node_has_the_replicas()
    {
        await LoseAsync();

        var (status, reasons) = await SendAsync("/health/cluster");
        Assert.Equal((HttpStatusCode.ServiceUnavailable, true), (status, reasons.Contains(Loss, StringComparison.Ordinal)));
        await UntilAsync(() => _cluster.Nodes[0].Warnings.Any(warning => warning.Contains(Loss, StringComparison.Ordinal)));
        foreach (var path in new[] { "/health", "/health/ready" })
        {
            var health = await GetAsync(path, HttpStatusCode.OK);
            Assert.Equal((true, 1), (health.Contains("Degraded", StringComparison.Ordinal), health.Split(Loss).Length - 1));
        }

        foreach (var command in new[] { "status", "doctor" })
        {
            var result = await Ctl.RunAsync(command);
            Assert.Equal((ActorCtl.NotWell, 1), (result.Code, result.Output.Split(Loss).Length - 1));
            Assert.Contains("actorctl remove n3", result.Output, StringComparison.Ordinal);
        }

        Assert.Equal(2, MeasureUnderReplicated());

        await _cluster.StartNodeAsync(3);
        await IsWholeAsync();
        Assert.Equal(0, MeasureUnderReplicated());
        Assert.All(_cluster.Nodes[0].Partitions().Partitions_, partition => Assert.Equal(["n1", "n2", "n4"], partition.ReplicaNames.Order()));
    }

    /// <summary>The new half of a split drops the lost member from its replicas.</summary>
    [Fact]
    public async Task The_loss_outlasts_a_split_and_ends_when_an_operator_removes_the_node()
    {
        await LoseAsync();
        await UntilAsync(async () => (await Ctl.RunAsync("partitions", "split", "0")).Code == ActorCtl.Done);
        await UntilAsync(() => _cluster.Nodes[0].Partitions().Partitions_ is { Count: > 2 } all && all.All(p => p.UnderWay.Length == 0));
        Assert.Matches($@"(\d) of \1 partitions have {Loss}", (await SendAsync("/health/cluster")).Body);

        await UntilAsync(async () => (await Ctl.RunAsync("remove", "n3", "--reason", "two nodes suffice")).Code == ActorCtl.Done);

        await IsWholeAsync();
    }

    [Fact]
    public async Task A_completed_drain_is_no_loss()
    {
        await UntilAsync(async () => (await Ctl.RunAsync("drain", "n3")).Code == ActorCtl.Done);
        await _cluster.Nodes[0].SeesAsync("n3", MemberState.Removed);

        await IsWholeAsync();
    }

    long? MeasureUnderReplicated()
    {
        long? measured = null;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            var isOfNode = instrument.Meter.Tags?.Contains(new("node_id", _cluster.Nodes[0].Uid.ToString())) == true;
            if (isOfNode && instrument.Name == "actorcluster.membership.under_replicated") listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => measured = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return measured;
    }

    async Task LoseAsync()
    {
        await _cluster.Nodes[2].DisposeAsync();
        await _cluster.Nodes[0].SeesAsync("n3", MemberState.Removed);
        await UntilAsync(() => _cluster.Nodes[0].Partitions().Partitions_.All(partition => partition.LeaderName is "n1" or "n2"));
    }

    async Task IsWholeAsync()
    {
        await UntilAsync(() => SendAsync("/health/cluster"), response => response.Status == HttpStatusCode.OK);
        await UntilAsync(() => Ctl.RunAsync("status"), status => !status.Output.Contains("lost a replica", StringComparison.Ordinal));
    }

    /// <summary>Waits for a status, because a busy machine can cause an election at any time.</summary>
    async Task<string> GetAsync(string path, HttpStatusCode expected) =>
        (await UntilAsync(() => SendAsync(path), response => response.Status == expected)).Body;

    async Task<(HttpStatusCode Status, string Body)> SendAsync(string path)
    {
        using var response = await _client.GetAsync(new Uri(_server.Addresses[0], path), Soon);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(Soon));
    }
}
