namespace ActorCluster.Keyspace;

sealed partial class PartitionStateMachine
{
    /// <summary>Gets or sets the callback that receives the memory of a snapshot that is being loaded, and throws if that does not fit.</summary>
    internal Action<long>? CheckMemory { get; set; }

    /// <summary>Gets the number of keys and rows that stay in memory. Any thread may read it.</summary>
    internal long ResidentRows =>
        (Store is var keys && keys.Rows is null ? keys.Count : 0) + _parts.Sum(part => (long)(part.Rows?.ResidentRows ?? 0));
}
