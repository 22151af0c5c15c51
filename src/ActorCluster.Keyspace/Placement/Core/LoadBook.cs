using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace.Loads;

/// <summary>
/// The latest load that each partition's leader reported. A value stays until a newer one arrives, so a partition without a leader, or whose new
/// leader has no measurement yet, keeps its previous load. Deterministic.
/// </summary>
sealed class LoadBook
{
    readonly Dictionary<uint, PartitionLoad> _loads = [];

    /// <summary>Gets the loads by partition ID.</summary>
    public IReadOnlyDictionary<uint, PartitionLoad> Loads => _loads;

    /// <summary>Gets a version that increases whenever a value changes.</summary>
    public long Version { get; private set; }

    /// <summary>Records a leader's report.</summary>
    public void Take(PartitionLoads told, PartitionMapView map)
    {
        foreach (var load in told.Partitions.Where(l => map.ById(l.Partition) is not null))
        {
            if (!load.Equals(_loads.GetValueOrDefault(load.Partition))) Version++;
            _loads[load.Partition] = load;
        }

        if (_loads.Count <= map.Partitions.Count) return;
        Version++;
        foreach (var gone in _loads.Keys.Where(id => map.ById(id) is null).ToArray()) _loads.Remove(gone);
    }

    public bool HasAllOf(PartitionMapView map) => map.Partitions.All(p => _loads.ContainsKey(p.Id));
}
