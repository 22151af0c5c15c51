using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Client.Routing;

/// <summary>Maps keys and grain identities to partitions for one version of the partition map. This class is immutable.</summary>
sealed class PartitionTable
{
    readonly ulong[] _firstHashes;
    readonly uint[] _ids;
    readonly Dictionary<uint, uint> _roots = [];

    /// <summary>Creates a table from the result of <see cref="AdminClient.PartitionsAsync"/>.</summary>
    /// <exception cref="InvalidDataException">The map does not start at hash 0.</exception>
    public PartitionTable(Partitions partitions)
        : this(partitions.Version, [.. partitions.Partitions_.Select(p => (p.Partition.FirstHash, p.Partition.Id)).Order()])
    {
    }

    internal PartitionTable(Routes routes) : this(routes.MapVersion, [.. routes.Partitions.Select(p => (p.FirstHash, p.Partition))]) =>
        _roots = routes.Partitions.ToDictionary(p => p.Partition, p => p.Root);

    PartitionTable(ulong version, (ulong FirstHash, uint Id)[] partitions)
    {
        if (partitions is not [{ FirstHash: 0 }, ..]) throw new InvalidDataException($"partition map {version} does not begin at hash 0");
        Version = version;
        _firstHashes = [.. partitions.Select(p => p.FirstHash)];
        _ids = [.. partitions.Select(p => p.Id)];
    }

    public ulong Version { get; }

    public int Count => _ids.Length;

    /// <summary>Returns all partitions, in hash order.</summary>
    internal IReadOnlyList<PartitionRange> RangesWith(ILeaders leaders) => PartitionRange.Of(Count, i => (_ids[i], _firstHashes[i]), leaders);

    /// <summary>
    /// Returns the partition that held an identity in the cluster's initial map. Only a table that was created from routes supports this.
    /// </summary>
    internal uint RootOf(string identity) => _roots[Find(identity)];

    /// <summary>Returns the id of the partition whose hash range contains an identity. The grain's kind does not affect the result.</summary>
    public uint Find(string identity)
    {
        var at = Array.BinarySearch(_firstHashes, StableHash.Of(identity));
        return _ids[at >= 0 ? at : ~at - 1];
    }
}
