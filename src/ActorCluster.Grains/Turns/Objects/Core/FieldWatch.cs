namespace ActorCluster.Grains;

/// <summary>
/// The old copies that one field of a grain refers to. A small field is searched after every turn. A large one is searched only now and then, and in
/// between, the whole copies of all turns are watched instead. Either way, the first turn that changes an old copy is found.
/// </summary>
sealed class FieldWatch(ReferenceSearch search)
{
    /// <summary>A field with at most this many references is searched after every turn.</summary>
    const int FewSteps = 256;

    /// <summary>Comparing this much of a copy costs about as much as following one reference.</summary>
    const int BytesPerStep = 128;

    /// <summary>Watching a copy first costs about as much as comparing it this many times.</summary>
    const int ComparisonsPerCopy = 16;

    const int MaxUnsearchedBytes = 4 * 1024 * 1024;

    readonly ObjectWatch _watch = new(search);

    /// <summary>The copies of the turns since the last search, any part of which the field may refer to.</summary>
    readonly Dictionary<WorkingCopy, KeptObject> _unsearched = [];

    long _unsearchedBytes;

    /// <summary>What watching those copies may still cost until a search is cheaper.</summary>
    long _stepsLeft;

    object? _searched;

    public bool IsEmpty => _watch.IsEmpty && _unsearched.Count == 0;

    /// <summary>Accepts all objects as they are now.</summary>
    public void Rebase()
    {
        _watch.Rebase();
        foreach (var kept in _unsearched.Values) kept.Rebase();
    }

    /// <summary>Returns a change that a turn does not store, or null. It prefers one to an object that is not borrowed.</summary>
    public LostChange? TakeLostChange(TurnParts current)
    {
        var lost = _watch.TakeLostChange(current);
        HashSet<object>? reached = null;
        foreach (var (copy, kept) in _unsearched)
        {
            if (kept.TakeLostChange(current) is not { } change || lost?.IsBorrowed == false) continue;
            var foreign = copy.IsAssigned ? [] : change.Objects.FindAll(part => !_watch.WasOwn(part) && !_watch.Contains(part));
            // If the field does not lead to the objects, the change may have been made on purpose, through other code.
            lost = change with { IsBorrowed = foreign.Count == 0 || !(reached ??= UnwatchedObjects()).Overlaps(foreign) };
        }

        return lost;
    }

    /// <summary>Notes the copies that the field may refer to from now on.</summary>
    /// <param name="value">The value of the field.</param>
    /// <param name="current">The turn's copies.</param>
    /// <param name="isBorrowed">Decides whether a new part is borrowed, given whether the previous search has reached it.</param>
    public void Update(object? value, TurnParts current, Func<object, bool, bool> isBorrowed)
    {
        if (value == _searched && _stepsLeft > 0 && TryPostponeSearch(value!, current)) return;
        // The order of storing and keeping an assigned value is unknown by now, and a grain may keep what it stores from time to time.
        var isLate = _unsearched.Count > 0;
        var all = current.WithOld(_unsearched.Keys);
        var steps = _watch.Update([value], all, (part, wasOwn) => isBorrowed(part, wasOwn) || (isLate && all.OriginOf(part)!.IsAssigned));
        _unsearched.Clear();
        _unsearchedBytes = 0;
        _searched = value;
        _stepsLeft = steps > FewSteps ? steps : 0;
    }

    bool TryPostponeSearch(object value, TurnParts current)
    {
        var added = current.All.Where(copy => copy.Value is not null && !_unsearched.ContainsKey(copy)).ToList();
        var addedBytes = added.Sum(copy => copy.Bytes.Length + (long)BytesPerStep);
        _unsearchedBytes += addedBytes;
        _stepsLeft -= 1 + ((_unsearchedBytes + (addedBytes * ComparisonsPerCopy)) / BytesPerStep);
        if (_stepsLeft <= 0 || _unsearchedBytes > MaxUnsearchedBytes || current.OriginOf(value) is not null) return false;
        foreach (var copy in added)
        {
            copy.IsKept = true;
            _unsearched[copy] = new KeptObject(copy.Value!, copy, current);
        }

        return true;
    }

    /// <summary>Returns the objects that the field leads to, except the parts of copies that are watched individually.</summary>
    HashSet<object> UnwatchedObjects()
    {
        var reached = new HashSet<object>(ReferenceEqualityComparer.Instance);
        search.Run([_searched], reached, _watch.Contains);
        return reached;
    }
}
