using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>The parts of earlier copies that one field or one delegate refers to. Their number has no limit but what that code keeps itself.</summary>
sealed class ObjectWatch(ReferenceSearch search)
{
    /// <summary>The size up to which the objects of the last search are remembered.</summary>
    const int MaxRemembered = 4096;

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

    /// <summary>Returns an object with a change that a turn does not store, or null. It prefers one that is not borrowed.</summary>
    public KeptObject? TakeLostChange(TurnParts current)
    {
        if (_kept is null) return null;
        KeptObject? lost = null;
        foreach (var kept in _kept.Values)
            if (kept.TakeLostChange(current) && lost?.IsBorrowed != false) lost = kept;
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
        _ownObjects = visited.Count <= MaxRemembered ? visited : null;
        if (_kept is null) return steps;
        foreach (var (value, kept) in _kept)
            if (kept.LastFound != _searches) _kept.Remove(value);
        return steps;

        bool Keeps(object value)
        {
            if (_kept?.GetValueOrDefault(value) is not { } kept)
            {
                if (current.OwnerOf(value) is not { } copy || ObjectLayout.Of(value).IsImmutable) return false;
                copy.IsKept = true;
                kept = new KeptObject(value, copy.Collection, copy.Codec) { IsBorrowed = isBorrowed(value, _ownObjects?.Contains(value) == true) };
                (_kept ??= new(ReferenceEqualityComparer.Instance))[value] = kept;
            }

            kept.LastFound = _searches;
            return true;
        }
    }
}
