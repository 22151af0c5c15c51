using System.Collections.Immutable;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>The uncommitted changes and messages of a turn or a transaction.</summary>
sealed class Work
{
    public List<(Target Grain, Step Step)> Pending { get; } = [];

    /// <summary>Gets the grains that a transaction holds.</summary>
    public HashSet<Target> Held { get; } = [];

    /// <summary>Gets or sets whether the work fails even if its code returns.</summary>
    public bool IsDoomed { get; set; }

    /// <summary>Gets or sets how many of the pending changes commit even if the work fails.</summary>
    public int Kept { get; set; }
}

/// <summary>A running handler. A callback shares the work of the handler that waits for it.</summary>
sealed record Frame(Step Call, Work Work, bool Interleaves)
{
    public Target Grain => Call.Target;

    public bool IsReadOnly => Call.Method == Method.ReadOnly;

    /// <summary>Gets whether other calls wait while it awaits. A message is a turn even if its method is read-only.</summary>
    public bool IsExclusive => !Interleaves && (!IsReadOnly || Call.IsMessage());
}

/// <summary>The context of a step: the handlers that wait for it, what they keep locked, and its transaction.</summary>
sealed record Scope(ImmutableList<Frame> Chain, ImmutableList<object> Locks, Work? Transaction)
{
    public static readonly Scope Client = new([], [], null);

    /// <summary>Gets the ID in the request context, or null.</summary>
    public int? Context { get; init; }

    public Frame Handler => Chain[^1];

    /// <summary>Returns the innermost handler of a grain in the chain. A call to a worker is never a callback.</summary>
    public Frame? Waiting(Target grain) =>
        grain.Form == Form.Worker ? null : Chain.FindLast(frame => frame.Grain == grain);

    public Frame? Writer(Target grain) =>
        Waiting(grain) is null ? null : Chain.FindLast(frame => frame.Grain == grain && !frame.IsReadOnly && !frame.Interleaves);

    public bool WritesIntoReader(Step call) => call.Method != Method.ReadOnly && Waiting(call.Target) is { IsReadOnly: true };
}
