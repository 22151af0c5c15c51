using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Observers;

namespace ActorCluster.Engine.Tests.Applications;

/// <summary>Stops an application node gracefully while it is not attached to all storage nodes.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class GracefulStopTests
{
    const int Seeds = 3;

    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 1, Faults = [], IsNetworkReliable = true, ApplicationNodes = 1 };

    /// <summary>A storage node accepts an attachment before the application node receives the response.</summary>
    [Fact]
    public void A_stop_at_any_moment_of_the_start_causes_no_gap() => GrainSimulation.Check(MixedLoad.Kinds, async cluster =>
    {
        var (nodes, reader) = (cluster.Run.Applications, await WatchAsync(cluster));
        await nodes.StopAsync(0);
        var earlyStops = 0;
        for (var (micros, wasAttached) = (0, false); !wasAttached; micros += 100)
        {
            nodes.Start(0);
            await DelayAsync(cluster, micros);
            var accepted = cluster.Run.Nodes.Sum(node => cluster.Run.Running(node)!.AttachedNodes);
            wasAttached = accepted == Calm.Nodes && nodes[0]!.Node.IsAttachedToAll;
            if (accepted > 0 && !wasAttached) earlyStops++;
            await nodes.StopAsync(0);
            await DelayAsync(cluster, micros: 100_000);
        }

        Assert.NotEqual(0, earlyStops);
        await AssertNoGapAsync(cluster, reader);
    }, Seeds, Calm);

    [Fact]
    public void A_storage_node_that_never_responds_to_an_attachment_delays_the_stop_by_a_second_at_most() =>
        GrainSimulation.Check(MixedLoad.Kinds, async cluster =>
        {
            var (run, reader) = (cluster.Run, await WatchAsync(cluster));
            await run.Applications.StopAsync(0);
            run.Applications.Start(0);

            // The first storage node is the seed.
            run.Network.Cut(run.Applications[0]!.Endpoint, run.Nodes.Last(node => node != run.LeaderOf("news")).Index);
            await cluster.Client().Bulletin("news").Post();

            var began = cluster.Time.GetTimestamp();
            await run.Applications.StopAsync(0);

            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalSeconds, 0, 1.2);
            await AssertNoGapAsync(cluster, reader);
        }, Seeds, Calm);

    static async Task<BulletinReader> WatchAsync(GrainCluster cluster)
    {
        var reader = new BulletinReader();
        await cluster.Client().Bulletin("news").Watch(reader.On(cluster.Client(1)));
        return reader;
    }

    static async Task AssertNoGapAsync(GrainCluster cluster, BulletinReader reader)
    {
        await cluster.HealAsync();
        var number = await cluster.Client().Bulletin("news").Post();
        await DelayAsync(cluster, micros: 1_000_000);
        Assert.Contains(number, reader.Numbers);
        Assert.Equal(0, reader.Gaps);
    }

    /// <summary><see cref="Task.Delay(TimeSpan, TimeProvider)"/> counts whole milliseconds, which is longer than a message takes.</summary>
    static Task DelayAsync(GrainCluster cluster, int micros)
    {
        var elapsed = new TaskCompletionSource();
        cluster.Run.World.After(micros, elapsed.SetResult);
        return elapsed.Task;
    }
}
