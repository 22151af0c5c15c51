using ActorCluster.Protocol;

namespace ActorCluster.Raft;

/// <summary>Describes what a message reveals about its sender's incarnation.</summary>
enum PeerNews
{
    /// <summary>The node is alive, and no restart was detected.</summary>
    None,

    /// <summary>The node has restarted since its previous message, so its groups have lost their in-memory state.</summary>
    Restarted,

    /// <summary>The message is from an earlier incarnation of the node and must be ignored.</summary>
    Stale,
}

/// <summary>
/// Tracks which other nodes are alive, based on the messages received from them. Sleeping groups send nothing, so this is their only way to learn of
/// a failed peer. The class performs no I/O and measures time in this node's ticks, so a pause of this node does not make its peers appear lost. It
/// is not thread-safe.
/// </summary>
/// <param name="patienceTicks">
/// The number of silent ticks after which a node is lost. This is an election timeout, as for a group that is awake.
/// </param>
sealed class PeerLiveness(int patienceTicks)
{
    readonly SortedDictionary<NodeUid, Peer> _peers = [];
    readonly List<NodeUid> _lost = [];
    long _ticks;

    /// <summary>
    /// Gets the nodes that were active earlier and are now silent. No group may sleep while one of its members is in this list. The caller must wake
    /// any such group, even one that went to sleep after the loss.
    /// </summary>
    public IReadOnlyList<NodeUid> Lost => _lost;

    /// <summary>Returns the number of ticks since the last message from a node, or null if the node is unknown.</summary>
    public long? SilentTicks(NodeUid node) => _peers.TryGetValue(node, out var peer) ? _ticks - peer.HeardAtTick : null;

    /// <summary>Records a message from a node. If the result is Stale, the caller must drop the message.</summary>
    public PeerNews Heard(NodeUid node, ulong incarnation)
    {
        if (!_peers.TryGetValue(node, out var peer))
        {
            _peers.Add(node, new Peer { Incarnation = incarnation, HeardAtTick = _ticks });
            return PeerNews.None;
        }

        if (incarnation < peer.Incarnation) return PeerNews.Stale;
        peer.HeardAtTick = _ticks;
        _lost.Remove(node);
        if (incarnation == peer.Incarnation) return PeerNews.None;
        peer.Incarnation = incarnation;
        return PeerNews.Restarted;
    }

    /// <summary>Advances this node's clock by one tick.</summary>
    public void Tick() => Tick(static _ => 1);

    /// <summary>Advances this node's clock by one tick.</summary>
    /// <param name="strideWith">Returns the factor by which the timeouts of the groups that are shared with a node are longer.</param>
    internal void Tick(Func<NodeUid, int> strideWith)
    {
        _ticks++;
        foreach (var (node, peer) in _peers)
        {
            // Add the node only once. It remains lost until a message arrives from it.
            if (_ticks - peer.HeardAtTick >= patienceTicks * strideWith(node) && !_lost.Contains(node)) _lost.Add(node);
        }
    }

    /// <summary>Removes the nodes that no longer share a group with this node.</summary>
    public void Keep(IReadOnlySet<NodeUid> sharing)
    {
        List<NodeUid>? strangers = null;
        foreach (var node in _peers.Keys)
        {
            if (!sharing.Contains(node)) (strangers ??= []).Add(node);
        }

        if (strangers is null) return;
        foreach (var node in strangers)
        {
            _peers.Remove(node);
            _lost.Remove(node);
        }
    }

    sealed class Peer
    {
        public ulong Incarnation { get; set; }

        public long HeardAtTick { get; set; }
    }
}
