using ActorCluster.Keyspace.Loads;
using ActorCluster.Keyspace.Space;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>Settings for <see cref="PlacementPolicy"/>.</summary>
/// <param name="MaxChanges">
/// The maximum number of partitions whose replicas change at a time. Each change copies a partition over the network.
/// </param>
sealed record PlacementOptions(int MaxChanges = 4)
{
    /// <summary>The maximum number of bytes of state in transit for rebalancing. One partition may always move, regardless of its size.</summary>
    public long MaxMovedBytes { get; init; } = 256L << 20;

    /// <summary>
    /// Gets whether a cluster with more nodes than <see cref="MaxChanges"/> changes one partition for each node at a time. That limit then applies
    /// to the replicas that one node receives, and <see cref="MaxMovedBytes"/> grows in proportion.
    /// </summary>
    internal bool GrowsWithNodes { get; init; }
}

/// <summary>
/// Plans which nodes hold each partition's replicas as members change. It replaces the replicas of members that leave or are removed, adds missing
/// ones when nodes join, and spreads replicas over zones. It then moves a few replicas at a time from the busiest nodes to the idlest, and does the
/// same for preferred leaders. It is a pure function of members, map and load, so the next coordinator leader reaches the same plan.
/// </summary>
sealed class PlacementPolicy(PlacementOptions? options = null)
{
    readonly PlacementOptions _options = options ?? new PlacementOptions();

    /// <summary>Returns the next version of a map, or null if nothing needs to change now.</summary>
    /// <param name="map">The current map.</param>
    /// <param name="standing">The members that stay, by UID, with true for those that can take a new replica (Up and reachable).</param>
    /// <param name="leaving">The members that are giving up their replicas and take part in the handoff.</param>
    /// <param name="zones">The members' zones, each of which may fail as a whole. Replicas are spread over zones before nodes are balanced.</param>
    /// <param name="loads">The partitions' loads, or null to treat all as idle and balance by count.</param>
    /// <param name="mayEvenOut">False to repair only missing or endangered replicas, because the loads are not known yet.</param>
    public PartitionMap? Plan(
        PartitionMapView map,
        IReadOnlyDictionary<NodeUid, bool> standing,
        IReadOnlySet<NodeUid>? leaving = null,
        IReadOnlyDictionary<NodeUid, string>? zones = null,
        IReadOnlyDictionary<uint, PartitionLoad>? loads = null, bool mayEvenOut = true) =>
        PlanWithin(space: null, map, standing, leaving, zones, loads, mayEvenOut);

    /// <summary>Works like <see cref="Plan"/>, and places no replica on a node that lacks the space for it.</summary>
    internal PartitionMap? PlanWithin(
        ClusterSpace? space,
        PartitionMapView map,
        IReadOnlyDictionary<NodeUid, bool> standing,
        IReadOnlySet<NodeUid>? leaving = null,
        IReadOnlyDictionary<NodeUid, string>? zones = null,
        IReadOnlyDictionary<uint, PartitionLoad>? loads = null, bool mayEvenOut = true)
    {
        var maxChanges = _options.GrowsWithNodes ? Math.Max(_options.MaxChanges, standing.Count(node => node.Value)) : _options.MaxChanges;
        var work = new Work(loads ?? new Dictionary<uint, PartitionLoad>(), map.ReplicationFactor);
        var plan = new Draft(map, standing, leaving ?? new HashSet<NodeUid>(), zones ?? new Dictionary<NodeUid, string>(), work)
        {
            Space = space?.Copy(),
        };
        var free = maxChanges - map.Partitions.Count(p => !p.IsSettled);
        foreach (var partition in map.Partitions)
        {
            // A change that waits for a permanently removed node would never finish, so it is replaced regardless of other changes in progress.
            var isStuck = !partition.IsSettled && partition.Replicas.Any(r => !standing.ContainsKey(r));
            // A group that is shrinking because members leave must keep their copies when they stay after all.
            var isReplaced = isStuck || (partition.Replicas.Count < map.ReplicationFactor
                && partition.Holders.Any(h => standing.GetValueOrDefault(h) && !partition.HasReplica(h)));
            if (!isReplaced && (!partition.IsSettled || free <= 0)) continue;
            if (plan.Repair(partition, isReplaced ? int.MaxValue : _options.MaxChanges) && !isReplaced) free--;
        }

        // Rebalancing is only an optimization, so skip it while any replica is missing or moving.
        if (plan.HasChanges || !map.Partitions.All(p => p.IsSettled)) return plan.Result;
        plan.SpreadOverZones();
        if (!plan.HasChanges && mayEvenOut) plan.EvenOut(_options, maxChanges);
        if (!plan.HasChanges && mayEvenOut) plan.EvenOutLeaders();
        return plan.Result;
    }

