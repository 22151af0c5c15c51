using ActorCluster.Calls;
using ActorCluster.Grains;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>A restarted node, whose clock is behind, grants a lock or a lease and is lost before its followers learn of the commit.</summary>
public sealed class LockSimulationTests
{
    const string Name = "lock";

    static readonly int Seeds = Sweep.Seeds(usual: 6, large: 200);

    static readonly TimeSpan Ttl = TimeSpan.FromSeconds(2);

    /// <summary>Clocks count whole milliseconds, and each new leader may round once more.</summary>
    static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(10);

    static readonly GrainSimulationOptions Options = new() { Nodes = 3, Partitions = 1, Faults = [] };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_grant_lasts_its_time_to_live_through_a_failover(bool isLease) =>
        GrainSimulation.Check(new GrainKinds(), cluster => FailOverAsync(cluster, isLease), Seeds, Options);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_leader_that_stamps_its_clock_before_it_is_ready_is_found(bool isLease)
    {
        var found = Assert.Throws<GrainSimulationException>(() =>
            GrainSimulation.Check(new GrainKinds(), cluster => FailOverAsync(cluster, isLease), Seeds, Options with { ReadyWhenElected = true }));
        Assert.Contains("expired after only", found.Message, StringComparison.Ordinal);
    }

    static async Task FailOverAsync(GrainCluster cluster, bool isLease)
    {
        var (run, kv) = (cluster.Run, cluster.Keys());
        await cluster.HealAsync();
        await kv.WriteAsync(new("starts the clock", default) { Ttl = TimeSpan.FromHours(1) });
        for (var client = 1; client < run.ClientCount; client++) await cluster.Keys(client).WriteAsync(new("opens a session", default));
        await kv.WriteAsync(new("last entry", default));
        await DelayAsync(cluster, 2 * (int)Ttl.TotalMilliseconds);

        var restarted = run.Nodes.First(node => node != run.LeaderOf(Name));
        restarted.Stop(powerLoss: false);
        restarted.Start();
        while (run.LeaderOf(Name) != restarted)
        {
            await DelayAsync(cluster, 50);
            run.TransferLeadership(Name, restarted);
            await DelayAsync(cluster, 50);
        }

        var since = cluster.Time.GetTimestamp();
        var lease = isLease ? (await kv.Leases.GrantAsync(Ttl)).Id : null;
        if (!isLease) Assert.True(await TryLockAsync(kv));
        restarted.Stop(powerLoss: false);

        await Task.WhenAll(Enumerable.Range(1, run.ClientCount - 1).Select(async client =>
        {
            var other = cluster.Keys(client);
            while (lease is null ? !await TryLockAsync(other) : await other.Leases.GetAsync(lease) is not null)
            {
                if (cluster.Time.GetElapsedTime(since) > Ttl) return;
                await DelayAsync(cluster, 100 + cluster.Random.Next(100));
            }

            var lasted = cluster.Time.GetElapsedTime(since);
            Assert.True(lasted >= Ttl - Rounding, $"a grant for {Ttl} expired after only {lasted}");
        }));
        restarted.Start();
    }

    static async Task<bool> TryLockAsync(KeyOperations kv)
    {
        try
        {
            await kv.WriteAsync(new(Name, default) { Ttl = Ttl, If = KeyCondition.Absent });
            return true;
        }
        catch (KeyCallException e) when (e.Failure.Code == Protocol.ErrorCode.PreconditionFailed)
        {
            return false;
        }
    }

    static Task DelayAsync(GrainCluster cluster, int ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), cluster.Time);
}
