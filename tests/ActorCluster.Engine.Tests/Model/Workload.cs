using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>Adapts generated programs so that they test one part of guarantee G12, and decides which of their results are permitted.</summary>
abstract class Workload
{
    /// <summary>The first words of the violation that a repeated effect causes.</summary>
    public const string Repeat = "a mark was committed twice";

    /// <summary>Changes a program before its steps are numbered and pruned.</summary>
    public abstract Step Adapt(Step program, Xoshiro256 random);

    /// <summary>Returns whether a pruned program is worth running, because a second run of a handler could repeat an effect in it.</summary>
    public abstract bool IsRelevant(Step program);

    public abstract GrainSimulationOptions Apply(GrainSimulationOptions options);

    /// <inheritdoc cref="SequentialModel.FindUnspecified"/>
    public abstract Step? FindUnspecified(Step program);

    /// <summary>Returns how a run violates the rules, or null.</summary>
    /// <param name="program">The program.</param>
    /// <param name="outcome">What it did.</param>
    /// <param name="difference">Its first difference from the sequential model, or null.</param>
    public string? Check(Step program, Outcome outcome, string? difference) =>
        outcome.Contents.Find(content => content.Marks.Distinct().Count() < content.Marks.Length) is { } repeated
            ? $"{Repeat}: {repeated}"
            : outcome.Error ?? CheckResult(program, outcome, difference);

    /// <summary>Like <see cref="Check"/>, for a run that has ended and has repeated nothing.</summary>
    protected abstract string? CheckResult(Step program, Outcome outcome, string? difference);

    /// <summary>Returns the calls that a handler waits for, at any depth, in the order of the program.</summary>
    protected static IEnumerable<Step> AwaitedBy(Step handler) => handler.Body.SelectMany(step => step.Op switch
    {
        Op.Call when step.IsAwaited() => AwaitedBy(step).Prepend(step),
        Op.Call => [],
        _ => AwaitedBy(step),
    });

    /// <summary>Returns the calls whose handlers commit a mark.</summary>
    protected static HashSet<Step> WritersIn(Step program)
    {
        var marks = SequentialModel.Predict(program)[0].Commits.SelectMany(commit => commit).ToHashSet();
        return [.. program.Calls().Where(call => call.OwnSteps().Any(step => marks.Contains(step.Id)))];
    }
}
