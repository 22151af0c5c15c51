using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Membership;

/// <summary>
/// Maps each node's uid to the node information, including the address, of its newest known incarnation. It is populated from the member table and
/// from the sender of every gossip message of the same cluster, so that Raft groups can find each other before any view is known. This class is
/// thread-safe.
/// </summary>
sealed class NodeDirectory : INodeDirectory
{
    /// <summary>The maximum number of nodes kept, unless the cluster has more members than this.</summary>
    const int MaxNodes = 4096;

    readonly ConcurrentDictionary<NodeUid, NodeInfo> _nodes = new();

    /// <summary>Returns the host:port of a node, or null if the node is unknown.</summary>
    public string? AddressOf(NodeUid uid) => _nodes.TryGetValue(uid, out var node) ? node.Address : null;

    /// <summary>Returns the node's name for display, or its uid if the node is unknown.</summary>
    public string NameOf(NodeUid uid) => _nodes.TryGetValue(uid, out var node) ? node.Name : uid.ToString();

    /// <summary>Returns the latest information about a node, or null if the node is unknown.</summary>
    public NodeInfo? Find(NodeUid uid) => _nodes.GetValueOrDefault(uid);

    /// <summary>Records a node that sent a message. If the directory is full, a new node is not recorded until it is a member.</summary>
    public void Learn(NodeInfo node)
    {
        if (_nodes.Count < MaxNodes || _nodes.ContainsKey(new NodeUid(node.Uid))) Set(node);
    }

    /// <summary>Records the current members. Members always fit: if the directory would overflow, all other nodes are evicted.</summary>
    public void Learn(IReadOnlyCollection<NodeInfo> members)
    {
        if (_nodes.Count + members.Count > MaxNodes)
        {
            var kept = members.Select(m => new NodeUid(m.Uid)).ToHashSet();
            foreach (var uid in _nodes.Keys)
                if (!kept.Contains(uid)) _nodes.TryRemove(uid, out _);
        }

        foreach (var member in members) Set(member);
    }

    void Set(NodeInfo node) => _nodes.AddOrUpdate(new NodeUid(node.Uid), node, (_, known) => node.Incarnation >= known.Incarnation ? node : known);
}
