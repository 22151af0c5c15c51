using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace.Splitting;

/// <summary>A partition's position in the keyspace, as its replicated state records it. Splits, merges, restores and recoveries change it.</summary>
/// <param name="Generation">The most significant part of an epoch. It increases with each merge, and with each split for both halves.</param>
/// <param name="Range">The partition's hashes. This is the full range if it was never split; only the map has its bounds then.</param>
/// <param name="FirstSession">The first session ID of the partition.</param>
sealed record OwnPlace(uint Generation, HashRange Range, ulong FirstSession)
{
    /// <summary>A partition can have 2^SessionBits entries before its session IDs overlap those of the next group.</summary>
    const int SessionBits = 44;

    public static readonly OwnPlace Undivided = new(1, HashRange.All, 0);

    public bool IsDivided => Generation > Undivided.Generation;

    /// <summary>Gets how the partition ended for a merge, or null if it has not ended.</summary>
    public Ending? Ending { get; init; }

    public bool HasEnded => Ending is not null;

    /// <summary>Gets the highest group ID for which the partition rejects a merge.</summary>
    public ulong Refused { get; init; }

    /// <summary>Gets the offset that a restore or a forced recovery has added to versions and epochs.</summary>
    internal Numbering Numbering { get; init; }

    /// <summary>Gets the generation that the epochs of the partition's grains have.</summary>
    internal uint EpochGeneration => Generation + Numbering.GenerationOffset;

    /// <summary>
    /// Returns the base of a group's session IDs. Session IDs are log indexes, and both halves of a split continue from the same index. Callers use
    /// their existing sessions with both halves, so a session that one half opens later must be unknown to the other.
    /// </summary>
    internal static ulong FirstSessionOf(GroupId group) => group.Value << SessionBits;

    internal static OwnPlace Of(PartitionPlace? saved) =>
        saved is null ? Undivided : new OwnPlace(saved.Generation, new HashRange(saved.FirstHash, saved.LastHash), saved.FirstSession)
        {
            Ending = saved.MergedInto == 0 ? null : new Ending(new GroupId(saved.MergedInto), saved.EndedIndex, saved.EndedTerm),
            Refused = saved.Refused,
            Numbering = new Numbering(saved.VersionOffset, saved.GenerationOffset, saved.VersionFloor),
        };

    internal PartitionPlace? Save() => !IsDivided && Refused == 0 && Numbering == default ? null : new PartitionPlace
    {
        Generation = Generation,
        FirstHash = Range.First,
        LastHash = Range.Last,
        FirstSession = FirstSession,
        MergedInto = Ending?.Group.Value ?? 0,
        EndedIndex = Ending?.Index ?? 0,
        EndedTerm = Ending?.Term ?? 0,
        Refused = Refused,
        VersionOffset = Numbering.VersionOffset,
        GenerationOffset = Numbering.GenerationOffset,
        VersionFloor = Numbering.VersionFloor,
    };
}

/// <summary>Describes how a merge ended a partition.</summary>
/// <param name="Group">The merged partition's group.</param>
/// <param name="Index">The index of the entry that ended the partition.</param>
/// <param name="Term">The term of that entry.</param>
sealed record Ending(GroupId Group, ulong Index, ulong Term);
