using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Applications;

public interface IFuse : IGrain
{
    Task Light(int milliseconds);

    Task Burn(int milliseconds);

    [GrainTimeout(120)]
    Task Smolder(int milliseconds);
}

public sealed class FuseGrain(TimeProvider time, Action crash) : Grain<RegisterState>, IFuse
{
    public Task Light(int milliseconds)
    {
        Remind("burn", TimeSpan.FromSeconds(1), grains => grains.Fuse(Identity).Burn(milliseconds));
        return Task.CompletedTask;
    }

    public Task Smolder(int milliseconds) => Burn(milliseconds);

    public async Task Burn(int milliseconds)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(milliseconds), time);
        crash();
        await Task.Delay(TimeSpan.FromMinutes(1), time);
    }
}

/// <summary>Tests code that ends its application node.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ApplicationCrashTests
{
    static readonly GrainSimulationOptions Options = new()
    {
        Nodes = 3,
        Faults = [],
        IsNetworkReliable = true,
        ApplicationNodes = 1,
        RecordsCrashes = true,
        Grains = new() { DeadLetterAfter = TimeSpan.FromSeconds(10) },
    };

    /// <remarks>The leader sends a tick in attempts, so the time of the crash decides which attempt notices it.</remarks>
    [Theory]
    [InlineData(10)]
    [InlineData(700)]
    [InlineData(1_500)]
    [InlineData(2_700)]
    public void A_reminder_becomes_a_dead_letter_after_four_crashes(int milliseconds) => AssertFourCrashes(Burning(milliseconds));

    /// <remarks>The next attempt then finds no connection, although the node does not count as lost yet.</remarks>
    [Theory]
    [InlineData(700)]
    [InlineData(2_700)]
    public void A_crash_counts_if_the_connection_ends_before_the_attachment(int milliseconds) =>
        AssertFourCrashes(Burning(milliseconds), lagMicros: 500_000);

    [Fact]
    public void A_graceful_stop_does_not_count_against_the_work_that_it_interrupts()
    {
        var runs = 0;
        GrainSimulation.Run(1, time => new GrainKinds().Add("fuse", () => new FuseGrain(time, () => runs++)), async cluster =>
        {
            await cluster.Client().Fuse("a").Light(milliseconds: 10);
            for (var stops = 0; stops < 6; stops++)
            {
                while (runs == stops && cluster.DeadLetters.Count == 0) await Task.Delay(TimeSpan.FromMilliseconds(20), cluster.Time);
                Assert.Empty(cluster.DeadLetters);
                await cluster.Run.Applications.StopAsync(0);
                cluster.Run.Applications.Start(0);
            }

            Assert.DoesNotContain(WarningsOf(cluster), IsAboutCrashes);
        }, Options);
    }

    /// <remarks>A process needs seconds to report a stack overflow, so it can end while the caller pauses between two attempts.</remarks>
    [Fact]
    public void A_call_is_rejected_after_four_crashes_whenever_they_happen()
    {
        foreach (var milliseconds in Enumerable.Range(0, 10).Select(step => 900 + (step * 20)))
        {
            AssertFourCrashes(async cluster =>
            {
                var rejection = await Assert.ThrowsAsync<GrainCallException>(() => cluster.Client().Fuse("a").Smolder(milliseconds));
                Assert.Contains("4 nodes were lost", rejection.Message, StringComparison.Ordinal);
            });
        }
    }

    static Func<GrainCluster, Task> Burning(int milliseconds) => async cluster =>
    {
        await cluster.Client().Fuse("a").Light(milliseconds);
        while (cluster.DeadLetters.Count == 0) await Task.Delay(TimeSpan.FromMilliseconds(20), cluster.Time);
    };

    static IEnumerable<string> WarningsOf(GrainCluster cluster) => cluster.Run.Nodes.SelectMany(node => cluster.Run.Running(node)!.Warnings);

    static bool IsAboutCrashes(string warning) => warning.StartsWith("application_crashes", StringComparison.Ordinal);

    /// <summary>Restarts the node after each crash, until the work has ended.</summary>
    static void AssertFourCrashes(Func<GrainCluster, Task> work, long lagMicros = 0)
    {
        var (crashes, restarts) = (0, 0);
        GrainSimulation.Run(1, time => new GrainKinds().Add("fuse", () => new FuseGrain(time, () => crashes++)), async cluster =>
        {
            var working = work(cluster);
            while (!working.IsCompleted)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(20), cluster.Time);
                if (crashes == restarts) continue;
                Assert.InRange(++restarts, 1, 4);
                cluster.Run.Applications.Kill(0, lagMicros: lagMicros);
                cluster.Run.Applications.Start(0);
            }

            await working;
            Assert.Equal(4, crashes);
            Assert.Contains(WarningsOf(cluster), IsAboutCrashes);
        }, Options);
    }
}
