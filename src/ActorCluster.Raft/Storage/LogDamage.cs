using System.Globalization;
using ActorCluster.Protocol;

namespace ActorCluster.Raft.Storage;

/// <summary>Describes a part of a node's storage that was durable but can no longer be read.</summary>
/// <param name="File">The name of the file.</param>
/// <param name="Offset">The byte offset of the batch or record in the file.</param>
/// <param name="Group">The affected group, or null if it is unknown, in which case any group in the segment may have lost data.</param>
/// <param name="Index">The index of the damaged entry, or null if the record is not an entry or its index is unknown.</param>
/// <param name="Reason">A description of the damage.</param>
sealed record LogDamage(string File, long Offset, GroupId? Group, ulong? Index, string Reason)
{
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{File}, offset {Offset}, group {(Group is { } g ? g.ToString() : "unknown")}{(Index is { } i ? $", index {i}" : "")}: {Reason}");
}
