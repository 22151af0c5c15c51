using ActorCluster.Grains.Actors;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests.InMemory;

public sealed class PlacedInMemoryTests
{
    sealed class SumGrain : InMemoryGrain
    {
        long _sum;

        public SumGrain(Action<long> report) => On<CounterAdd>(add => report(_sum += add.Amount));
    }

    sealed class AwayFromLeader : IGrainPlacement
    {
        public Member? Choose(PlacementRequest request) => request.Candidates.First(member => member.Name != request.Leader.Name);
    }

    sealed class OnlyPositive : IIncomingGrainFilter
    {
        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) =>
            call.Message is CounterAdd { Amount: < 0 } ? throw new GrainRefusedException("The amount is negative.") : next();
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
