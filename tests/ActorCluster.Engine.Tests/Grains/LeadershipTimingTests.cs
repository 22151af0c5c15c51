using ActorCluster.Grains;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Asserts the exact terms and time limits that tests on real clocks cannot assert, because their machine may stall.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class LeadershipTimingTests
{
    const int Seeds = 5;
    const int Partitions = 4;

    static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);
    static readonly TimeSpan ElectionTimeout = 10 * Tick;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_idle_cluster_holds_no_election(bool sleeps) => Check(sleeps, async cluster =>
    {
        var before = Leadership(cluster);

        await Task.Delay(30 * ElectionTimeout, cluster.Time);

        Assert.Equal(before, Leadership(cluster));
        Assert.All(cluster.Run.Nodes.SelectMany(node => node.Replicas), replica => Assert.Equal(sleeps, replica.Core.IsAsleep));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_killed_leader_rejoins_as_a_follower_without_an_election(bool sleeps) => Check(sleeps, async cluster =>
    {
        var killed = cluster.Run.LeaderOf("a")!;
        await cluster.Client().Chime("a").Ring();
        killed.Stop(powerLoss: false);
        await cluster.Client().Chime("a").Ring();
        await Task.Delay(10 * ElectionTimeout, cluster.Time);
        var before = Leadership(cluster);

        killed.Start();
        await Task.Delay(10 * ElectionTimeout, cluster.Time);

        Assert.Equal(before, Leadership(cluster));
        Assert.Equal(Partitions, killed.Replicas.Count(replica => replica.Core.Role == RaftRole.Follower));
    });

    [Fact]
    public void A_reminder_due_during_a_failover_fires_once_as_soon_as_a_leader_is_ready() => Check(sleeps: true, async cluster =>
    {
        await cluster.Client().Chime("a").RingAfter(2 * Tick);
        var killed = cluster.Run.LeaderOf("a")!;
        killed.Stop(powerLoss: false);
        await WithinAsync(cluster, 10 * ElectionTimeout, () => cluster.Run.LeaderOf("a") is not null);
        var ready = cluster.Time.GetUtcNow();

        killed.Start();
        await Task.Delay(10 * ElectionTimeout, cluster.Time);

        var rang = Assert.Single(cluster.State<ChimeState>("chime", "a").Rings);
        Assert.InRange(rang, ready - Tick, ready + (2 * Tick));
    });

    /// <summary>A group that only serves reads is asleep, so it must not take another election timeout to notice the loss.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_followers_of_a_silent_leader_campaign_within_two_election_timeouts(bool sleeps) => Check(sleeps, async cluster =>
    {
        await Task.Delay(10 * ElectionTimeout, cluster.Time);
        var silent = cluster.Run.LeaderOf("a")!;
        var followers = cluster.Run.Nodes.SelectMany(node => node.Replicas).Where(replica => replica.Core.Leader == silent.Uid).ToList();
        followers.RemoveAll(replica => replica.Core.Role == RaftRole.Leader);

        silent.Pause();

        await WithinAsync(cluster, (2 * ElectionTimeout) + (2 * Tick), () => followers.TrueForAll(replica => replica.Core.Leader != silent.Uid));
    });

    /// <summary>A node resigns in the same way whether it is stopped or drained.</summary>
    [Fact]
    public void No_call_waits_for_an_election_timeout_while_the_nodes_resign_and_restart() => Check(sleeps: true, async cluster =>
    {
        var restarts = RestartEachNodeAsync(cluster);
        await Task.WhenAll(Enumerable.Range(0, cluster.Run.ClientCount).Select(async client =>
        {
            for (var rings = 1; !restarts.IsCompleted; rings++)
            {
                var began = cluster.Time.GetTimestamp();
                Assert.Equal(rings, await cluster.Client(client).Chime($"c{client}").Ring());
                Assert.InRange(cluster.Time.GetElapsedTime(began), TimeSpan.Zero, ElectionTimeout);
                await Task.Delay(2 * Tick, cluster.Time);
            }
        }));
        await restarts;
    });

    static async Task RestartEachNodeAsync(GrainCluster cluster)
    {
        foreach (var node in cluster.Run.Nodes)
        {
            await Task.Delay(2 * ElectionTimeout, cluster.Time);
            await ResignAsync(cluster, node);
            node.Stop(powerLoss: false);
            await Task.Delay(2 * ElectionTimeout, cluster.Time);
            node.Start();
        }
    }

    static async Task ResignAsync(GrainCluster cluster, SimNode node)
    {
        foreach (var replica in node.Replicas)
        {
            replica.EnterCore().ChangePriority(0);
            node.After(0, replica.Pump);
        }

        await WithinAsync(cluster, 2 * ElectionTimeout, () => node.Replicas.All(replica => replica.Core.Role == RaftRole.Follower));
        // A real node also waits for the outcomes of its proposals.
        await Task.Delay(Tick, cluster.Time);
    }

    static async Task WithinAsync(GrainCluster cluster, TimeSpan limit, Func<bool> condition)
    {
        var began = cluster.Time.GetTimestamp();
        while (!condition())
        {
            Assert.InRange(cluster.Time.GetElapsedTime(began), TimeSpan.Zero, limit);
            await Task.Delay(Tick / 10, cluster.Time);
        }
    }

    /// <summary>Returns the term and the leader of each group, and asserts that the running replicas agree on them.</summary>
    static List<string> Leadership(GrainCluster cluster)
    {
        var replicas = cluster.Run.Nodes.SelectMany(node => node.Replicas).ToList();
        var views = replicas.Select(replica => $"{replica.Group}: term {replica.Core.Term} of {replica.Core.Leader}").Distinct().Order().ToList();
        Assert.Equal(Partitions, views.Count);
        Assert.Equal(Partitions, replicas.Count(replica => replica.Core.Role == RaftRole.Leader));
        return views;
    }

    /// <summary>Runs a scenario on three healthy nodes that have elected their leaders.</summary>
    static void Check(bool sleeps, Func<GrainCluster, Task> scenario) => Assert.All(Enumerable.Range(0, Seeds), seed =>
    {
        var options = new GrainSimulationOptions();
        var swarm = SwarmOptions.Draw((ulong)seed) with
        {
            Nodes = 3,
            Voters = 3,
            Groups = Partitions,
            Clients = options.Clients,
            TickMicros = (int)Tick.TotalMicroseconds,
            SleepAfterTicks = sleeps ? 30 : 0,
            ClockSkew = 0,
            Network = NetworkFaults.None,
            DiskMicros = 2_000,
            ApplyMicros = 500,
            SegmentBytes = 1 << 16,
            MaxLogBytes = long.MaxValue,
            CheckEveryMicros = 0,
            Moves = [],
        };
        var run = new GrainRun(swarm, options, (_, _) => new GrainKinds().Add<ChimeGrain>("chime"), async cluster =>
        {
            await cluster.HealAsync();
            await scenario(cluster);
        });
        run.Go();
    });
}
