using ActorCluster.Grains;
using ActorCluster.Membership;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>Background work may take minutes, but it does not wait that long after a fault.</summary>
public sealed class BackgroundRecoveryTests : RuleTest
{
    const int Grains = 8;

    [Theory]
    [InlineData(0)]
    [InlineData(12_000)]
    public void A_placed_transaction_commits_once_after_its_reply_was_lost(int handlerMs)
    {
        var lost = new HashSet<string>();
        ProbeOptions = new() { Placement = new OffLeader() };
        Options = Options with { Nodes = 3, LosesResponse = sent => sent.PlacedGrain is { Call.Tick: not null } placed && lost.Add(placed.Id) };
        Run(async () =>
        {
            var pay = Script(async me =>
            {
                await me.Delay(handlerMs);
                me.State.Cents++;
            });
            await InParallel(Grains, i => Probe($"g{i}").Plain(Script(me => me.Remind(0, self => self.Transactional(pay)))));
            await Delay(30_000);
            Assert.NotEmpty(lost);
            await InParallel(Grains, async i => Assert.Equal(1, await Probe($"g{i}").Balance()));
        });
    }

    [Fact]
    public void A_placed_transaction_succeeds_before_its_callers_deadline_after_its_reply_was_lost()
    {
        var lost = new HashSet<string>();
        ProbeOptions = new() { Placement = new OffLeader() };
        Options = Options with { Nodes = 3, LosesResponse = sent => sent.PlacedGrain is { Call.Transaction: not null } call && lost.Add(call.Id) };
        Run(async () =>
        {
            await Probe("a").Transactional(Script(me => me.State.Cents++));
            Assert.NotEmpty(lost);
            Assert.Equal(1, await Probe("a").Balance());
        });
    }

    [Fact]
    public void A_simulated_caller_stops_waiting_for_a_partition_that_was_merged()
    {
        Options = Options with { Nodes = 3, Partitions = 1, Splits = 1, Merges = 1 };
        Run(async () =>
        {
            await Delay(30_000);
            Assert.True(Cluster.Tables().HasEnded(1));
        });
    }

    sealed class OffLeader : IGrainPlacement
    {
        public Member? Choose(PlacementRequest request) => request.Candidates.First(member => member.Uid != request.Leader.Uid);
    }
}
