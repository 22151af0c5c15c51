using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>A process that this node has temporarily quarantined.</summary>
/// <param name="Address">The host:port at which the process responded.</param>
/// <param name="SystemId">The id of its actor system. The quarantine does not apply to another process at the same address.</param>
/// <param name="Reason">The human-readable evidence.</param>
/// <param name="SinceMs">When the quarantine began, on the node's monotonic clock.</param>
/// <param name="UntilMs">When the quarantine expires.</param>
public sealed record QuarantinedNode(string Address, string SystemId, string Reason, long SinceMs, long UntilMs);

/// <summary>
/// Raised when a process is quarantined. Its connections are closed and rejected, nothing is sent to its address, and no PID there resolves.
/// </summary>
sealed record NodeQuarantined(string Address, string SystemId, string Reason, long ForMs) : MembershipEvent;

/// <summary>Raised when a quarantine ends because it expired, an operator lifted it, or a member is now at the address.</summary>
sealed record QuarantineEnded(string Address, string SystemId, string Why) : MembershipEvent;

/// <summary>
/// Tracks the processes that this node has quarantined, and until when. The list is local and never gossiped, so no node can exclude a process on
/// behalf of others. It never contains the address of a responsive member or the actor system of any member.
/// </summary>
/// <param name="durationMs">How long a quarantine lasts.</param>
sealed class QuarantineList(long durationMs = QuarantineList.DefaultDurationMs)
{
    public const long DefaultDurationMs = 30_000;

    /// <summary>The maximum number of addresses. When another is added, the quarantine that would expire first is ended.</summary>
    public const int MaxNodes = 1024;

    readonly SortedDictionary<string, QuarantinedNode> _nodes = new(StringComparer.Ordinal);
    readonly EventBacklog _events = new();

    /// <summary>Gets all quarantined processes, ordered by address.</summary>
    public IReadOnlyCollection<QuarantinedNode> Nodes => _nodes.Values;

    public bool Holds(string address) => _nodes.ContainsKey(address);

    /// <summary>
    /// Returns whether a quarantine would affect a member: either by the address, while the member responds there, or by the actor system id, which
    /// any process can claim.
    /// </summary>
    public static bool WouldMeet(MembershipSnapshot members, string address, string systemId) => members.Members.Values.Any(m =>
        (m.IsActive && string.Equals(m.Address, address, StringComparison.Ordinal))
        || (m.State != MemberState.Removed && string.Equals(m.Node.SystemId, systemId, StringComparison.Ordinal)));

    /// <summary>Returns and clears the events since the last call.</summary>
    public IReadOnlyList<MembershipEvent> DrainEvents() => _events.Drain();

    /// <summary>Starts a quarantine. An existing quarantine of the same process continues unchanged.</summary>
    public void Put(string address, string systemId, string reason, long nowMs)
    {
        if (_nodes.TryGetValue(address, out var known))
        {
            if (string.Equals(known.SystemId, systemId, StringComparison.Ordinal)) return;
            End(known, "another process responds at that address");
        }

        if (_nodes.Count >= MaxNodes) End(_nodes.Values.MinBy(n => n.UntilMs)!, $"more than {MaxNodes} nodes are in quarantine");
        _nodes[address] = new QuarantinedNode(address, systemId, reason, nowMs, nowMs + durationMs);
        _events.Add(new NodeQuarantined(address, systemId, reason, durationMs));
    }

    /// <summary>Ends a quarantine before it expires.</summary>
    /// <returns>True if the address was quarantined.</returns>
    public bool Lift(string address, string why)
    {
        if (!_nodes.TryGetValue(address, out var node)) return false;
        End(node, why);
        return true;
    }

    /// <summary>Ends the quarantines that have expired.</summary>
    public void Tick(long nowMs)
    {
        foreach (var over in _nodes.Values.Where(n => nowMs >= n.UntilMs).ToArray()) End(over, "the quarantine expired");
    }

    void End(QuarantinedNode node, string why)
    {
        _nodes.Remove(node.Address);
        _events.Add(new QuarantineEnded(node.Address, node.SystemId, why));
    }
}
