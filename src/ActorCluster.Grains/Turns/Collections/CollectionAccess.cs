namespace ActorCluster.Grains.Turns;

/// <summary>Opens one collection in the running turn. Each operation holds the turn's lock, so a handler's parallel code can use it.</summary>
sealed class CollectionAccess(ReplicatedGrain grain, string name, string shape)
{
    public string Name => name;

    /// <summary>Returns the lock, which the caller holds for as long as it uses the items.</summary>
    /// <exception cref="InvalidOperationException">No turn is running, or the grain cannot use collections.</exception>
    public WorkLock Open(out CollectionOfTurn items)
    {
        var turn = grain.LockWork(GrainMember.Collection);
        try
        {
            items = turn.Collections.Open(name, shape);
            return turn;
        }
        catch
        {
            turn.Dispose();
            throw;
        }
    }

    /// <summary>Returns a sequence that holds the lock while it advances, but not while the caller uses an item.</summary>
    public IEnumerable<T> Enumerate<T>(Func<CollectionOfTurn, IEnumerable<T>> read)
    {
        using var items = Begin(read);
        while (MoveNext(items)) yield return items.Current;
    }

    IEnumerator<T> Begin<T>(Func<CollectionOfTurn, IEnumerable<T>> read)
    {
        using var turn = Open(out var items);
        return read(items).GetEnumerator();
    }

    bool MoveNext<T>(IEnumerator<T> items)
    {
        using var turn = grain.LockWork();
        return items.MoveNext();
    }
}
