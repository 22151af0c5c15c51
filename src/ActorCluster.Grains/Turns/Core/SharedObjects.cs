using ActorCluster.Grains.Collections;

namespace ActorCluster.Grains;

/// <summary>The copies that a turn has left, with which a later turn can continue if it begins from the same data.</summary>
sealed record Checkpoint(GrainBasis Basis, WorkingCopy.Snapshot? State, List<CapturedValue> Values)
{
    public bool Matches(GrainBasis basis) => basis.Collections == Basis.Collections && basis.State.Equals(Basis.State);

    public bool IsCurrent() => State?.IsCurrent() != false && Values.TrueForAll(value => value.Snapshot.IsCurrent());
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

    /// <summary>Gets or sets whether the objects were replaced, because a change to them could not be undone.</summary>
    public bool IsOutdated { get; set; }

    public bool IsReleased => _isReleased;

    /// <summary>Ends the claim. This is safe from any thread.</summary>
    public void Release() => _isReleased = true;
}

/// <summary>
/// The objects that all writing turns share while methods are suspended, so that references stay valid across an await.
/// Invariant: when a turn receives the objects, they equal the data that it begins from.
/// </summary>
sealed class SharedObjects
{
    readonly HashSet<ObjectClaim> _claims = [];

    /// <summary>The objects before and after the last turn, whose commit may still fail.</summary>
    Checkpoint? _before, _after;

    UnitOfWork? _borrower;

    /// <summary>Drops the claims that were released, and returns whether any remain.</summary>
    public bool IsClaimed()
    {
        _claims.RemoveWhere(static claim => claim.IsReleased);
        return _claims.Count > 0;
    }

    public void LendTo(UnitOfWork work)
    {
        _borrower = work;
        if (_after?.Matches(work.Basis) == true) _before = _after;
        _after = null;
        if (_before is not null && work.TryContinueWith(_before)) return;
        foreach (var claim in _claims) claim.IsOutdated = true;
        _claims.Clear();
        _before = null;
    }

    /// <summary>Keeps the claimed objects of a turn that has succeeded.</summary>
    public void KeepFrom(UnitOfWork work, GrainBasis result)
    {
        foreach (var claim in work.Claims ?? [])
        {
            if (claim.IsShared) _claims.Add(claim);
            else claim.Own = work.Checkpoint(result, claim.Values);
        }

        if (!IsClaimed()) return;
        var values = new HashSet<object?>(ReferenceEqualityComparer.Instance);
        foreach (var claim in _claims)
        {
            if (claim.Values.Count > 0) values.UnionWith(claim.Values);
        }

        _after = work.Checkpoint(result, values);
    }

    /// <summary>Runs code that has outlived its call. What it changes through its references never reaches a turn.</summary>
    /// <returns>Whether it is known to have changed something.</returns>
    public bool RunOutsideTurns(Action code)
    {
        if (_borrower is not { HasEnded: false } open)
        {
            var wasCurrent = _after?.IsCurrent() == true;
            code();
            return wasCurrent && _after?.IsCurrent() == false;
        }

        var rollBack = open.Savepoint();
        var before = open.Save();
        code();
        var hasChanged = open.HasChangedSince(before);
        if (hasChanged) rollBack();
        return hasChanged;
    }
}
