using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Execution;

/// <summary>A cycle of turns that wait for one another.</summary>
/// <param name="Victim">The index of the blocked call whose failure breaks the cycle.</param>
/// <param name="Turns">The turns, each of which waits for the next. The first one is also the last.</param>
sealed record WaitCycle(int Victim, IReadOnlyList<TurnRef> Turns);

/// <summary>
/// Finds out whether a turn waits for itself, by following the wait-for graph backward. A blocked call names the turns that wait for it, and each
/// of those turns names the calls that it blocks. The edges are thus known already, and no call has to register one.
/// </summary>
/// <remarks>
/// Every blocking grain in a cycle searches, but only the one with the highest name gets all the way around, so exactly one call fails.
/// </remarks>
sealed class CycleSearch
{
    readonly TurnRef? _origin;
    readonly Stack<Step> _pending = new();
    readonly Dictionary<TurnRef, bool> _isRunning = [];

    /// <param name="origin">The writing turn of the grain that searches, or null to visit all waiting turns.</param>
    /// <param name="blocked">The chains of the calls that it blocks, oldest first.</param>
    public CycleSearch(TurnRef? origin, IReadOnlyList<CallChain> blocked)
    {
        _origin = origin;
        for (var i = blocked.Count - 1; i >= 0; i--) Push(new Step(i, blocked[i], blocked[i].Turns.Count - 1, null));
    }

    public WaitCycle? Found { get; private set; }

    /// <summary>Returns the turn whose waiters must be passed to <see cref="Add"/>, or null when the search has ended.</summary>
    public TurnRef? Next()
    {
        while (_pending.TryPeek(out var step))
        {
            if (step.Turn.Equals(_origin))
            {
                Found = new WaitCycle(step.Victim, [.. step.Path(), step.Turn]);
                return null;
            }

            if (!_isRunning.TryGetValue(step.Turn, out var isRunning)) return _isRunning.Count < GrainLimits.DeadlockTurns ? step.Turn : null;
            _pending.Pop();
            // A turn that has returned did not await its call, so its own callers do not wait for that call either.
            if (isRunning) Push(step with { Index = step.Index - 1, WaitsFor = step });
        }

        return null;
    }

    public void Add(TurnWaiters waiters)
    {
        var step = _pending.Peek();
        _isRunning[step.Turn] = waiters.IsRunning;
        if (_origin is not null && string.CompareOrdinal(NameOf(step.Turn), NameOf(_origin)) > 0) return;
        foreach (var chain in waiters.Blocked.Reverse()) Push(new Step(step.Victim, chain, chain.Turns.Count - 1, step));
    }

    public static string NameOf(TurnRef turn) => $"{turn.Kind}/{turn.Identity}";

    void Push(Step step)
    {
        if (step.Index >= 0) _pending.Push(step);
    }

    sealed record Step(int Victim, CallChain Chain, int Index, Step? WaitsFor)
    {
        public TurnRef Turn => Chain.Turns[Index];

        public IEnumerable<TurnRef> Path()
        {
            for (var step = this; step is not null; step = step.WaitsFor) yield return step.Turn;
        }
    }
}
