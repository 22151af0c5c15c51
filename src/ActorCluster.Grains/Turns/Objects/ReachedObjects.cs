using System.Collections.Concurrent;

namespace ActorCluster.Grains.Turns;

/// <summary>The size of a search from one root.</summary>
/// <param name="Objects">The number of references that it follows.</param>
/// <param name="Items">The number of items that it reads from each array, so that one collection cannot hide its neighbors.</param>
readonly record struct SearchLimit(int Objects, int Items)
{
    public static SearchLimit Complete => new(int.MaxValue, int.MaxValue);
}

/// <summary>The objects that a breadth-first search has reached. Instances are pooled, so that a search allocates nothing.</summary>
sealed class ReachedObjects : IDisposable
{
    /// <summary>The total capacity of the pool, in objects of about 32 bytes each. Only a complete search comes near it.</summary>
    const int MaxPooledCapacity = 2 * 1024 * 1024;

    static readonly ConcurrentBag<ReachedObjects> Pool = [];
    static int _pooledCapacity;

    readonly HashSet<object> _known = new(ReferenceEqualityComparer.Instance);
    readonly List<object> _objects = new(16);
    SearchLimit _limit;
    int _steps;
    bool _isComplete;

    ReachedObjects()
    {
    }

    public IEnumerable<object> Objects => _objects;

    public int Count => _objects.Count;

    public static ReachedObjects Rent()
    {
        if (!Pool.TryTake(out var reached)) return new();
        Interlocked.Add(ref _pooledCapacity, -reached._objects.Capacity);
        return reached;
    }

    public bool Contains(object value) => _known.Contains(value);

    /// <summary>Visits the objects behind a root that were not reached before, and returns false if the limit has excluded some.</summary>
    /// <param name="root">The first object.</param>
    /// <param name="limit">The size of the search.</param>
    /// <param name="state">The last argument of <paramref name="visit"/>.</param>
    /// <param name="visit">Adds the references of an object that the search follows.</param>
    public bool Search<TState>(object? root, SearchLimit limit, TState state, Action<object, ReachedObjects, TState> visit)
    {
        (_limit, _steps, _isComplete) = (limit, 0, true);
        var next = _objects.Count;
        Add(root);
        while (next < _objects.Count) visit(_objects[next++], this, state);
        return _isComplete;
    }

    public void Add(object? value)
    {
        if (value is null or string) return;
        if (++_steps > _limit.Objects) _isComplete = false;
        else if (_known.Add(value)) _objects.Add(value);
    }

    /// <summary>Notes that the references of an object cannot be read.</summary>
    public void MarkIncomplete() => _isComplete = false;

    /// <summary>Adds what the fields or the items of an object refer to.</summary>
    public void AddLinksOf(object value)
    {
        if (LinkReaders.Of(value.GetType()) is not { } read) return;
        var count = value is Array items ? items.Length : 1;
        if (count > _limit.Items) _isComplete = false;
        for (var i = 0; i < Math.Min(count, _limit.Items) && _steps <= _limit.Objects; i++) read(this, value, i);
    }

    public void Dispose()
    {
        // Clearing takes time in proportion to the largest search so far.
        if (_objects.Count > _objects.Capacity / 64) _known.Clear();
        else foreach (var value in _objects) _known.Remove(value);
        _objects.Clear();
        if (Interlocked.Add(ref _pooledCapacity, _objects.Capacity) <= MaxPooledCapacity) Pool.Add(this);
        else Interlocked.Add(ref _pooledCapacity, -_objects.Capacity);
    }
}
