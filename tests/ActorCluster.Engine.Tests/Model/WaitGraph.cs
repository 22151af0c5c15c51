namespace ActorCluster.Engine.Tests.Model;

/// <summary>Finds the programs that can deadlock in some schedule, in which any call of the cycle may fail.</summary>
sealed class WaitGraph
{
    readonly List<Edge> _edges = [];

    /// <summary>Records what a handler waits for before it starts, and returns the scope of its body.</summary>
    public Scope Enter(Frame frame, Scope scope)
    {
        var inner = scope with { Chain = scope.Chain.Add(frame) };
        var grain = frame.Grain;
        if (grain.Form == Form.Worker) return inner;

        // A callback waits for the other callbacks of the innermost exclusive handler.
        if (scope.Chain.FindLast(outer => outer.Grain == grain && outer.IsExclusive) is { } owner) return Queue(inner, owner);
        if (scope.Transaction is not { } transaction) return frame.IsExclusive || frame.Interleaves ? Queue(inner, grain) : inner;

        if (scope.Waiting(grain)?.Work != transaction) Hold(inner, transaction);
        return Queue(inner, (transaction, grain));
    }

    /// <summary>Returns a call in a cycle of concurrent waits. A cycle of transactions alone ends with a retry.</summary>
    public Step? FindDeadlock(Causality order)
    {
        return _edges.FindLast(edge => !edge.Yields && Closes(edge, edge.Wanted, []))?.Call;

        bool Closes(Edge first, object wanted, HashSet<object> visited) => wanted.Equals(first.Held)
            || (visited.Add(wanted) && _edges.Any(next =>
                next.Held.Equals(wanted) && order.AreConcurrent(first.Call.Id, next.Call.Id) && Closes(first, next.Wanted, visited)));
    }

    void Hold(Scope scope, Work transaction)
    {
        var (grain, call) = (scope.Handler.Grain, scope.Handler.Call);
        Wait(scope, grain);
        // Parallel calls can acquire the grains of a transaction in any order.
        foreach (var held in transaction.Held.Where(held => held != grain))
        {
            _edges.Add(new(held, grain, call, Yields: true));
            _edges.Add(new(grain, held, call, Yields: true));
        }

        transaction.Held.Add(grain);
    }

    Scope Queue(Scope scope, object wanted)
    {
        Wait(scope, wanted);
        return scope.Handler.IsExclusive ? scope with { Locks = scope.Locks.Add(wanted) } : scope;
    }

    void Wait(Scope scope, object wanted) =>
        _edges.AddRange(scope.Locks.Select(held => new Edge(held, wanted, scope.Handler.Call, Yields: false)));

    sealed record Edge(object Held, object Wanted, Step Call, bool Yields);
}
