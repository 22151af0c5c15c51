using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>Describes an applied entry that brings work for the partition's leader. Receivers must not change its messages.</summary>
/// <param name="Sent">The new messages in the outbox, in order.</param>
/// <param name="EarliestDueMs">The earliest time of a new reminder, or <see cref="ulong.MaxValue"/> if there is none.</param>
/// <param name="AreHeld">Whether all messages and reminders wait from now on, or null if that is unchanged.</param>
sealed record EffectsApplied(IReadOnlyList<PendingMessage> Sent, ulong EarliestDueMs, bool? AreHeld = null)
{
    /// <summary>Gets the messages that left the outbox and are in <see cref="Sent"/> again under new numbers, in order.</summary>
    public IReadOnlyList<PendingMessage> Renumbered { get; init; } = [];

    /// <summary>Gets the messages that stayed in the outbox because the dead-letter queue was full.</summary>
    public IReadOnlyList<PendingMessage> Kept { get; init; } = [];

    /// <summary>Gets the new dead letters, each with whether its sender gets an <see cref="Undelivered"/> message.</summary>
    public IReadOnlyList<(DeadLetter Letter, bool IsSenderNotified)> DeadLetters { get; init; } = [];

    /// <summary>Gets whether an erasure has changed pending messages, so that the leader must read them again.</summary>
    public bool HasReplacedMessages { get; init; }

    public bool IsEmpty => Sent.Count == 0 && EarliestDueMs == ulong.MaxValue && AreHeld is null && Kept.Count == 0 && DeadLetters.Count == 0;
}
