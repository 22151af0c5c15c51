using ActorCluster.Grains.Model;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>The applied state of a replicated grain.</summary>
/// <param name="State">The serialized state. It is empty until a turn first changes it.</param>
/// <param name="Epoch">The epoch of the activation that wrote the state.</param>
/// <param name="Version">The log index of the last change, or 0 before the first change.</param>
readonly record struct StoredGrain(ByteString State, Epoch Epoch, ulong Version)
{
    /// <summary>The state of a grain that has never changed.</summary>
    public static readonly StoredGrain New = new(ByteString.Empty, Epoch.None, 0);

    /// <summary>Gets the schema version of the state (see <see cref="GrainKindOptions.StateVersion"/>).</summary>
    public uint StateVersion { get; init; }

    /// <summary>The version in which its partition keeps the kind, if it has one and the grain was read for an activation.</summary>
    internal uint? KeptVersion { get; init; }

    /// <summary>The grain's collections, if it was read for an activation on the node that holds them.</summary>
    internal CollectionBasis? Collections { get; init; }

    /// <summary>The values of its state in the partition's indexes (see <see cref="Storage.IndexValueList"/>).</summary>
    internal ByteString IndexValues
    {
        get => field ?? ByteString.Empty;
        init => field = value.IsEmpty ? null : value;
    }

    /// <summary>The time from which the grain's time to live counts, in milliseconds since 1970, or 0 if it is not marked as idle.</summary>
    internal ulong IdleSinceMs { get; init; }

    /// <summary>The version that confirms a read. No activation has that of an idle grain, so the next activation must remove the mark.</summary>
    internal ulong ConfirmedVersion => IdleSinceMs == 0 ? Version : ulong.MaxValue;

    internal RecentChanges Changes { get; init; }

    readonly ReminderSet? _reminders;

    /// <summary>The grain's reminders.</summary>
    internal ReminderSet Reminders
    {
        get => _reminders ?? ReminderSet.Empty;
        init => _reminders = value == ReminderSet.Empty ? null : value;
    }
}
