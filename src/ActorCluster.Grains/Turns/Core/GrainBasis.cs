using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>The immutable data that a turn begins from: the committed data, or the result of the previous turn in its batch.</summary>
/// <param name="State">The serialized state. A turn deserializes its own copy, so no reference that a handler kept can change it.</param>
/// <param name="Reminders">The reminders.</param>
/// <param name="Collections">The durable collections.</param>
readonly record struct GrainBasis(ByteString State, ReminderSet Reminders, CollectionBasis Collections)
{
    public static readonly GrainBasis Empty = new(ByteString.Empty, ReminderSet.Empty, CollectionBasis.Unavailable);

    /// <summary>Returns the data that a turn leaves.</summary>
    public GrainBasis After(TurnResult turn) =>
        new(turn.NewState ?? State, turn.Effects is { } effects ? Reminders.After(effects) : Reminders, turn.Collections ?? Collections);
}
