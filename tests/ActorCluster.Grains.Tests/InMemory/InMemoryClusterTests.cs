using ActorCluster.Grains.Actors;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests.InMemory;

public sealed class InMemoryClusterTests
{
    class SumGrain : InMemoryGrain
    {
        long _sum;

        public SumGrain(Action<long> report) => On<CounterAdd>(add => report(_sum += add.Amount));
    }

    [SkipQuorumCheck]
    sealed class UncheckedSumGrain(Action<long> report) : SumGrain(report);

    sealed class AwayFromLeader : IGrainPlacement
    {
        public Member? Choose(PlacementRequest request) => request.Candidates.First(member => member.Name != request.Leader.Name);
    }

    sealed class OnlyPositive : IIncomingGrainFilter
    {
        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) =>
            call.Message is CounterAdd { Amount: < 0 } ? throw new GrainRefusedException("The amount is negative.") : next();
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task G3_An_unconfirmed_leader_runs_a_call_only_without_the_quorum_check(bool skipsQuorumCheck, long expected)
    {
        var sum = 0L;
        UnconfirmedLeaderGroup? group = null;
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1,
            partitions: 1,
            kinds: () => new GrainKinds().Add("sum", () => skipsQuorumCheck ? new UncheckedSumGrain(Report) : new SumGrain(Report)),
            wrap: inner => group = new UnconfirmedLeaderGroup(inner));
        await AddAsync(TestCluster.Soon());

        group!.IsInDoubt = true;
        using var patience = new CancellationTokenSource(skipsQuorumCheck ? TestCluster.Patience : TimeSpan.FromMilliseconds(300));
        var error = await Record.ExceptionAsync(() => AddAsync(patience.Token));

        Assert.Equal((skipsQuorumCheck, expected), (error is null, sum));

        void Report(long value) => sum = value;

        Task AddAsync(CancellationToken ct) => cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>("sum", "x", new CounterAdd { Amount = 1 }, ct);
    }

    [Fact]
    public async Task An_in_memory_grain_follows_its_placement_and_passes_the_filters()
    {
        var sum = 0L;
        await using var cluster = await TestCluster.StartAsync(partitions: 1, kinds: () => new GrainKinds()
            .Add("sum", () => new SumGrain(value => sum = value), new GrainKindOptions { Placement = new AwayFromLeader() })
            .AddFilter(new OnlyPositive()));

        await AddAsync(2);
        var rejected = await Assert.ThrowsAsync<GrainCallException>(() => AddAsync(-1));

        Assert.Equal((2, ErrorCode.Refused), (sum, rejected.Failure.Code));
        Assert.Contains(cluster.Nodes.SelectMany(node => node.Events), e => e.Reason.StartsWith("requested, on node-", StringComparison.Ordinal));

        Task AddAsync(long amount) =>
            cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>("sum", "x", new CounterAdd { Amount = amount }, TestCluster.Soon());
    }
}
