using ActorCluster.Protocol;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Slows the clocks of a busy node's groups. A group with a stride of n gets only every nth tick of the node, so it causes fewer ticks and
/// heartbeats, and all its timeouts are n times as long. Without that, the delays of a node with many groups cause elections, which cause further
/// delays. This class is not thread-safe.
/// </summary>
/// <remarks>
/// Each node announces the stride that it needs, and a group uses the largest one among its members. A follower therefore never expects heartbeats
/// more often than its leader sends them. Safety does not depend on the stride, because ticks decide only when an election starts, and leases use the
/// real clock.
/// </remarks>
/// <param name="electionTicks">The minimum election timeout.</param>
sealed class TickPace(int electionTicks)
{
    /// <summary>The largest stride, which bounds how much later a busy node notices a failure.</summary>
    public const int MaxStride = 8;

    /// <summary>A node may have one unit of stride for this many groups. The elections of fewer groups do not overload it.</summary>
    public const int GroupsPerStride = 64;

    /// <summary>A stride falls by one after this many election timeouts, which is slow because the load returns with the ticks.</summary>
    const int TimeoutsPerDecrease = 10;

    /// <summary>What a node announces if its groups use every tick regardless of their peers.</summary>
    const int Fixed = 0;

    readonly SortedDictionary<NodeUid, int> _announced = [];
    int _ticksSinceDecrease;

    /// <summary>Gets the stride that this node needs.</summary>
    public int Own { get; private set; } = 1;

    /// <summary>Returns the largest stride that a node with this many groups may need.</summary>
    public static int LimitFor(int groups) => Math.Clamp(groups / GroupsPerStride, 1, MaxStride);

    /// <summary>Advances the node's clock by one tick.</summary>
    /// <param name="groups">The number of the node's groups.</param>
    /// <param name="delayTicks">How long work currently waits for a thread.</param>
    public void Tick(int groups, double delayTicks)
    {
        if (++_ticksSinceDecrease >= TimeoutsPerDecrease * electionTicks) Decrease();
        Raise((int)Math.Min(1 + delayTicks, LimitFor(groups)));
    }

    /// <summary>Slows down before this many groups elect a leader together, because the measured delay would show that too late.</summary>
    public void Expect(int elections) => Raise(LimitFor(elections));

    /// <summary>Records the stride that another node has announced.</summary>
    public void Hear(NodeUid peer, uint stride) => _announced[peer] = (int)Math.Min(stride, MaxStride);

    /// <summary>Returns the stride of a group, given its other members.</summary>
    public int StrideWith(ReadOnlySpan<NodeUid> peers)
    {
        var stride = Own;
        foreach (var peer in peers)
        {
            if (!_announced.TryGetValue(peer, out var announced)) continue;
            if (announced == Fixed) return 1;
            stride = Math.Max(stride, announced);
        }

        return stride;
    }

    /// <summary>Removes the nodes that no longer share a group with this node.</summary>
    public void Keep(IReadOnlySet<NodeUid> sharing)
    {
        if (_announced.Keys.All(sharing.Contains)) return;
        foreach (var stranger in _announced.Keys.Except(sharing).ToArray()) _announced.Remove(stranger);
    }

    void Raise(int stride) => Own = Math.Max(Own, stride);

    /// <summary>The announced strides fall too, so that a node that has stopped does not slow its groups forever.</summary>
    void Decrease()
    {
        _ticksSinceDecrease = 0;
        Own = Math.Max(1, Own - 1);
        foreach (var (peer, stride) in _announced.Where(announced => announced.Value > 1).ToArray()) _announced[peer] = stride - 1;
    }
}
