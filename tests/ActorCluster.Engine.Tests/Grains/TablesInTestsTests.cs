using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Tests a grain that receives a table through dependency injection.</summary>
public sealed class TablesInTestsTests
{
    static readonly TableShape<Visit> Shape = new(visit => visit.Who, visit => visit.Number);

    [Fact]
    public async Task A_grain_writes_into_a_table_that_the_test_reads()
    {
        using var test = new GrainTest(test => new DoorGrain(test.Tables.Of("visits", Shape)), "door");
        Assert.Equal(1, await test.Door("test").Enter("ann"));
        Assert.Equal(2, await test.Door("test").Enter("ann"));
        Assert.Equal(
            [new Visit("ann", 1), new Visit("ann", 2)],
            test.Run(() => test.Tables.Of<Visit>("visits").QueryAsync("ann").ToListAsync().AsTask()));
    }

    /// <summary>A table gets a random ID when it is created, and the ID determines which partitions hold its items.</summary>
    [Fact]
    public void The_same_seed_gives_the_same_run_with_tables()
    {
        Assert.Equal(Trace(), Trace());

        static ulong Trace() => GrainSimulation.Run(
            seed: 1,
            (_, tables) => new GrainKinds().Add("door", () => new DoorGrain(tables.Of("visits", Shape))),
            cluster => Task.WhenAll(Enumerable.Range(0, 20).Select(i => cluster.Client().Door($"{i}").Enter($"guest {i}"))),
            new GrainSimulationOptions { Faults = [] }).TraceHash;
    }
}

public sealed record Visit(string Who, int Number);

public interface IDoor : IGrain
{
    Task<int> Enter(string who);
}

public sealed record DoorState
{
    public int Visits { get; set; }
}

public sealed class DoorGrain(Table<Visit> visits) : Grain<DoorState>, IDoor
{
    public async Task<int> Enter(string who)
    {
        await visits.PutAsync(new Visit(who, ++State.Visits));
        return State.Visits;
    }
}
