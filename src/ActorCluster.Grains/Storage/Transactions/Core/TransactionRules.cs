using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>The rules that all parts of a grain transaction share.</summary>
static class TransactionRules
{
    /// <summary>Returns whether a transaction wins a conflict with another. Only progress depends on the clocks that this compares.</summary>
    public static bool IsOlderThan(this TransactionContext one, TransactionContext other) =>
        (one.BeganTicks, one.Attempt).CompareTo((other.BeganTicks, other.Attempt)) < 0;

    public static bool Writes(this GrainLock locked) => locked.Turn.HasState || locked.Turn.Effects is not null;

    public static bool ChangesOnlyState(this GrainLock locked) => locked.Turn is { HasState: true, Effects: null };

    /// <summary>
    /// Returns whether a turn was computed from the state in a lock. That proves the commit of the lock's transaction, because an activation gets
    /// the lock's version only after the decision.
    /// </summary>
    public static bool IsBaseOf(this GrainLock locked, GrainCommand turn) =>
        locked.Version > 0 && locked.Version == turn.BaseVersion && locked.Turn.Epoch.Equals(turn.Epoch);

    public static string Key(this GrainLock locked) => GrainStatePart.KeyOf(locked.Turn.Kind, locked.Turn.Identity);

    public static string Key(this Participant participant) => GrainStatePart.KeyOf(participant.Kind, participant.Identity);
}
