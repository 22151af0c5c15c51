using System.Runtime.InteropServices;

namespace ActorCluster.Serialization;

/// <summary>What the first pass over an object graph learns, for the second pass and for the comparison.</summary>
sealed class WalkFindings
{
    /// <summary>Up to this number of objects, a linear search is faster than giving each a hash code.</summary>
    const int FewObjects = 64;

    /// <summary>The first object, which is often the only one. The list holds the later ones.</summary>
    object? _first;

    List<object>? _later;
    ObjectIndex _index;
    HashSet<object>? _seen;
    Unusual? _unusual;

    /// <summary>Gets the findings of a walk that compares only values, and ignores which objects occur twice.</summary>
    public static WalkFindings Untracked { get; } = new();

    /// <summary>Gets whether the JSON is never read back as the same type.</summary>
    public bool IsOutputOnly { get; init; }

    /// <summary>Gets whether <see cref="Seen"/> also includes objects without an identity.</summary>
    public bool TracksAllObjects { get; init; }

    /// <summary>Gets or sets whether the first pass has ended.</summary>
    public bool IsComplete { get; set; }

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

    /// <summary>Adds an object to <see cref="Seen"/>, and returns false if it has occurred before.</summary>
    public bool Add(object value)
    {
        if (this == Untracked) return true;
        if (_seen is not null) return _seen.Add(value);
        if (_first is null)
        {
            _first = value;
            return true;
        }

        if (_first == value || !IsNew(value, _later ??= [])) return false;

        // Most values have very few objects. The others skip two steps of growth.
        if (_later.Count == 4) _later.Capacity = FewObjects / 2;
        _later.Add(value);
        return true;
    }

    /// <summary>Returns the pooled memory that finds objects that occur twice. A later <see cref="Add"/> rents it again.</summary>
    public void ReleaseIndex() => _index.Release();

    bool IsNew(object value, List<object> later)
    {
        var earlier = CollectionsMarshal.AsSpan(later);
        if (earlier.Length >= FewObjects) return _index.TryAppend(earlier, value);
        foreach (var other in earlier)
            if (other == value) return false;
        return true;
    }

    HashSet<object> Collect()
    {
        ReleaseIndex();
        var seen = new HashSet<object>(1 + (_later?.Count ?? 0), ReferenceEqualityComparer.Instance);
        if (_first is not null) seen.Add(_first);
        foreach (var later in CollectionsMarshal.AsSpan(_later)) seen.Add(later);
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
