namespace ActorCluster.Grains.Diagnostics;

/// <summary>A map that drops the entries that were set longest ago when it exceeds a size.</summary>
sealed class RecentValues<TKey, TValue>(long maxBytes) where TKey : notnull where TValue : class
{
    readonly Dictionary<TKey, LinkedListNode<(TKey Key, TValue Value, int Bytes)>> _byKey = [];
    readonly LinkedList<(TKey Key, TValue Value, int Bytes)> _newestFirst = [];
    long _bytes;

    public IEnumerable<TValue> NewestFirst => _newestFirst.Select(entry => entry.Value);

    public TValue? Find(TKey key) => _byKey.GetValueOrDefault(key)?.Value.Value;

    public void Set(TKey key, TValue value, int bytes)
    {
        Remove(key);
        _byKey[key] = _newestFirst.AddFirst((key, value, bytes));
        _bytes += bytes;
        while (_bytes > maxBytes) Remove(_newestFirst.Last!.Value.Key);
    }

    public void Remove(TKey key)
    {
        if (!_byKey.Remove(key, out var node)) return;
        _newestFirst.Remove(node);
        _bytes -= node.Value.Bytes;
    }
}
