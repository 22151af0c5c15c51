namespace ActorCluster.Grains.Turns;

/// <summary>The copies that a turn has left, with which a later turn can continue if it begins from the same data.</summary>
sealed record Checkpoint(GrainBasis Basis, WorkingCopy.Snapshot? State, List<CapturedValue> Values)
{
    /// <summary>Gets the objects of the copies, if suspended methods share them.</summary>
    public IReadOnlySet<object>? Parts { get; init; }

    public bool Matches(GrainBasis basis) => basis.Collections == Basis.Collections && basis.State.Equals(Basis.State);

    /// <summary>Returns whether the objects have changed. No later turn may have saved them.</summary>
    public bool HasChanged()
    {
        try
        {
            return State?.Copy.IsUnchanged() == false || Values.Exists(value => !value.Snapshot.Copy.IsUnchanged());
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return true; // The data cannot be serialized as it is now.
        }
    }

    /// <summary>Undoes all later changes of the objects, and returns false if a part of them remains.</summary>
    public bool TryRestore() => State?.TryRestore() != false && Values.TrueForAll(value => value.Snapshot.TryRestore());
}

/// <summary>The claim of a suspended method on the state and the collection values that it may refer to.</summary>
sealed class ObjectClaim
{
    volatile bool _isReleased;

    /// <summary>Gets whether other turns use the same objects. Otherwise, the objects stay valid only until another turn changes the data.</summary>
    public bool IsShared { get; init; } = true;

    public HashSet<object?> Values { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>Gets or sets the objects of a claim that is not shared.</summary>
    public Checkpoint? Own { get; set; }

    /// <summary>Gets or sets whether no other turn gets <see cref="Own"/>, so that any change in it is the method's.</summary>
    public bool IsSoleOwner { get; set; }

    /// <summary>Gets or sets whether the objects were replaced, because a change to them could not be undone.</summary>
    public bool IsOutdated { get; set; }

    public bool IsReleased => _isReleased;

    /// <summary>Ends the claim. This is safe from any thread.</summary>
    public void Release() => _isReleased = true;
}

/// <summary>
/// The objects that all writing turns share while methods are suspended, so that references stay valid across an await.
/// A method can also change them between turns, for example after <c>ConfigureAwait(false)</c>. The next turn commits that change.
/// Invariant: a turn never sees the changes of a failed turn, and a change between turns is either committed or fails the suspended methods.
/// </summary>
/// <param name="grain">The grain.</param>
/// <param name="fields">Its fields, or null if they hold only services.</param>
sealed class SharedObjects(ReplicatedGrain grain, GrainFields? fields)
{
    /// <summary>A larger field may refer to any object.</summary>
    static readonly SearchLimit Limit = new(10_000, 10_000);

    readonly HashSet<ObjectClaim> _claims = [];

    /// <summary>The objects before and after the last turn, whose commit may still fail.</summary>
    Checkpoint? _before, _after;

    UnitOfWork? _borrower;

    /// <summary>Whether the last turn began with changes that were made between turns.</summary>
    bool _hasAdoptedChanges;

    /// <summary>The tasks and channels that the grain's fields held after the last turn. The next turn can pass an object through them.</summary>
    List<object>? _signals = [];

    /// <summary>The shared objects as the previous call of the open turn has left them, if that turn is a transaction's.</summary>
    IReadOnlySet<object>? _partsInTurn;

    /// <summary>Drops the claims that were released, and returns whether any remain.</summary>
    public bool IsClaimed()
    {
        _claims.RemoveWhere(static claim => claim.IsReleased);
        return _claims.Count > 0;
    }

    public void LendTo(UnitOfWork work)
    {
        _borrower = work;
        var hasChanged = _after?.HasChanged() == true;
        if (_after?.Matches(work.Basis) == true) _before = _after;
        else if (hasChanged || !TryUndoLastTurn()) _before = null;
        _after = null;
        _hasAdoptedChanges = hasChanged;
        _partsInTurn = null;
        if (_before is null || !work.TryContinueWith(_before)) Outdate();
    }

