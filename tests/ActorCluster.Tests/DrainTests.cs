using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol.Admin;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Tests;

/// <summary>Guarantee G7: a planned change lets a handler that awaits finish, so that it runs once.</summary>
public sealed class DrainTests : IAsyncLifetime
{
    readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _mayReturn = new(TaskCreationOptions.RunContinuationsAsynchronously);
    InProcessCluster _cluster = null!;
    ActorClusterClient _client = null!;
    int _runs;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_split_or_a_merge_waits(bool merges)
    {
        await StartAsync(nodes: 1);
        if (merges) await ChangeAsync(new ChangePartition(), partitions: 2);

        await AssertDrainsAsync(_cluster.Nodes[0], () => merges ? ChangeAsync(new() { MergeNext = true }, 1) : ChangeAsync(new(), 2));
    }

    [Fact]
    public async Task A_move_of_the_leaders_replica_waits()
    {
        await StartAsync(nodes: 4);
        var leader = await LeaderAsync();
        var idle = _cluster.Nodes.Single(node => !leader.Keyspace.Map!.Partitions[0].HasReplica(node.Uid));

        await AssertDrainsAsync(leader, () => ChangeAsync(new ChangePartition { MoveTo = idle.Name, MoveFrom = leader.Name }, partitions: 1));
    }

    [Fact]
    public async Task A_stop_waits_for_a_placed_grain_that_has_started_after_the_preparation()
    {
        var placement = new OnNode();
        await StartAsync(nodes: 3, placement);
        var leader = await LeaderAsync();
        var host = _cluster.Nodes.First(node => node != leader);
        placement.Name = host.Name;
        await host.PrepareStopAsync(Soon);

        await AssertDrainsAsync(host, host.StopAsync);
    }

    async Task AssertDrainsAsync(ClusterNode node, Func<Task> change)
    {
        var gate = node.Keyspace.Handovers;
        gate.LongestWait = WaitTimeout;
        var call = _client.Grains.CallAsync<Empty>("slow", "a", new Empty());
        await _started.Task.WaitAsync(Soon);
        var partition = node.Keyspace.Map!.Find("a").Id;

        var changed = change();
        while (!changed.IsCompleted && !gate.Defers(partition, [], TimeProvider.System)) await Task.Delay(10);
        Assert.False(changed.IsCompleted);
        _mayReturn.SetResult();

        await Task.WhenAll(call, changed).WaitAsync(Soon);
        Assert.Equal(1, _runs);
    }

    async Task StartAsync(int nodes, IGrainPlacement? placement = null)
    {
        _cluster = await InProcessCluster.StartAsync(
            nodes,
            kinds => kinds.Add("slow", () => new SlowGrain(this), new GrainKindOptions { Placement = placement }),
            options => options.Partitions = 1);
        _client = await ActorClusterClient.ConnectAsync([.. _cluster.Addresses], new() { RequestTimeout = WaitTimeout });
    }

    /// <summary>Waits until the preferred leader leads, so that no transfer is due.</summary>
    async Task<ClusterNode> LeaderAsync()
    {
        var deadline = Soon;
        while (true)
        {
            if (_cluster.Nodes.Find(node => node.Keyspace.Led.Any(led => led.Partition.PreferredLeader == node.Uid)) is { } leader) return leader;
            await Task.Delay(10, deadline);
        }
    }

    async Task ChangeAsync(ChangePartition change, int partitions)
    {
        var version = (await _client.Admin.ChangePartitionAsync(change)).MapVersion;
        await InProcessCluster.KnowsAsync(_cluster.Nodes[0], members => members.Partitions is { Partitions: var all } map
            && map.Version >= version && all.Count == partitions && all.All(partition => partition is { CarriedBy: 0, Holders.Count: 0 }));
    }

    sealed class OnNode : IGrainPlacement
    {
        public string Name { get; set; } = "";

        public Membership.Member? Choose(PlacementRequest request) => request.Candidates.FirstOrDefault(member => member.Name == Name);
    }

    sealed class SlowGrain : ReplicatedGrain<Int32Value>
    {
        public SlowGrain(DrainTests test) => On<Empty>(async _ =>
        {
            Interlocked.Increment(ref test._runs);
            test._started.TrySetResult();
            await test._mayReturn.Task;
            State.Value++;
        });
    }
}
