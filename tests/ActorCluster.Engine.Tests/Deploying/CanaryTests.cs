using System.Globalization;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Simulation.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Deploying;

/// <summary>Calls reach the nodes that have their code. Version 2 adds the kind "safe" and a method of the kind "till".</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class CanaryTests
{
    static readonly int Seeds = Sweep.Seeds(usual: 3, large: 200);
    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 1, Faults = [], IsNetworkReliable = true };
    static readonly IMessage Common = new Int64Value { Value = 1 }, Removed = new Int32Value { Value = 1 }, Added = new UInt32Value { Value = 1 };

    readonly List<string> _activations = [];
    readonly List<string> _rejections = [];
    GrainCluster _cluster = null!;
    int _leader;
    bool _hasReentrantKind;

    int Canary => (_leader + 1) % 3;

    int Third => (_leader + 2) % 3;

    [Fact]
    public void A_busy_grain_moves_to_the_canary_once_and_stays_there() => WithCanary(async () =>
    {
        var oldCalls = Task.WhenAll(Enumerable.Range(0, 6).Select(_ => RepeatAsync(30, () => CallAsync("till", "a", Common))));
        Assert.Equal(NameOf(_leader), await CallAsync("till", "a", Common));
        await RepeatAsync(20, async () => Assert.Equal(NameOf(Canary), await CallAsync("till", "a", Added)));
        await oldCalls;
        Assert.Equal([$"a on {NameOf(_leader)}", $"a on {NameOf(Canary)}"], _activations);
        Assert.Equal(201, TotalOf("till", "a"));
        Assert.True(await IsConsistentAsync("till", "a"));
    });

    [Fact]
    public void A_grain_begins_on_the_canary_and_returns_to_its_leader_after_the_rollout() => WithCanary(async () =>
    {
        await CallAsync("till", "a", Added);
        await CallAsync("safe", "b", Common);
        Assert.Equal([$"a on {NameOf(Canary)}", $"b on {NameOf(Canary)}"], _activations);
        await DeployAsync(Third, 2);
        for (var i = 0; i < 8; i++) await CallAsync("safe", $"s{i}", Common);
        await DeployAsync(_leader, 2);
        var leader = await CallAsync("till", "never moved", Common);
        for (var i = 0; i < 8; i++) Assert.Equal(leader, await CallAsync("safe", $"s{i}", Common));
        Assert.Equal(leader, await CallAsync("till", "a", Added));
    });

    [Fact]
    public void A_move_waits_for_the_running_turn() => WithCanary(async () =>
    {
        var slow = _cluster.Client().CallAsync<Empty>("till", "a", TimeSpan.FromMilliseconds(700).ToDuration());
        await WaitAsync(300);
        await Task.WhenAll(slow, CallAsync("till", "a", Added));
        Assert.Equal(1, TotalOf("till", "witness"));
    });

    [Fact]
    public void The_leader_holds_a_call_until_its_grain_has_moved() => WithCanary(async () =>
    {
        var slow = _cluster.Client().CallAsync<Empty>("till", "a", TimeSpan.FromMilliseconds(700).ToDuration());
        await WaitAsync(300);
        _rejections.Clear();
        await Task.WhenAll(slow, CallAsync("till", "a", Added));
        Assert.Empty(_rejections);
    });

    [Fact]
    public void A_move_waits_for_a_suspended_reentrant_call()
    {
        _hasReentrantKind = true;
        WithCanary(async () =>
        {
            var slow = _cluster.Client().CallAsync<Empty>("reentrant", "a", TimeSpan.FromMilliseconds(700).ToDuration());
            await WaitAsync(300);
            await Task.WhenAll(slow, CallAsync("reentrant", "a", Added));
            Assert.Equal(1, TotalOf("reentrant", "witness"));
        });
    }

    [Fact]
    public void Calls_that_need_different_versions_all_succeed_and_share_their_moves() => WithCanary(async () =>
    {
        await Task.WhenAll(RepeatAsync(50, () => CallAsync("till", "a", Added)), RepeatAsync(50, () => CallAsync("till", "a", Removed)));
        Assert.Equal(100, TotalOf("till", "a"));
        Assert.InRange(_activations.Count, 2, 10);
    });

    [Fact]
    public void Sends_and_reminders_reach_the_canary() => WithCanary(async () =>
    {
        await _cluster.Client().CallAsync<Empty>("till", "a", new StringValue { Value = "safe" });
        await _cluster.Client().CallAsync<Empty>("till", "b", new StringValue { Value = "till" });
        await WaitAsync(3_000);
        Assert.Equal((1, 1, 1), (TotalOf("safe", "receiver of a"), TotalOf("till", "receiver of b"), TotalOf("till", "a")));
    });

    [Fact]
    public void After_a_rollback_old_methods_work_and_new_ones_are_rejected() => WithCanary(async () =>
    {
        await CallAsync("till", "a", Added);
        await CallAsync("safe", "a", Added);
        await DeployAsync(Canary, 1);
        Assert.Equal(NameOf(_leader), await CallAsync("till", "a", Common));
        Assert.Equal(ErrorCode.InvalidArgument, (await Assert.ThrowsAnyAsync<GrainCallException>(() => CallAsync("till", "a", Added))).Error);
        Assert.Equal(ErrorCode.UnknownKind, (await Assert.ThrowsAnyAsync<GrainCallException>(() => CallAsync("safe", "a", Added))).Error);
        Assert.Equal(2, TotalOf("till", "a"));
    });

    [Fact]
    public void A_grain_whose_state_the_canary_has_migrated_is_activated_there_again() => WithCanary(
        async () =>
        {
            await CallAsync("till", "a", Added);
            await WaitAsync(20_000);
            _activations.Clear();
            await CallAsync("till", "a", Common);
            // No version has both the method and the state version.
            Assert.True((await Assert.ThrowsAnyAsync<GrainCallException>(() => CallAsync("till", "a", Removed))).Failure.AwaitsDeployment);
            Assert.Equal([$"a on {NameOf(Canary)}"], _activations.Distinct());
        },
        kinds => kinds.Configure("till", new() { StateVersion = 1, Migrate = (_, state) => state }));

    [Fact]
    public void A_new_singleton_starts_without_a_call_and_stays_active() => WithCanary(
        async () =>
        {
            await WaitAsync(20_000);
            Assert.Equal([$"singleton on {NameOf(Canary)}"], _activations);
        },
        kinds => kinds.Configure("safe", new() { IsSingleton = true }));

    [Fact]
    public void The_placement_strategy_of_a_new_kind_chooses_among_the_nodes_that_have_it() => WithCanary(async () =>
    {
        foreach (var node in new[] { Canary, Third }) await DeployAsync(node, 2, kinds => kinds.Configure("safe", new() { Placement = new Last() }));
        for (var i = 0; i < 8; i++) Assert.Equal(NameOf(Math.Max(Canary, Third)), await CallAsync("safe", $"s{i}", new Int64Value()));
    });

    [Fact]
    public void A_read_on_the_canary_keeps_its_version_of_a_collection_while_other_turns_commit() => WithCanary(async () =>
    {
        var writes = RepeatAsync(200, () => CallAsync("safe", "a", Common));
        while (!writes.IsCompleted) Assert.True(await IsConsistentAsync("safe", "a"));
        await writes;
        Assert.Single(_activations);
    });

    [Fact]
    public void Through_faults_splits_and_a_rollout_every_call_takes_effect_at_most_once() => GrainSimulation.Check(
        time => Version(1, 0, time),
        async cluster =>
        {
            _cluster = cluster;
            var counts = new Dictionary<(string Kind, string Identity), (int Done, int Unknown)>();
            for (var i = 0; i < 6; i++) counts[(i % 2 == 0 ? "till" : "safe", $"g{i}")] = default;
            for (var node = 0; node < cluster.NodeCount; node++)
            {
                await DeployAsync(node, 2);
                await Task.WhenAll(counts.Keys.ToArray().SelectMany(_ => new[] { Common, Added }, (g, m) => RepeatAsync(8, () => CountAsync(g, m))));
            }

            await cluster.HealAsync();
            foreach (var ((kind, identity), (done, unknown)) in counts)
            {
                Assert.True(await IsConsistentAsync(kind, identity));
                Assert.InRange(TotalOf(kind, identity), Math.Max(done, 1), done + unknown);
            }

            async Task CountAsync((string Kind, string Identity) grain, IMessage message)
            {
                var failure = (await cluster.Client().ExecuteAsync(grain.Kind, grain.Identity, message, default)).Failure;
                Assert.NotEqual(ErrorCode.GrainFailed, failure?.Code);
                var (done, unknown) = counts[grain];
                counts[grain] = (done + (failure is null ? 1 : 0), unknown + (failure?.Outcome == OutcomeKind.Unknown ? 1 : 0));
                await WaitAsync(60);
            }
        },
        Seeds,
        new GrainSimulationOptions { Nodes = 3, Partitions = 2, Splits = 2, Merges = 1, RecordsCrashes = true });

    static string NameOf(int node) => node.ToString(CultureInfo.InvariantCulture);

    static async Task RepeatAsync(int times, Func<Task> action)
    {
        for (var i = 0; i < times; i++) await action();
    }

    /// <summary>Runs a scenario in which one node that does not lead the partition has version 2.</summary>
    void WithCanary(Func<Task> scenario, Action<GrainKinds>? configure = null) => GrainSimulation.Run(
        1,
        time => Version(1, 0, time),
        async cluster =>
        {
            _cluster = cluster;
            for (var node = 0; node < cluster.NodeCount; node++) await DeployAsync(node, 1);
            _leader = int.Parse(await CallAsync("till", "first", Common), CultureInfo.InvariantCulture);
            _activations.Clear();
            await DeployAsync(Canary, 2, configure);
            await scenario();
        },
        Calm with { Grains = new GrainOptions { Idle = TimeSpan.FromSeconds(10) }, Tamper = NoteRejection });

    void NoteRejection(LinkMessage request, LinkMessage response)
    {
        if (request.GrainRequest?.Call.MessageType == Added.Descriptor.FullName && response.GrainReply?.Failure is { } failure)
            _rejections.Add(failure.Message);
    }

    GrainKinds Version(int version, int node, TimeProvider time)
    {
        var kinds = new GrainKinds().Add("till", () => new Till(version, NameOf(node), time, _activations));
        if (_hasReentrantKind) kinds.Add("reentrant", () => new ReentrantTill(version, NameOf(node), time, _activations));
        return version == 1 ? kinds : kinds.Add("safe", () => new Till(version, NameOf(node), time, _activations));
    }

    Task DeployAsync(int node, int version, Action<GrainKinds>? configure = null) => _cluster.DeployAsync(node, (time, _) =>
    {
        var kinds = Version(version, node, time);
        configure?.Invoke(kinds);
        return kinds;
    });

    /// <summary>Returns the name of the node that executed the call.</summary>
    async Task<string> CallAsync(string kind, string identity, IMessage message) =>
        (await _cluster.Client().CallAsync<StringValue>(kind, identity, message)).Value;

    async Task<bool> IsConsistentAsync(string kind, string identity) =>
        (await _cluster.Client().CallAsync<BoolValue>(kind, identity, new Empty())).Value;

    long TotalOf(string kind, string identity) => _cluster.State<Int64Value>(kind, identity).Value;

    Task WaitAsync(int milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), _cluster.Time);

    sealed class Last : IGrainPlacement
    {
        public Member? Choose(PlacementRequest request) => request.Candidates.MaxBy(member => member.Name, StringComparer.Ordinal);
    }
}
