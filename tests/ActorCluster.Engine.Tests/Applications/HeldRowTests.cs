using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Applications;

/// <summary>Concurrent scans of large collections share one limit for the values that they hold.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class HeldRowTests : RuleTest
{
    const int Grains = 6;
    const int RowsPerTurn = 8, Turns = 2;
    const int RowBytes = 100_000;

    /// <summary>The limit of a node with 128 MiB.</summary>
    const int LimitBytes = 2 * 1024 * 1024;

    [Theory]
    [InlineData(0, true)]
    [InlineData(0, false)]
    [InlineData(1, true)]
    [InlineData(1, false)]
    public void All_scans_finish_and_only_the_oldest_exceeds_the_limit(int applicationNodes, bool isReadOnly)
    {
        Options = Options with { ApplicationNodes = applicationNodes, Memory = () => new MemoryBudget(128 * 1024 * 1024) };
        Run(async () =>
        {
            for (var turn = 0; turn < Turns; turn++) await InParallel(Grains, grain => Probe($"g{grain}").Plain(Script(AddRows)));
            var host = Cluster.Run.Applications.Running.FirstOrDefault()?.Node ?? Cluster.Run.Running(Cluster.Run.Nodes[0])!;
            var (mostHeld, completed) = (0L, 0);
            var scan = Script(async me =>
            {
                Assert.Equal(Turns * RowsPerTurn * RowBytes, me.List.Sum(row => row.Note.Length));
                mostHeld = Math.Max(mostHeld, host.HeldRowBytes);
                await me.Delay(20);
                completed++;
            });

            await InParallel(Grains, grain => isReadOnly ? Probe($"g{grain}").Reading(scan) : Probe($"g{grain}").Plain(scan));

            Assert.InRange(mostHeld, LimitBytes / 2, LimitBytes + (Turns * RowsPerTurn * RowBytes));
            Assert.Equal((Grains, 0L), (completed, host.HeldRowBytes));
        });
    }

    static void AddRows(ProbeGrain grain)
    {
        for (var row = 0; row < RowsPerTurn; row++) grain.List.Add(new Money { Note = new string('x', RowBytes) });
    }
}
