namespace ActorCluster.Serialization;

/// <summary>What the first pass over an object graph learns, for the second pass and for the comparison.</summary>
sealed class WalkFindings
{
    /// <summary>Up to this number of objects, a linear search is faster than giving each a hash code.</summary>
    const int FewObjects = 64;

    PooledList<object> _objects;
    ObjectIndex _index;
    HashSet<object>? _seen;
    Unusual? _unusual;

    /// <summary>Gets the findings of a walk that compares only values, and ignores which objects occur twice.</summary>
    public static WalkFindings Untracked { get; } = new() { IsComplete = true };

    /// <summary>Gets whether the JSON is never read back as the same type.</summary>
    public bool IsOutputOnly { get; init; }

    /// <summary>Gets whether <see cref="Seen"/> also includes objects without an identity.</summary>
    public bool TracksAllObjects => Unknown is not null;

    /// <summary>Gets the unknown properties that the graph was read with, or null.</summary>
    public UnknownProperties? Unknown { get; init; }

    /// <summary>Gets the objects of <see cref="Seen"/> in the order of the walk.</summary>
    public ReadOnlySpan<object> Objects => _objects.Items;

    /// <summary>Gets whether the first pass has ended.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>
    /// Gets whether the output of this pass will be discarded. Only a complete pass shows which objects occur twice, and which of the objects that
    /// were read still exist.
    /// </summary>
    public bool NeedsSecondPass => !IsComplete && (Shared is not null || Unknown is not null);

    /// <summary>Gets or sets whether an object refers to an object that encloses it.</summary>
    public bool HasCycles { get; set; }

    /// <summary>Gets or sets whether the graph has a collection that may enumerate in another order after it was read back.</summary>
    public bool HasUnstableOrder { get; set; }

    /// <summary>Gets or sets the name of a property that has generated a stored value on its first use, or null.</summary>
    public string? Generated { get => _unusual?.Generated; set => Rare.Generated = value; }

    /// <summary>Gets or sets the positions of computed properties in the JSON, in order, or null if it has none.</summary>
    public List<Range>? Computed { get => _unusual?.Computed; set => Rare.Computed = value; }

    /// <summary>Gets the objects of the graph that a program can distinguish from a copy.</summary>
    public HashSet<object> Seen => _seen ??= Collect();

    /// <summary>Gets or sets the numbers of the objects that occur more than once, or null if there are none.</summary>
    public Dictionary<object, int>? Shared { get => _unusual?.Shared; set => Rare.Shared = value; }

    /// <summary>Gets or sets the views of arrays in a state, or null if it has none.</summary>
    public ArrayViews? Views { get => _unusual?.Views; set => Rare.Views = value; }

    /// <summary>Gets the elements of lazy sequences, which must be enumerated only once.</summary>
    public Dictionary<object, List<object?>> Snapshots => Rare.Snapshots ??= new(ReferenceEqualityComparer.Instance);

    Unusual Rare => _unusual ??= new();

    /// <summary>Adds an object to <see cref="Seen"/>, and returns false if it is known to occur twice.</summary>
    public bool Add(object value)
    {
        if (IsComplete) return Shared?.ContainsKey(value) != true;
        if (!IsNew(value)) return false;
        _objects.Add(value);
        _seen?.Add(value);
        return true;
    }

    /// <summary>Forgets all but the first objects, so that the walk can visit the others again.</summary>
    public void Truncate(int count)
    {
        if (count == _objects.Count) return;
        if (count < FewObjects) _index.Release();
        else _index.Truncate(Objects, count);
        _objects.Truncate(count);
        _seen = null;
    }

    /// <summary>Ends the first pass, and returns its pooled memory.</summary>
    /// <param name="keepsObjects">Whether <see cref="Seen"/> may still be needed.</param>
    public void Complete(bool keepsObjects)
    {
        if (IsComplete) return;
        IsComplete = true;
        _index.Release();
        if (keepsObjects) _objects.Keep();
        else _objects.Release();
    }

    bool IsNew(object value)
    {
        var earlier = Objects;
        if (earlier.Length >= FewObjects) return _index.TryAppend(earlier, value);
        foreach (var other in earlier)
            if (other == value) return false;
        return true;
    }

    HashSet<object> Collect()
    {
        var seen = new HashSet<object>(_objects.Count, ReferenceEqualityComparer.Instance);
        foreach (var value in Objects) seen.Add(value);
        return seen;
    }

    /// <summary>What few graphs have. Every turn walks its state, so the findings themselves are kept small.</summary>
    sealed class Unusual
    {
        public string? Generated { get; set; }

        public List<Range>? Computed { get; set; }

        public Dictionary<object, int>? Shared { get; set; }

        public ArrayViews? Views { get; set; }

        public Dictionary<object, List<object?>>? Snapshots { get; set; }
    }
}
