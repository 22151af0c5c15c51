using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Membership;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cluster.Tests;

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

    /// <summary>The handler could be waiting for one of those keys.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_split_or_a_merge_does_not_keep_keys_unavailable_for_a_slow_handler(bool merges)
    {
        await StartAsync(nodes: 1);
        if (merges) await ChangeAsync(new ChangePartition(), partitions: 2);
        var keyspace = _cluster.Nodes[0].Keyspace;
        keyspace.Handovers.Patience = 2 * WaitTimeout;
        var inLowerHalf = Enumerable.Range(0, 100).Select(i => $"g{i}").First(identity => Protocol.StableHash.Of(identity) < long.MaxValue);
        var call = _client.Grains.CallAsync<Empty>("slow", inLowerHalf, new Empty());
        await _started.Task.WaitAsync(Soon);

        await (merges ? ChangeAsync(new() { MergeNext = true }, 1) : ChangeAsync(new(), 2));

        Assert.False(call.IsCompleted);
        _mayReturn.SetResult();
        await call;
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

    [Fact]
    public async Task A_stop_transfers_the_idle_partitions_and_keeps_that_of_a_slow_handler()
    {
        await StartAsync(nodes: 3, partitions: 12);
        var node = await BalancedLeaderOfAsync("a");
        var partition = node.Keyspace.Map!.Find("a").Id;
        node.Keyspace.Handovers.LongestWait = TimeSpan.FromMilliseconds(20);
        var call = _client.Grains.CallAsync<Empty>("slow", "a", new Empty());
        await _started.Task.WaitAsync(Soon);

        var prepared = node.PrepareStopAsync(Soon);
        while (!prepared.IsCompleted && node.Keyspace.Led.Count() > 1) await Task.Delay(10);
        await _client.Grains.CallAsync<CounterValue>("counter", "a", new CounterAdd { Amount = 1 });
        Assert.Equal((false, partition), (prepared.IsCompleted, Assert.Single(node.Keyspace.Led).Partition.Id));
        _mayReturn.SetResult();

        await Task.WhenAll(call, prepared).WaitAsync(Soon);
        Assert.Equal(1, _runs);
    }

    [Fact]
    public async Task A_node_that_drains_sends_reads_to_the_leader_because_its_replica_may_hear_from_none()
    {
        await StartAsync(nodes: 4);
        var leader = await LeaderAsync();
        var follower = _cluster.Nodes.First(node => node != leader && leader.Keyspace.Map!.Partitions[0].HasReplica(node.Uid));
        var (state, deadline) = (follower.Keyspace, Soon);
        while (state.Whom(partition: 0, isRead: true, attempt: 0) != state.Address) await Task.Delay(10, deadline);
        var targets = new ConcurrentQueue<string?>();
        follower.Membership.Changed += _ =>
        {
            if (state.Members.Find(follower.Uid) is { State: MemberState.Leaving }) targets.Enqueue(state.Whom(0, isRead: true, attempt: 0));
        };

        await leader.DecideLeaveAsync(follower.Name, stay: false, Soon);
        await follower.Left.WaitAsync(Soon);

        Assert.NotEmpty(targets);
        Assert.DoesNotContain(state.Address, targets);
    }

    /// <summary>Waits until all preferred leaders lead, and returns that of an identity.</summary>
    async Task<ClusterNode> BalancedLeaderOfAsync(string identity)
    {
        var deadline = Soon;
        while (CountPreferred() < _cluster.Nodes[0].Keyspace.Map!.Partitions.Count) await Task.Delay(10, deadline);
        return _cluster.Nodes.Single(node => node.Uid == node.Keyspace.Map!.Find(identity).PreferredLeader);

        int CountPreferred() => _cluster.Nodes.Sum(node => node.Keyspace.Led.Count(led => led.Partition.PreferredLeader == node.Uid));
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

    async Task StartAsync(int nodes, IGrainPlacement? placement = null, int partitions = 1)
    {
        _cluster = await new ClusterBuilder(nodes).Partitions(partitions)
            .Kinds(kinds => kinds.Add("slow", () => new SlowGrain(this), new GrainKindOptions { Placement = placement })).StartAsync();
        _client = await _cluster.ConnectAsync();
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
        await _cluster.Nodes[0].KnowsAsync(members => members.Partitions is { Partitions: var all } map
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
