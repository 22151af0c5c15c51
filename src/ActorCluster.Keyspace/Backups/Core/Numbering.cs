using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// Turns a partition's log indexes and generations into the versions and epochs that callers see. A restore or a forced recovery continues from a
/// state whose later history is lost, so it raises the offsets above that history. Commands that share an entry also raise the version offset.
/// </summary>
/// <param name="VersionOffset">The version of an entry is its log index plus this.</param>
/// <param name="GenerationOffset">The generation of an epoch is the partition's generation plus this.</param>
/// <param name="VersionFloor">The version at which the last restore or forced recovery continued, or 0.</param>
readonly record struct Numbering(ulong VersionOffset, uint GenerationOffset, ulong VersionFloor)
{
    /// <summary>Returns the numbering from an entry on. The generation always rises, so that every grain gets a new activation.</summary>
    public Numbering RaisedTo(NumberFloor floor, ulong index, uint generation)
    {
        var version = Math.Max(floor.Version, index + VersionOffset);
        return new Numbering(version - index, Math.Max(floor.Generation, generation + GenerationOffset + 1) - generation, version);
    }

    /// <summary>Returns the numbering of a merged partition whose log begins at an index.</summary>
    public static Numbering Merged(Numbering lower, ulong lowerIndex, Numbering upper, ulong upperIndex, ulong index) => new(
        Math.Max(lowerIndex + lower.VersionOffset, upperIndex + upper.VersionOffset) + 1 - index,
        Math.Max(lower.GenerationOffset, upper.GenerationOffset),
        Math.Max(lower.VersionFloor, upper.VersionFloor));
}
