using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>The base of tests in which the node of the grain "a" is killed in the middle of a handler.</summary>
public abstract class FailoverTest : RuleTest
{
    protected FailoverTest() => Options = Options with { Nodes = 3, Partitions = 4 };

    /// <summary>Gets how often a handler has reached <see cref="CrashOnce"/>.</summary>
    protected int Runs { get; private set; }

    /// <summary>Gets the faults that the running nodes have logged.</summary>
    protected string Faults => string.Join('\n', Cluster.Run.Nodes.SelectMany(node => Cluster.Run.Running(node)?.Faults ?? []));

    /// <summary>Kills the leader of a grain in the first run.</summary>
    protected Task CrashOnce(string identity = "a") => ++Runs == 1 ? Cluster.FailLeaderAsync(identity) : Task.CompletedTask;

    /// <summary>Adds to the built-in counter "c", and returns its new value.</summary>
    protected static async Task<long> Count(ProbeGrain caller, long amount = 1) =>
        (await ((GrainClient)caller.Grains).CallAsync<CounterValue>("counter", "c", new CounterAdd { Amount = amount })).Value;

    protected static async Task AssertUnknownAsync(string reason, Task call)
    {
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => call);
        Assert.Equal(OutcomeKind.Unknown, failure.Outcome);
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Returns a grain's committed amount after the messages and reminders have been handled.</summary>
    protected async Task<int> SettledAsync(string identity)
    {
        await Delay(8_000);
        await Cluster.HealAsync();
        return await Probe(identity).Balance();
    }

    /// <summary>Lets time pass for the stored replies of a cluster with one partition, which only its entries do.</summary>
    protected async Task KeepCommittingAsync(int minutes)
    {
        for (var i = 0; i < 4 * minutes; i++) await Task.WhenAll(Probe("clock").Add(1), Delay(15_000));
    }

    /// <summary>Returns an identity that the leader of "a" does not host.</summary>
    protected async Task<string> ElsewhereAsync()
    {
        var other = Enumerable.Range(0, 100).Select(i => $"b{i}").First(b => Cluster.Run.GroupOfGrain(b) != Cluster.Run.GroupOfGrain("a"));
        await Task.WhenAll(Probe("a").Balance(), Probe(other).Balance());
        Cluster.Run.TransferLeadership(other, Cluster.Run.Nodes.First(node => node != Cluster.Run.LeaderOf("a")));
        await Delay(1_000);
        Assert.NotEqual(Cluster.Run.LeaderOf("a"), Cluster.Run.LeaderOf(other));
        return other;
    }
}
