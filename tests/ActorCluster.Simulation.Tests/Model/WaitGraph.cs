namespace ActorCluster.Simulation.Tests.Model;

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

        // A callback waits for its siblings.
        var waiting = scope.Waiting(grain);
        if (waiting is { Interleaves: false }) inner = Lock(inner, waiting);
        if (waiting?.Work == frame.Work) return inner;

        if (scope.Transaction is { } transaction)
        {
            Wait(inner, grain);
            // Parallel calls can acquire the grains of a transaction in any order.
            foreach (var held in transaction.Held.Where(held => held != grain))
            {
                _edges.Add(new(held, grain, frame.Call, Yields: true));
                _edges.Add(new(grain, held, frame.Call, Yields: true));
            }

            transaction.Held.Add(grain);
            return Lock(inner, (transaction, grain));
        }

        if (frame.Interleaves) Wait(inner, grain);
        return frame.Interleaves || frame.IsReadOnly ? inner : Lock(inner, grain);
    }

    /// <summary>Returns a call in a cycle of concurrent waits. A cycle of transactions alone ends with a retry.</summary>
    public Step? FindDeadlock(Causality order)
    {
        return _edges.FindLast(edge => !edge.Yields && Closes(edge, edge.Wanted, []))?.Call;

        bool Closes(Edge first, object wanted, HashSet<object> visited) => wanted.Equals(first.Held)
            || (visited.Add(wanted) && _edges.Any(next =>
                next.Held.Equals(wanted) && order.AreConcurrent(first.Call.Id, next.Call.Id) && Closes(first, next.Wanted, visited)));
    }

    Scope Lock(Scope scope, object wanted)
    {
        Wait(scope, wanted);
        return scope with { Locks = scope.Locks.Add(wanted) };
    }

    void Wait(Scope scope, object wanted) =>
        _edges.AddRange(scope.Locks.Select(held => new Edge(held, wanted, scope.Handler.Call, Yields: false)));

    sealed record Edge(object Held, object Wanted, Step Call, bool Yields);
}
