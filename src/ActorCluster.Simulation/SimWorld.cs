using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster.Simulation;

/// <summary>
/// A deterministic simulation with one thread, one virtual clock and one queue of actions. The seed decides everything in a run. A random tie-break
/// orders actions that are due at the same time. All other randomness comes from a separate generator per concern, so that drawing an extra value for
/// one concern does not shift any other.
/// Invariant: time never goes backward, and only the thread that created the world steps it.
/// </summary>
sealed class SimWorld
{
    readonly PriorityQueue<Action, Due> _queue = new();
    readonly Xoshiro256 _tieBreaks;
    int _threadId = Environment.CurrentManagedThreadId;
    ulong _order;

    public SimWorld(ulong seed)
    {
        Seed = seed;
        _tieBreaks = RandomFor("world/tie-break");
    }

    public ulong Seed { get; }

    /// <summary>Gets the virtual time since the world began, in microseconds.</summary>
    public long NowMicros { get; private set; }

    /// <summary>Gets the number of actions that have been executed.</summary>
    public long Steps { get; private set; }

    /// <summary>Gets the trace, which holds a rolling hash and a bounded list of the latest events.</summary>
    public SimTrace Trace { get; } = new();

    /// <summary>Whether the current thread is the one that steps the world.</summary>
    internal bool IsHere => Environment.CurrentManagedThreadId == _threadId;

    /// <summary>The time at which the next action is due, or null if there is none.</summary>
    internal long? NextMicros => _queue.TryPeek(out _, out var due) ? due.AtMicros : null;

    /// <summary>Makes the current thread the one that steps the world. No other thread may be stepping it.</summary>
    internal void MoveHere() => _threadId = Environment.CurrentManagedThreadId;

    /// <summary>
    /// Returns the random number generator for one concern, such as "network/2-3" or "clock/1". It is the same for the same seed and name.
    /// </summary>
    public Xoshiro256 RandomFor(string concern) => new(Seed ^ StableHash.Of(concern));

    /// <summary>Schedules <paramref name="action"/> to run after a virtual delay.</summary>
    public void After(long delayMicros, Action action)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(delayMicros);
        _queue.Enqueue(action, new Due(NowMicros + delayMicros, _tieBreaks.NextUInt64(), _order++));
    }

    /// <summary>Executes the next action. Returns false if there is none.</summary>
    public bool Step()
    {
        Invariant.Check(IsHere, "a simulated world has one thread");
        if (!_queue.TryDequeue(out var action, out var due)) return false;
        NowMicros = due.AtMicros;
        Steps++;
        action();
        return true;
    }

    /// <summary>Steps until the condition holds, and returns true. Returns false if the time limit is reached or the queue is empty first.</summary>
    public bool RunUntil(Func<bool> condition, long untilMicros)
    {
        while (!condition())
        {
            if (!_queue.TryPeek(out _, out var due) || due.AtMicros > untilMicros) return false;
            Step();
        }

        return true;
    }

    /// <summary>
    /// The priority of an action. It is a dedicated type because the queue spends most of its time comparing, and tuples compare slowly.
    /// </summary>
    readonly record struct Due(long AtMicros, ulong TieBreak, ulong Order) : IComparable<Due>
    {
        public int CompareTo(Due other)
        {
            if (AtMicros != other.AtMicros) return AtMicros < other.AtMicros ? -1 : 1;
            return TieBreak != other.TieBreak ? TieBreak.CompareTo(other.TieBreak) : Order.CompareTo(other.Order);
        }
    }
}
