using ActorCluster.Protocol;

namespace ActorCluster.Raft;

/// <summary>Resolves nodes to their addresses. The membership layer implements this interface. Calls are thread-safe and cheap.</summary>
interface INodeDirectory
{
    /// <summary>Returns the cluster address (host:port) of a node, or null if the address is not known yet.</summary>
    string? AddressOf(NodeUid uid);
}
