using System.Globalization;
using ActorCluster.Protocol;

namespace ActorCluster.Raft.Checking;

/// <summary>Describes replicas of a group that had different states after the same entry.</summary>
/// <param name="Index">The index of the check entry, or 0 if the finding comes from a marker that an earlier process left.</param>
/// <param name="Agreed">The majority's hash, or null if no majority agrees.</param>
/// <param name="OddOnes">The replicas whose hash differs from the majority's. Empty if no majority agrees.</param>
/// <param name="Hashes">The hash of each replica that responded. A diverged follower knows only its own hash.</param>
sealed record Divergence(ulong Index, ulong? Agreed, IReadOnlyList<NodeUid> OddOnes, IReadOnlyDictionary<NodeUid, ulong> Hashes)
{
    public override string ToString()
    {
        if (Index == 0) return "its state differed from the majority's before the last restart, and no check has found a match since";
        var hashes = string.Join(", ", Hashes.Select(h => string.Create(CultureInfo.InvariantCulture, $"{h.Key} has {h.Value:x16}")));
        return Agreed is { } agreed
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"after entry {Index} the majority has state hash {agreed:x16}, but not {string.Join(", ", OddOnes)}: {hashes}")
            : string.Create(CultureInfo.InvariantCulture, $"after entry {Index} the replicas have different states and no majority agrees: {hashes}");
    }
}