    /// <summary>A draft of the next map, with the work that each node would have under it.</summary>
    sealed class Draft
    {
        readonly PartitionMapView _before;
        readonly IReadOnlyDictionary<NodeUid, bool> _standing;
        readonly Work _work;
        readonly SortedDictionary<NodeUid, (double Work, int Replicas)> _load = [];

        /// <summary>The number of replicas that each node is receiving.</summary>
        readonly Dictionary<NodeUid, int> _arriving = [];

        readonly IReadOnlySet<NodeUid> _leaving;
        readonly IReadOnlyDictionary<NodeUid, string> _zones;

        public Draft(
            PartitionMapView before,
            IReadOnlyDictionary<NodeUid, bool> standing,
            IReadOnlySet<NodeUid> leaving,
            IReadOnlyDictionary<NodeUid, string> zones,
            Work work)
        {
            _work = work;
            _zones = zones;
            _before = before;
            _standing = standing;
            _leaving = leaving;
            foreach (var (node, _) in standing) _load[node] = default;
            foreach (var partition in before.Partitions)
                foreach (var replica in partition.Replicas.Where(_load.ContainsKey)) Give(replica, partition, 1);
            foreach (var node in before.Partitions.Where(p => !p.IsSettled).SelectMany(p => p.Replicas.Except(p.Holders)))
                _arriving[node] = _arriving.GetValueOrDefault(node) + 1;
            Map = before.Map.Clone();
            Map.Version++;
        }

        PartitionMap Map { get; }

        /// <summary>Gets the space that the nodes would use under the draft, or null if it is not known.</summary>
        public ClusterSpace? Space { get; init; }

        public bool HasChanges { get; private set; }

        /// <summary>The new map, or null if nothing changes.</summary>
        public PartitionMap? Result => HasChanges ? Map : null;

        /// <summary>
        /// Replaces the replicas of removed or leaving members and adds missing ones. Returns false if there is nothing to do or no node can take a
        /// replica, or if the best node is already receiving <paramref name="maxArriving"/> replicas.
        /// </summary>
        public bool Repair(PartitionView partition, int maxArriving)
        {
            var replicas = partition.Replicas.Where(_standing.ContainsKey).ToList();
            while (replicas.Count < _before.ReplicationFactor && BestBeside(partition, replicas, ClusterSpace.RepairShare) is { } node)
            {
                if (replicas.All(partition.HasReplica) && _arriving.GetValueOrDefault(node) >= maxArriving) return false;
                replicas.Add(node);
                Send(partition, node);
            }

            // A leaving member keeps a replica that only lacks space elsewhere, so its drain waits until an operator adds capacity.
            if (replicas.Count < _before.ReplicationFactor && _standing.Any(other => other.Value && !replicas.Contains(other.Key)))
            {
                var kept = partition.Replicas.Where(_leaving.Contains).Take(_before.ReplicationFactor - replicas.Count).ToList();
                replicas.AddRange(kept);
                if (kept.Count > 0 && replicas.All(partition.HasReplica)) return false;
            }

            if (replicas.Count == 0 || replicas.SequenceEqual(partition.Replicas)) return false;

            // A removed member that no node can replace stays on the list, unless dropping it lowers the quorum (two remaining replicas of three need
            // both votes either way); the next node that joins replaces it. Any other leaving one is dropped: it is still available to help with
            // the change, and the group must not depend on it after it stops. A member that is lost before a change to it completes is dropped too:
            // that change would never finish, would block leaving members, and would occupy one of the change slots.
            if (partition.IsSettled && replicas.Count < partition.Replicas.Count && !partition.Replicas.Any(_leaving.Contains)
                && QuorumMath.Majority(replicas.Count) >= QuorumMath.Majority(partition.Replicas.Count))
                return false;
            Change(partition, replicas);
            RememberLosses(partition, replicas);
            return true;
        }

