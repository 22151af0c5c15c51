namespace EdgeAgent.Hot;

/// <summary>
/// Tracks idle instances and decides which to evict. A function's most recently used instance is reused first, so that the others can time out. Under
/// memory pressure, the least recently used instances are evicted first, across all functions.
/// </summary>
/// <typeparam name="TKey">A version of a function.</typeparam>
/// <typeparam name="TInstance">An instance of that version.</typeparam>
public sealed class HotSet<TKey, TInstance>(HotLimits limits)
    where TKey : notnull
{
    /// <summary>The idle instances, least recently used first.</summary>
    readonly LinkedList<Idle> _idle = new();
    readonly Dictionary<TKey, int> _alive = [];

    public int Count => _alive.Values.Sum();

    /// <summary>The memory used by idle instances. Running instances are counted when they are returned.</summary>
    public long IdleBytes { get; private set; }

    /// <summary>Returns the number of instances of a version, including running ones.</summary>
    public int CountOf(TKey key) => _alive.GetValueOrDefault(key);

    /// <returns>Whether an idle instance was available. If not, the caller creates one and reports it with <see cref="Add"/>.</returns>
    public bool TryTake(TKey key, out TInstance? instance)
    {
        for (var node = _idle.Last; node is not null; node = node.Previous)
        {
            if (!node.Value.Key.Equals(key)) continue;
            _idle.Remove(node);
            IdleBytes -= node.Value.Bytes;
            instance = node.Value.Instance;
            return true;
        }

        instance = default;
        return false;
    }

    /// <summary>Records a new running instance.</summary>
    public void Add(TKey key) => _alive[key] = CountOf(key) + 1;

    /// <summary>Marks a running instance as idle and available for the next request.</summary>
    public void Return(TKey key, TInstance instance, long bytes, DateTimeOffset now)
    {
        _idle.AddLast(new Idle(key, instance, bytes, now));
        IdleBytes += bytes;
    }

    /// <summary>Records that a running instance was destroyed.</summary>
    public void Drop(TKey key)
    {
        if (CountOf(key) <= 1) _alive.Remove(key);
        else _alive[key]--;
    }

    /// <summary>
    /// Removes and returns the instances to evict: those idle for too long, except for each function's minimum, and those over the memory budget.
    /// </summary>
    public IReadOnlyList<TInstance> Sweep(DateTimeOffset now)
    {
        List<TInstance> gone = [];
        for (var node = _idle.First; node is not null;)
        {
            var next = node.Next;
            var (key, since) = (node.Value.Key, node.Value.Since);
            var isShort = IdleBytes > limits.Bytes * HotLimits.FullAt;
            if (!isShort && now - since < limits.IdleFor) break;
            if (isShort || CountOf(key) > limits.Fewest) gone.Add(Remove(node));
            node = next;
        }

        return gone;
    }

    /// <summary>Removes and returns all idle instances of a version.</summary>
    public IReadOnlyList<TInstance> Clear(TKey key)
    {
        List<TInstance> gone = [];
        while (TryTake(key, out var instance))
        {
            Drop(key);
            gone.Add(instance!);
        }

        return gone;
    }

    TInstance Remove(LinkedListNode<Idle> node)
    {
        _idle.Remove(node);
        IdleBytes -= node.Value.Bytes;
        Drop(node.Value.Key);
        return node.Value.Instance;
    }

    readonly record struct Idle(TKey Key, TInstance Instance, long Bytes, DateTimeOffset Since);
}

/// <param name="Fewest">The minimum number of instances kept per function, however long they are idle.</param>
/// <param name="Most">The maximum number of instances per function.</param>
/// <param name="IdleFor">How long an instance may stay idle.</param>
/// <param name="Bytes">The memory budget for all idle instances.</param>
public sealed record HotLimits(int Fewest, int Most, TimeSpan IdleFor, long Bytes)
{
    /// <summary>The fraction of the memory budget above which instances are evicted.</summary>
    public const double FullAt = 0.8;
}
