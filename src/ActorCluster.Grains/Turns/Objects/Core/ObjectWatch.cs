using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>The parts of earlier copies that one field or one delegate refers to. Its size follows that of what the code keeps itself.</summary>
sealed class ObjectWatch(ReferenceSearch search)
{
    Dictionary<object, KeptObject>? _kept;
    HashSet<object>? _ownObjects;
    int _searches;

    public bool IsEmpty => _kept is not { Count: > 0 };

    /// <summary>Accepts all objects as they are now.</summary>
    public void Rebase()
    {
        if (_kept is null) return;
        foreach (var kept in _kept.Values) kept.Rebase();
    }

    public bool Contains(object value) => _kept?.ContainsKey(value) == true;

    /// <summary>Returns whether the last search has reached an object that was not a part of a copy.</summary>
    public bool WasOwn(object value) => _ownObjects?.Contains(value) == true;

    /// <summary>Returns a change that a turn does not store, or null. It prefers one to an object that is not borrowed.</summary>
    public LostChange? TakeLostChange(TurnParts current)
    {
        if (_kept is null) return null;
        LostChange? lost = null;
        foreach (var kept in _kept.Values)
            if (kept.TakeLostChange(current) is { } change && lost?.IsBorrowed != false) lost = change;
        return lost;
    }

    /// <summary>Finds the parts of a turn's copies that are kept from now on, and forgets the objects that are no longer referred to.</summary>
    /// <param name="roots">What the code holds.</param>
    /// <param name="current">The turn's copies.</param>
    /// <param name="isBorrowed">Decides whether a new part is borrowed, given whether the previous search has reached it.</param>
    /// <returns>The number of references that were followed.</returns>
    public int Update(object?[] roots, TurnParts current, Func<object, bool, bool> isBorrowed)
    {
        _searches++;
        var visited = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var steps = search.Run(roots, visited, Keeps);
        _ownObjects = visited;
        if (_kept is null) return steps;
        foreach (var (value, kept) in _kept)
            if (kept.LastFound != _searches) _kept.Remove(value);
        return steps;

        bool Keeps(object value)
        {
            if (_kept?.GetValueOrDefault(value) is not { } kept)
            {
                if (current.OriginOf(value) is not { } copy || ObjectLayout.Of(value).IsImmutable) return false;
                copy.IsKept = true;
                kept = new KeptObject(value, copy, current) { IsBorrowed = isBorrowed(value, WasOwn(value)) };
                (_kept ??= new(ReferenceEqualityComparer.Instance))[value] = kept;
            }
            else
            {
                kept.FollowIfStored(current);
            }

            kept.LastFound = _searches;
            return true;
        }
    }
}