        /// <summary>
        /// Records the lost members that no new replica replaces. Otherwise, a partition that drops them would look like one that is small on
        /// purpose.
        /// </summary>
        void RememberLosses(PartitionView partition, List<NodeUid> replicas)
        {
            var dropped = partition.Replicas.Where(node => !_standing.ContainsKey(node) && !_leaving.Contains(node));
            var replacements = replicas.Count(node => !partition.HasReplica(node) && !partition.Lost.Contains(node));
            var lost = partition.Lost.Union(dropped).Except(replicas).Skip(replacements).Take(_before.ReplicationFactor - replicas.Count);
            var changed = Map.Partitions.Single(p => p.Id == partition.Id);
            changed.Lost.Clear();
            changed.Lost.AddRange(lost.Select(node => node.Value));
        }

        /// <summary>
        /// Moves one replica from a zone with too many of its partition's replicas to another zone with capacity, so that a majority survives the
        /// loss of a zone.
        /// </summary>
        public void SpreadOverZones()
        {
            if (_standing.Keys.Select(ZoneOf).Distinct().Take(2).Count() < 2) return;
            foreach (var partition in _before.Partitions)
            {
                // Among the replicas in a crowded zone, pick the last, because the first is the preferred leader.
                var from = partition.Replicas.Where(r => _standing.GetValueOrDefault(r)).Reverse().DefaultIfEmpty().MaxBy(
                    r => InZoneOf(r, partition.Replicas));
                var crowd = InZoneOf(from, partition.Replicas);
                if (from.IsNone || crowd < 2 || BestBeside(partition, partition.Replicas, ClusterSpace.RepairShare) is not { } to) continue;
                if (InZoneOf(to, partition.Replicas) + 2 > crowd) continue;
                Change(partition, [.. partition.Replicas.Select(r => r == from ? to : r)]);
                return;
            }
        }

        /// <summary>
        /// Moves a few replicas from busy nodes to idle ones, as long as that improves node balance without worsening zone balance.
        /// </summary>
        public void EvenOut(PlacementOptions options, int maxChanges)
        {
            var moved = new HashSet<uint>();
            var bytes = 0L;
            while (moved.Count < maxChanges && BestMove(moved) is var (partition, from, to))
            {
                bytes += _work.StateBytes(partition.Id);
                if (moved.Count > 0 && bytes > (double)options.MaxMovedBytes * maxChanges / options.MaxChanges) return;
                if (_arriving.GetValueOrDefault(to) >= options.MaxChanges) return;
                moved.Add(partition.Id);
                Give(from, partition, -1);
                Send(partition, to);
                Change(partition, [.. partition.Replicas.Select(r => r == from ? to : r)]);
            }
        }

        /// <summary>
        /// Returns the move that best relieves the busiest node that can be relieved. Each move reduces the sum of the squares of all nodes' work, so
        /// none is ever reversed under the same load.
        /// </summary>
        (PartitionView Partition, NodeUid From, NodeUid To)? BestMove(HashSet<uint> moved)
        {
            var idlest = _load.Where(l => _standing[l.Key]).Select(l => l.Value.Work).DefaultIfEmpty().Min();
            foreach (var (from, has) in _load.Where(l => _standing[l.Key]).OrderByDescending(l => l.Value.Work))
            {
                var margin = Work.Margin(has.Work, has.Replicas);
                if (has.Work - idlest < margin) continue;
                (PartitionView, NodeUid, NodeUid)? best = null;
                var most = 0.0;
                foreach (var partition in _before.Partitions.Where(p => p.HasReplica(from) && !moved.Contains(p.Id)))
                {
                    var others = partition.Replicas.Where(r => r != from).ToList();
                    if (BestBeside(partition, others, ClusterSpace.BalanceShare, from) is not { } to) continue;
                    if (InZoneOf(to, others) > InZoneOf(from, others)) continue;
                    var (part, gap) = (_work.OfReplica(partition.Id), has.Work - _load[to].Work);
                    if (gap < margin || !Work.Helps(part, gap, has.Work, has.Replicas) || part * (gap - part) <= most) continue;
                    (best, most) = ((partition, from, to), part * (gap - part));
                }

                if (best is not null) return best;
            }

            return null;
        }

