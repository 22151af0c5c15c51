using ActorCluster.Engine.Tests.Nested;
using ActorCluster.Grains;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>The cluster on which programs run. This base class leaves it healthy.</summary>
class Conditions
{
    /// <summary>Gets what adapts the programs and checks their results, or null if they must match the model as generated.</summary>
    public Workload? Workload { get; init; }

    /// <summary>Gets whether handlers may run again. The programs then use only what guarantee G12 covers.</summary>
    public virtual bool MayRunAgain => Workload is not null;

    public virtual TimeSpan RequestTimeout => ProgramRunner.Options.Grains.RequestTimeout;

    /// <inheritdoc cref="SequentialModel.FindUnspecified"/>
    public Step? FindUnspecified(Step program) =>
        (MayRunAgain ? FindUncovered(program, []) : null) ?? SequentialModel.FindUnspecified(program) ?? Workload?.FindUnspecified(program);

    public virtual GrainSimulationOptions Apply(GrainSimulationOptions options) => options;

    public virtual Task PrepareAsync(GrainCluster cluster) => Task.CompletedTask;

    /// <summary>Acts on the cluster until the programs have ended.</summary>
    public virtual Task DisturbAsync(GrainCluster cluster, Task programs) => programs;

    /// <summary>Returns an identity in each partition.</summary>
    protected static string[] IdentitiesOf(GrainCluster cluster) =>
        [.. Enumerable.Range(0, 100).Select(number => $"{number}").DistinctBy(cluster.Run.GroupOfGrain)];

    /// <param name="parent">The step whose body is searched.</param>
    /// <param name="waiting">The grains that wait for it.</param>
    static Step? FindUncovered(Step parent, Target[] waiting) => parent.Body
        .Select(step => IsCovered(step, waiting) ? FindUncovered(step, WaitingFor(step, waiting)) : step)
        .FirstOrDefault(step => step is not null);

    static Target[] WaitingFor(Step step, Target[] waiting) =>
        step.Op != Op.Call ? waiting : step.IsAwaited() ? [.. waiting, step.Target] : [step.Target];

    static bool IsCovered(Step step, Target[] waiting) => step.Op switch
    {
        // A failover loses fields, timers and calls that nothing awaits, and interrupts reentrant calls.
        Op.Call when step.Target.Form == Form.InMemory || step.IsReentrant() => false,
        Op.Call when step.IsAwaited() => !waiting.Contains(step.Target),
        Op.Call => step.IsMessage(),
        Op.Block => waiting is [],
        _ => true,
    };
}

/// <summary>One node leads all partitions, and has none of the kinds.</summary>
sealed class LeaderWithoutCode : Conditions
{
    public override async Task PrepareAsync(GrainCluster cluster)
    {
        var leader = cluster.Run.Nodes[0];
        await cluster.DeployAsync(leader.Index, new GrainKinds());
        while (IdentitiesOf(cluster).FirstOrDefault(identity => cluster.Run.LeaderOf(identity) != leader) is { } elsewhere)
        {
            cluster.Run.TransferLeadership(elsewhere, leader);
            await Task.Delay(ProgramRunner.ElectionTime, cluster.Time);
        }
    }
}

/// <summary>No member has the kinds. They run on two application nodes.</summary>
sealed class OnApplicationNodes : Conditions
{
    public override GrainSimulationOptions Apply(GrainSimulationOptions options) => options with { ApplicationNodes = 2 };
}

/// <summary>Application nodes and their leaders are killed while the handlers are between their calls.</summary>
sealed class LostApplicationNodes(PlantedFault? fault = null) : Failovers(fault)
{
    public override GrainSimulationOptions Apply(GrainSimulationOptions options) => base.Apply(options) with { ApplicationNodes = 2 };

    protected override Task KillAsync(GrainCluster cluster, string identity, bool isLast)
    {
        // A call that ran on four lost nodes is rejected as their cause, which the model does not predict.
        if (cluster.Random.Chance(0.25) || isLast) return base.KillAsync(cluster, identity, isLast);
        var slot = cluster.Random.Next(cluster.NodeCount);
        cluster.Run.Applications.Kill(slot);
        cluster.Run.Applications.Start(slot);
        return Task.CompletedTask;
    }
}

/// <summary>Leaders are killed while the handlers are between their calls.</summary>
class Failovers(PlantedFault? fault = null) : Conditions
{
    const int Kills = 4;
    const int LongestCalmMs = 120;

    public override bool MayRunAgain => true;

    public override TimeSpan RequestTimeout => TimeSpan.FromMinutes(1);

    public override GrainSimulationOptions Apply(GrainSimulationOptions options) => options with
    {
        Grains = options.Grains with { RequestTimeout = RequestTimeout },
        RecordsCrashes = true,
        TamperCommand = fault?.Tamper(),
    };

    public override async Task DisturbAsync(GrainCluster cluster, Task programs)
    {
        var identities = IdentitiesOf(cluster);
        for (var kill = 0; kill < Kills; kill++)
        {
            while (identities.Any(identity => cluster.Run.LeaderOf(identity) is null)) await DelayAsync(10);
            await DelayAsync(1 + cluster.Random.Next(LongestCalmMs));
            await KillAsync(cluster, identities[cluster.Random.Next(identities.Length)], isLast: kill == Kills - 1);
        }

        await programs;

        Task DelayAsync(int ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), cluster.Time);
    }

    protected virtual Task KillAsync(GrainCluster cluster, string identity, bool isLast) => cluster.FailLeaderAsync(identity);
}
