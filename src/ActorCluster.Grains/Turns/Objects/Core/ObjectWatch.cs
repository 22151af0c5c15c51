using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>A field or a delegate, in which application code can keep objects from one turn to the next.</summary>
/// <param name="Name">Its name in messages.</param>
/// <param name="ValueIn">Reads it from its owner.</param>
/// <param name="Search">Follows its references.</param>
record Holder(string Name, Func<object, object?> ValueIn, ReferenceSearch Search)
{
    /// <summary>Gets whether other code may change its objects at any time, also during a turn.</summary>
    public virtual bool IsShared => false;
}

/// <summary>The parts of earlier copies that some holders refer to. Between turns, it remembers nothing about any other object.</summary>
sealed class ObjectWatch(ReplicatedGrain grain, object owner, IReadOnlyList<Holder> holders)
{
    /// <summary>The number of objects in one holder from which its search takes longer than a commit.</summary>
    const int SlowSearch = 50_000;

    Dictionary<object, KeptObject>? _kept;

    /// <summary>What the code had when the open writing turn began. These objects are its own, even if the turn stores them.</summary>
    ReachedObjects? _own;

    public bool IsEmpty => _kept is not { Count: > 0 };

    /// <summary>Accepts all objects as they are now.</summary>
    public void Rebase()
    {
        if (_kept is null) return;
        foreach (var kept in _kept.Values) kept.Rebase();
    }

    /// <inheritdoc cref="KeptObject.NoteOutsideChanges"/>
    public void NoteOutsideChanges(bool areExpected = false)
    {
        if (_kept is null) return;
        foreach (var kept in _kept.Values) kept.NoteOutsideChanges(areExpected);
    }

    /// <summary>Lists the code's own objects before a turn that can store them.</summary>
    public void BeginWrite()
    {
        EndWrite();
        _own = ReachedObjects.Rent();
        for (var i = 0; i < holders.Count; i++) Search(holders[i], _own, TurnParts.None);
    }

    public void EndWrite()
    {
        _own?.Dispose();
        _own = null;
    }

    /// <summary>Returns the changes that a turn does not store, and accepts them.</summary>
    public IEnumerable<LostChange> TakeLostChanges(TurnParts current)
    {
        if (_kept is null) return [];
        List<LostChange> lost = [];
        foreach (var kept in _kept.Values)
            if (kept.TakeLostChange(current) is { } change) lost.Add(change);
        return lost;
    }

    /// <summary>Finds the parts of a turn's copies that are kept from now on, and forgets those that the search no longer reaches.</summary>
    public void Update(TurnParts current)
    {
        using var reached = ReachedObjects.Rent();
        for (var i = 0; i < holders.Count; i++) Search(holders[i], reached, current);
        if (_kept is null) return;
        foreach (var (value, _) in _kept)
            if (!reached.Contains(value)) _kept.Remove(value);
    }

    void Search(Holder holder, ReachedObjects reached, TurnParts current)
    {
        var before = reached.Count;
        reached.Search(
            holder.ValueIn(owner), SearchLimit.Complete, (Watch: this, holder, current),
            static (value, reached, state) => state.Watch.Visit(value, reached, state.holder, state.current));
        if (reached.Count - before >= SlowSearch) grain.FaultLog?.SearchIsSlow(grain.Kind, holder.Name, reached.Count - before);
    }

    void Visit(object value, ReachedObjects reached, Holder holder, TurnParts current)
    {
        if (_kept is not null && _kept.TryGetValue(value, out var kept))
        {
            kept.Holder = holder.Name;
            kept.FollowIfStored(current);
        }
        else if (value is not ValueType && current.OriginOf(value) is { } copy && CanChange(value.GetType()))
        {
            Keep(value, copy, holder, current);
        }
        else
        {
            holder.Search.Follow(value, reached);
        }
    }

    static bool CanChange(Type type)
    {
        var isFixedCollection = type.Namespace is "System.Collections.Immutable" or "System.Collections.Frozen";
        return isFixedCollection ? LinkReaders.Of(type) is not null : !ObjectLayout.OfType(type).IsImmutable;
    }

    void Keep(object part, WorkingCopy copy, Holder holder, TurnParts current)
    {
        var isOwn = _own?.Contains(part) == true;
        copy.IsKept = true;
        _kept ??= new(ReferenceEqualityComparer.Instance);
        _kept[part] = new KeptObject(part, copy, current)
        {
            Holder = holder.Name,
            IsBorrowed = isOwn,
            MayBeShared = isOwn,
            BelongsToService = isOwn && holder.IsShared,
        };
    }
}
