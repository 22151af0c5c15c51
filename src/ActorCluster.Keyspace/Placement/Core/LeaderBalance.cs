using ActorCluster.Protocol;

namespace ActorCluster.Keyspace;

/// <summary>Settings for <see cref="LeaderBalance"/>. Times are in milliseconds of the node's monotonic clock.</summary>
/// <param name="AfterMs">How long the preferred leader must be continuously healthy, with this node leading instead, before a transfer.</param>
/// <param name="MaxTransfers">The maximum number of leadership transfers at a time. Each one briefly pauses the partition's writes.</param>
public sealed record LeaderBalanceOptions(long AfterMs = 10_000, int MaxTransfers = 2);

/// <summary>
/// Decides which partitions this node transfers to their preferred leaders, which the map spreads evenly over the nodes. It acts slowly, because
/// flapping leadership costs more than unbalanced leadership.
/// </summary>
sealed class LeaderBalance(LeaderBalanceOptions? options = null)
{
    /// <summary>The interval between the attempts to execute an operator's new order. Each attempt briefly pauses the partition's writes.</summary>
    const long OrderRetryMs = 2000;

    readonly LeaderBalanceOptions _options = options ?? new LeaderBalanceOptions();
    readonly Dictionary<uint, (NodeUid Preferred, long Since)> _waiting = [];

    /// <summary>The operator's last order for each partition, until when it is new, and the time of its next attempt.</summary>
    Dictionary<uint, (ulong Order, long NewUntil, long NextAttempt)> _orders = [];

    /// <summary>Returns the leadership transfers that are due. A transfer that fails is retried after the same delay.</summary>
    /// <param name="nowMs">The current time.</param>
    /// <param name="self">This node.</param>
    /// <param name="led">The partitions that this node leads.</param>
    /// <param name="isWell">Returns whether a node is Up, reachable and fit.</param>
    public IReadOnlyList<(PartitionView Partition, NodeUid To)> Decide(
        long nowMs, NodeUid self, IEnumerable<PartitionView> led, Func<NodeUid, bool> isWell)
    {
        var displaced = led.Where(p => p.IsSettled && p.PreferredLeader != self && isWell(p.PreferredLeader)).ToDictionary(p => p.Id);
        foreach (var over in _waiting.Where(w => displaced.GetValueOrDefault(w.Key)?.PreferredLeader != w.Value.Preferred).Select(w => w.Key)
            .ToArray())
            _waiting.Remove(over);
        foreach (var partition in displaced.Values) _waiting.TryAdd(partition.Id, (partition.PreferredLeader, nowMs));

        var due = _waiting.Where(w => nowMs - w.Value.Since >= _options.AfterMs)
            .OrderBy(w => w.Value.Since).ThenBy(w => w.Key).Take(_options.MaxTransfers).Select(w => displaced[w.Key]).ToList();
        foreach (var partition in due) _waiting[partition.Id] = (partition.PreferredLeader, nowMs);
        var ordered = displaced.Values
            .Where(p => _orders.TryGetValue(p.Id, out var order) && nowMs < order.NewUntil && nowMs >= order.NextAttempt).ToList();
        foreach (var partition in ordered) _orders[partition.Id] = _orders[partition.Id] with { NextAttempt = nowMs + OrderRetryMs };
        return [.. due.Union(ordered).Select(p => (p, p.PreferredLeader))];
    }

    /// <summary>
    /// Notes the orders of all partitions, because this node may become the leader of one just after its order. A failover does not make an order new
    /// again, so the chosen leader then waits like any other.
    /// </summary>
    internal void NoteOrders(long nowMs, IEnumerable<PartitionView> partitions) => _orders = partitions.Where(p => p.LeaderOrder > 0).ToDictionary(
        p => p.Id,
        p => _orders.TryGetValue(p.Id, out var known) && known.Order == p.LeaderOrder ? known : (p.LeaderOrder, nowMs + _options.AfterMs, nowMs));
}
