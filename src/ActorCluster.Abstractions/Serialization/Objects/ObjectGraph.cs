namespace ActorCluster.Serialization;

/// <summary>The objects that are reachable from a root through fields and arrays, searched in breadth-first order.</summary>
sealed class ObjectGraph
{
    readonly Queue<object> _pending = new();
    int _stepsLeft;

    /// <param name="root">The first object.</param>
    /// <param name="enters">Returns whether the references of an object are followed.</param>
    /// <param name="maxSteps">The maximum number of references to follow.</param>
    public ObjectGraph(object? root, Func<object, ObjectLayout, bool> enters, int maxSteps = int.MaxValue)
    {
        _stepsLeft = maxSteps;
        Add(root);
        while (!IsTruncated && _pending.TryDequeue(out var next))
        {
            var layout = ObjectLayout.Of(next);
            if (!enters(next, layout)) continue;
            foreach (var link in layout.Links) Add(link.GetValue(next));
            if (layout.HasLinkedItems) AddItems((Array)next, maxSteps / 4);
        }
    }

    public HashSet<object> Objects { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>Gets whether the search followed every reference.</summary>
    public bool IsComplete { get => field && !IsTruncated; private set; } = true;

    bool IsTruncated => _stepsLeft <= 0;

    /// <summary>One array does not use up all steps, so that the search reaches the fields of its first items.</summary>
    void AddItems(Array items, int atMost)
    {
        if (items.Length > atMost) IsComplete = false;
        foreach (var item in items)
        {
            if (atMost-- == 0) break;
            Add(item);
        }
    }

    void Add(object? value)
    {
        _stepsLeft--;
        if (value is not (null or string) && Objects.Add(value)) _pending.Enqueue(value);
    }
}
