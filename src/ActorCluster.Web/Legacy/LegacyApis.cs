using ActorCluster.Protocol;
using ActorCluster.Web.Keys;

namespace ActorCluster.Web.Legacy;

/// <summary>Creates the legacy APIs, which are thin layers over a node's regular operations.</summary>
/// <param name="node">The key and table operations.</param>
/// <param name="group">The Raft group that represents the legacy stores' group.</param>
/// <param name="memory">The node's memory budget.</param>
/// <param name="time">The node's time provider.</param>
sealed class LegacyApis(IKvOperations node, IStoreGroup group, MemoryBudget memory, TimeProvider time)
{
    /// <summary>The commit timeout of the legacy key-value store.</summary>
    static readonly TimeSpan KeysTimeout = TimeSpan.FromSeconds(2);

    static readonly TimeSpan TablesTimeout = TimeSpan.FromSeconds(10);

    readonly Deadlines _deadlines = new(time, KeysTimeout);

    /// <param name="places">The nodes' addresses for this API.</param>
    /// <param name="raft">The nodes' addresses for <see cref="Raft"/>.</param>
    /// <param name="timeout">The request timeout, or null for two seconds.</param>
    public ILegacyApi Keys(LegacyAddresses places, LegacyAddresses raft, TimeSpan? timeout = null) =>
        new KeyStoreApi(node, group, places, raft, memory.Bodies, _deadlines, timeout ?? KeysTimeout);

    /// <param name="places">The nodes' addresses for this API.</param>
    public ILegacyApi Raft(LegacyAddresses places) => new RaftApi(group, places, memory.Bodies, _deadlines, KeysTimeout);

    /// <param name="places">The nodes' addresses for this API.</param>
    public ILegacyApi Tables(LegacyAddresses places) => new TableStoreApi(node, group, places, memory.Bodies, _deadlines, TablesTimeout);
}
