using ActorCluster.Grains;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Grains;

public interface ITill : IGrain
{
    Task Sell();

    [GroupCommit]
    Task SellInBatch();

    /// <summary>Sends a sale to another till.</summary>
    Task Order(string till);

    /// <summary>Has another till make a sale.</summary>
    Task Forward(string till);
}

/// <summary>Counts each sale in another grain and in its own state, and reports each run of its handler.</summary>
public sealed class TillGrain(TimeProvider time, Action reportRun) : ReplicatedGrain<CounterState>, ITill
{
    public async Task Sell()
    {
        reportRun();
        await Grains.CallAsync<CounterValue>("counter", Identity, new CounterAdd { Amount = 1 });
        await Task.Delay(TimeSpan.FromMilliseconds(20), time);
        State.Value++;
    }

    public Task Forward(string till) => Grains.Till(till).Sell();

    public Task SellInBatch() => Sell();

    public Task Order(string till)
    {
        Send(to => to.Till(till).Sell());
        return Task.CompletedTask;
    }
}

/// <summary>Tests that the transfers with which a healthy cluster balances its leaders run no handler twice.</summary>
public sealed class PlannedTransferSimulationTests
{
    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 2, Faults = [], IsNetworkReliable = true };

    int _runs;

    [Fact]
    public void A_handler_that_runs_alone_calls_another_grain_once() => Check(grains => grains.Till("a").Sell());

    [Fact]
    public void A_handler_in_a_batch_calls_another_grain_once() => Check(grains => grains.Till("a").SellInBatch());

    [Fact]
    [Trait(Suite.Name, Suite.Full)]
    public void The_handler_of_a_sent_message_calls_another_grain_once() => Check(grains => grains.Till("b").Order("a"));

    [Fact]
    public void A_handler_that_other_grains_keep_busy_calls_another_grain_once()
    {
        // The two partitions divide the hashes in half, and the callers must not be deferred themselves.
        var callers = Enumerable.Range(0, 100).Select(i => $"b{i}").Where(b => (StableHash.Of(b) ^ StableHash.Of("a")) >> 63 == 1).ToList();
        var calls = 0;
        Check(grains => grains.Till(callers[calls++ % callers.Count]).Forward("a"));
    }

    [Fact]
    public void The_handler_of_a_placed_grain_calls_another_grain_once() => Check(grains => grains.Till("a").Sell(), new NotOnLeader());

    Func<TimeProvider, GrainKinds> Tills(IGrainPlacement? placement) =>
        time => new GrainKinds().Add("till", () => new TillGrain(time, () => _runs++), new GrainKindOptions { Placement = placement });

    void Check(Func<IGrainCaller, Task> sell, IGrainPlacement? placement = null) => GrainSimulation.Check(Tills(placement), async cluster =>
    {
        _runs = 0;
        await sell(cluster.Client(0));
        var sales = 1;
        var transfers = TransferRepeatedlyAsync(cluster);
        await Task.WhenAll(Enumerable.Range(0, 6).Select(async client =>
        {
            while (!transfers.IsCompleted)
            {
                await sell(cluster.Client(client));
                sales++;
            }
        }));

        await transfers;
        await cluster.HealAsync();
        Assert.Equal(sales, _runs);
        Assert.Equal(sales, cluster.State<CounterState>("till", "a").Value);
        Assert.Equal(sales, cluster.State<CounterState>("counter", "a").Value);
    }, 2, Calm);

    static async Task TransferRepeatedlyAsync(GrainCluster cluster)
    {
        for (var round = 0; round < 5; round++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(300 + cluster.Random.Next(50)), cluster.Time);
            var next = cluster.Run.Nodes.First(node => node != cluster.Run.LeaderOf("a"));
            cluster.Run.PlanTransfer("a", next);
            while (cluster.Run.LeaderOf("a") != next) await Task.Delay(TimeSpan.FromMilliseconds(10), cluster.Time);
        }
    }

    sealed class NotOnLeader : IGrainPlacement
    {
        public Member? Choose(PlacementRequest request) => request.Candidates.First(member => member.Uid != request.Leader.Uid);
    }
}
