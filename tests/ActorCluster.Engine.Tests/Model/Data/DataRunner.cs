using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Model.Data;

/// <summary>What a data program did on the real runtime.</summary>
sealed class DataOutcome
{
    public List<(long[] Reads, string? Error)> Replies { get; } = [];

    public DataSnapshot AtEnd { get; set; } = new([], []);

    public DataSnapshot AfterRestart { get; set; } = new([], []);
}

/// <summary>Runs data programs concurrently on one healthy simulated cluster, each with its own grain.</summary>
sealed class DataRunner(GrainCluster cluster, DataProgram program, string identity, DataOutcome outcome)
{
    /// <summary>The time in which timers, background work and messages end.</summary>
    static readonly TimeSpan SettlingTime = TimeSpan.FromMilliseconds(500);

    static readonly GrainKinds Kinds = DataGrains.Register();

    IDataSteps Grain => cluster.Client().GetGrain<IDataSteps>(identity, program.Type.Kind());

    /// <summary>Returns how each program differs from <see cref="DataModel"/>, or null for one that does not.</summary>
    public static string?[] Check(ulong seed, DataProgram[] programs)
    {
        DataOutcome[] outcomes = [.. programs.Select(_ => new DataOutcome())];
        GrainSimulation.Run(seed, _ => Kinds, cluster => RunAllAsync(cluster, programs, outcomes), ProgramRunner.Options);
        return [.. programs.Zip(outcomes, (program, outcome) => new DataModel(program, outcome).Compare())];
    }

    static async Task RunAllAsync(GrainCluster cluster, DataProgram[] programs, DataOutcome[] outcomes)
    {
        var runners = programs.Select((program, i) => new DataRunner(cluster, program, $"{i}", outcomes[i])).ToList();
        await Task.Delay(ProgramRunner.ElectionTime, cluster.Time);
        await Task.WhenAll(runners.Select(runner => runner.RunAsync()));

        for (var node = 0; node < cluster.NodeCount; node++) await cluster.DeployAsync(node, Kinds);
        await cluster.HealAsync();
        await Task.WhenAll(runners.Select(runner => runner.InspectAfterRestartAsync()));
    }

    async Task RunAsync()
    {
        await Grain.Run([new(DataOp.Create, Id: 0, [.. program.Counters], [])]);
        foreach (var turn in program.Turns)
        {
            outcome.Replies.Add(await TryRunAsync(turn));
            if (turn.Any(step => step.RunsLater)) await Task.Delay(SettlingTime, cluster.Time);
        }

        await Task.Delay(SettlingTime, cluster.Time);
        outcome.AtEnd = await InspectAsync();
    }

    async Task<(long[] Reads, string? Error)> TryRunAsync(DataStep[] turn)
    {
        try
        {
            return (await Grain.Run(turn), null);
        }
        catch (RequestFailedException e)
        {
            return ([], e.Message);
        }
    }

    async Task InspectAfterRestartAsync() => outcome.AfterRestart = await InspectAsync();

    async Task<DataSnapshot> InspectAsync()
    {
        var snapshot = await Grain.Inspect();
        snapshot.Values[DataModel.Messages] = await cluster.Client().GetGrain<IMessageCounter>(identity).Count();
        return snapshot;
    }
}