        public void EvenOutLeaders() => HasChanges |= new PreferredLeaders(Map, _standing, _work).EvenOut();

        /// <summary>
        /// Returns the best node for an additional replica: the least loaded node in the zone with the fewest of the given replicas, among
        /// those that it would not fill beyond a share of their space.
        /// </summary>
        NodeUid? BestBeside(PartitionView partition, IReadOnlyList<NodeUid> replicas, double share, NodeUid except = default)
        {
            NodeUid? best = null;
            var least = (InZone: int.MaxValue, Work: double.MaxValue);
            foreach (var (node, load) in _load)
            {
                if (!_standing[node] || node == except || replicas.Contains(node)) continue;
                var rank = (InZoneOf(node, replicas), load.Work);
                if (rank.CompareTo(least) < 0 && Space?.Fits(partition, node, share) != false) (best, least) = (node, rank);
            }

            return best;
        }

        int InZoneOf(NodeUid node, IReadOnlyList<NodeUid> replicas)
        {
            var zone = ZoneOf(node);
            return replicas.Count(r => ZoneOf(r) == zone);
        }

        string ZoneOf(NodeUid node) => _zones.GetValueOrDefault(node, "");

        /// <summary>Counts a replica that a node is to receive.</summary>
        void Send(PartitionView partition, NodeUid node)
        {
            Give(node, partition, 1);
            Space?.Add(partition, node);
            _arriving[node] = _arriving.GetValueOrDefault(node) + 1;
        }

        /// <summary>Adds a replica to a node's load, or removes one if the count is -1.</summary>
        void Give(NodeUid node, PartitionView partition, int replicas) =>
            _load[node] = (_load[node].Work + (replicas * _work.OfReplica(partition.Id)), _load[node].Replicas + replicas);

        void Change(PartitionView partition, List<NodeUid> replicas)
        {
            HasChanges = true;
            // If there are too many holders, former members are dropped first. Their replicas are not deleted by that, only no longer opened.
            Replace(Map, partition, replicas, holder => _standing.ContainsKey(holder) || _leaving.Contains(holder));
        }
    }

    /// <summary>Returns the next version of a map, in which a partition has different replicas.</summary>
    internal static PartitionMap WithReplicas(PartitionMapView before, PartitionView partition, IReadOnlyList<NodeUid> replicas)
    {
        var map = before.Map.Clone();
        map.Version++;
        Replace(map, partition, replicas, static _ => true);
        return map;
    }

    /// <summary>Makes a replica the preferred leader by listing it first.</summary>
    internal static void Prefer(Partition partition, NodeUid leader)
    {
        KeepFounders(partition);
        partition.Replicas.Remove(leader.Value);
        partition.Replicas.Insert(0, leader.Value);
    }

    /// <summary>
    /// Records the founders before the replica list first changes. Until then, that list and its order are the only record of them.
    /// </summary>
    static void KeepFounders(Partition partition)
    {
        if (partition.Founders.Count == 0) partition.Founders.AddRange(partition.Replicas);
    }

    internal static void Replace(PartitionMap map, PartitionView partition, IReadOnlyList<NodeUid> replicas, Func<NodeUid, bool> isMember)
    {
        var changed = map.Partitions.Single(p => p.Id == partition.Id);
        KeepFounders(changed);
        if (replicas[0] != partition.PreferredLeader) changed.LeaderOrder = 0;

        // Include the nodes of an abandoned change, because they may already be voters.
        var holders = partition.Holders.Concat(partition.Replicas).Distinct().OrderByDescending(isMember).Take(PartitionMapView.MaxHolders)
            .Select(h => h.Value).ToList();
        changed.Holders.Clear();
        changed.Holders.AddRange(holders);
        changed.Replicas.Clear();
        changed.Replicas.AddRange(replicas.Select(r => r.Value));
        changed.ReplicasVersion++;
    }
}