    /// <summary>Undoes a failed turn immediately, so that a later change is not mistaken for a part of it.</summary>
    public void Undo(UnitOfWork work)
    {
        if (work != _borrower) return;
        if (TryUndoLastTurn()) _after = _before;
        else Outdate();
    }

    /// <summary>Keeps the claimed objects of a turn that has succeeded.</summary>
    public void KeepFrom(UnitOfWork work, GrainBasis result)
    {
        foreach (var claim in work.Claims ?? [])
        {
            if (claim.IsShared) _claims.Add(claim);
            else claim.Own = work.Checkpoint(result, claim.Values);
        }

        var isClaimed = IsClaimed();
        foreach (var claim in work.Claims ?? []) claim.IsSoleOwner = !isClaimed;
        if (!isClaimed) return;
        var values = new HashSet<object?>(ReferenceEqualityComparer.Instance);
        foreach (var claim in _claims)
        {
            if (claim.Values.Count > 0) values.UnionWith(claim.Values);
        }

        var copies = work.Copies.Where(copy => copy.Collection is null || values.Contains(copy.Value)).ToList();
        var parts = Detach(work, copies);
        _after = work.Checkpoint(result, values) with { Parts = parts };
        _signals = SearchFields([], ReferenceSearch.IsSignal);
    }

    /// <summary>Separates the copies from what one call of a transaction has added to them, before its next call starts.</summary>
    public void DetachInTurn(UnitOfWork work) => _partsInTurn = Detach(work, [.. work.Copies]);

    /// <summary>Runs code that has outlived its call. What it changes through its references never reaches a turn.</summary>
    /// <returns>Whether it is known to have changed something.</returns>
    public bool RunOutsideTurns(Action code)
    {
        if (_borrower is not { HasEnded: false } open)
        {
            if (_after?.HasChanged() == true) Outdate();
            code();
            if (_after?.HasChanged() != true) return false;
            if (!_after.TryRestore()) Outdate();
            return true;
        }

        var rollBack = open.Savepoint();
        var before = open.Save();
        code();
        var hasChanged = open.HasChangedSince(before);
        if (hasChanged) rollBack();
        return hasChanged;
    }

    /// <returns>The objects of the copies afterward.</returns>
    HashSet<object> Detach(UnitOfWork work, List<WorkingCopy> copies)
    {
        // The code of a method that continues may refer to anything that it has added.
        var hasReturned = work.Claims is null && !_hasAdoptedChanges;
        if (hasReturned && work == _borrower && (_partsInTurn ?? _before?.Parts) is { } earlier)
            NewObjects.Detach(copies, earlier, added => _signals is null ? null : SearchFields(_signals, added.Contains));
        return copies.SelectMany(copy => copy.Parts).ToHashSet(ReferenceEqualityComparer.Instance);
    }

    /// <summary>Selects from what the grain's fields and some other objects refer to, or returns null if that is too much to list.</summary>
    List<object>? SearchFields(List<object> others, Func<object, bool> selects)
    {
        var values = fields?.Values.ToList() ?? [];
        object[] roots = [.. others, .. values.Select(field => field.Value)];
        using var reached = ReachedObjects.Rent();
        if (!reached.Search(roots, Limit, ClassFields.Of(grain).Search, static (value, found, search) => search.Follow(value, found))) return null;
        var outside = values.Where(field => field.IsReadOnly && !ReferenceSearch.IsSignal(field.Value)).Select(field => field.Value);
        return [.. reached.Objects.Where(selects).Except<object>(outside, ReferenceEqualityComparer.Instance)];
    }

    bool TryUndoLastTurn() => !_hasAdoptedChanges && _before?.TryRestore() == true;

    void Outdate()
    {
        foreach (var claim in _claims) claim.IsOutdated = true;
        _claims.Clear();
        _before = _after = null;
    }
}
