using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Keyspace.Loads;

/// <summary>Balances leader load across nodes by changing which replica is listed first. Deterministic.</summary>
sealed class PreferredLeaders
{
    readonly IReadOnlyDictionary<NodeUid, bool> _standing;
    readonly Work _work;

    /// <summary>The partitions that each node is planned to lead.</summary>
    readonly SortedDictionary<NodeUid, List<Partition>> _led = [];

    /// <param name="map">The map, which is modified in place.</param>
    /// <param name="standing">The members that stay, with true for those that may lead more partitions.</param>
    /// <param name="work">The partitions' load.</param>
    public PreferredLeaders(PartitionMap map, IReadOnlyDictionary<NodeUid, bool> standing, Work work)
    {
        (_standing, _work) = (standing, work);
        foreach (var node in standing.Keys) _led[node] = [];
        foreach (var partition in map.Partitions)
            if (_led.TryGetValue(new NodeUid(partition.Replicas[0]), out var led)) led.Add(partition);
    }

    /// <summary>Reassigns preferred leaders until no change improves the balance.</summary>
    /// <returns>Whether anything changed.</returns>
    public bool EvenOut()
    {
        var hasChanged = false;
        while (_led.Keys.OrderByDescending(WorkOf).Select(FindTransferChain).FirstOrDefault(w => w is not null) is { } way)
        {
            hasChanged = true;
            foreach (var (partition, to) in way)
            {
                _led[new NodeUid(partition.Replicas[0])].Remove(partition);
                _led[to].Add(partition);
                PlacementPolicy.Prefer(partition, to);
            }
        }

        return hasChanged;
    }

    /// <summary>
    /// Finds the reassignments that relieve a node, or null if none helps. An overloaded node may share no partition with an underloaded one; load is
    /// then passed along the shortest path between them. Each path reduces the sum of the squares of all nodes' work, so none is ever reversed under
    /// the same load.
    /// </summary>
    List<(Partition Partition, NodeUid To)>? FindTransferChain(NodeUid from)
    {
        var has = WorkOf(from);
        var margin = Work.Margin(has, _led[from].Count);
        if (has - _led.Keys.Where(n => _standing[n]).Select(WorkOf).DefaultIfEmpty(has).Min() < margin) return null;

        var cameBy = new Dictionary<NodeUid, NodeUid> { [from] = from };
        var reached = new List<NodeUid> { from };
        while (reached.Count > 0)
        {
            var next = new List<NodeUid>();
            foreach (var node in reached)
                foreach (var replica in Movable(node).SelectMany(p => p.Replicas.Skip(1)).Select(r => new NodeUid(r)))
                    if (_standing.GetValueOrDefault(replica) && cameBy.TryAdd(replica, node)) next.Add(replica);

            var best = next.Where(to => has - WorkOf(to) >= margin).Select(to => TransferChainTo(to, from, cameBy)).Where(w => w.Gain > 0)
                .OrderByDescending(w => w.Gain).FirstOrDefault();
            if (best.Way is not null) return best.Way;
            reached = next;
        }

        return null;
    }

    (List<(Partition Partition, NodeUid To)>? Way, double Gain) TransferChainTo(NodeUid to, NodeUid from, Dictionary<NodeUid, NodeUid> cameBy)
    {
        var nodes = new List<NodeUid>();
        for (var at = to; at != from; at = cameBy[at]) nodes.Insert(0, at);

        var way = new List<(Partition, NodeUid)>();
        var (has, gap) = (WorkOf(from), WorkOf(from) - WorkOf(to));
        var first = Shared(from, nodes[0]).Where(part => Work.Helps(part, gap, has, _led[from].Count)).DefaultIfEmpty().MaxBy(
            part => part * (gap - part));
        if (first == 0) return default;
        var (giver, gets, gain) = (from, 0.0, 0.0);
        foreach (var node in nodes)
        {
            // An intermediate node passes on about as much load as it receives.
            var given = Movable(giver).Where(p => p.Replicas.IndexOf(node.Value) > 0).MinBy(p => Math.Abs(_work.OfLeader(p.Id) - first))!;
            gain += Saved(giver, gets - _work.OfLeader(given.Id));
            way.Add((given, node));
            (giver, gets) = (node, _work.OfLeader(given.Id));
        }

        gain += Saved(to, gets);
        return gain >= first * gap / 2 ? (way, gain) : default;

        IEnumerable<double> Shared(NodeUid leader, NodeUid other) =>
            Movable(leader).Where(p => p.Replicas.IndexOf(other.Value) > 0).Select(p => _work.OfLeader(p.Id));

        double Saved(NodeUid node, double more) => (WorkOf(node) * WorkOf(node)) - ((WorkOf(node) + more) * (WorkOf(node) + more));
    }

    /// <summary>A partition whose leader an operator has chosen counts as work, but stays.</summary>
    IEnumerable<Partition> Movable(NodeUid node) => _led[node].Where(p => p.LeaderOrder == 0);

    double WorkOf(NodeUid node) => _led[node].Sum(p => _work.OfLeader(p.Id));
}
