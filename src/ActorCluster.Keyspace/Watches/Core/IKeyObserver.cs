namespace ActorCluster.Keyspace;

/// <summary>
/// Observes changes to a partition's keys on the thread that applies entries. Implementations must be fast and must not modify the state.
/// </summary>
interface IKeyObserver
{
    /// <summary>Called when a key is written.</summary>
    void Written(string key, in KvEntry entry);

    /// <summary>Called when a key is deleted or expires.</summary>
    void Removed(string key, ulong index, bool expired);

    /// <summary>Called when an entry carries a value of the partition's clock.</summary>
    void Heard(ulong term, ulong clockMs);

    /// <summary>Called after an entry is applied. All notifications since the previous call belong to that entry.</summary>
    void Applied(ulong index);

    /// <summary>Called when the whole state is replaced.</summary>
    void Restored(ulong index, ulong clockMs);
}
