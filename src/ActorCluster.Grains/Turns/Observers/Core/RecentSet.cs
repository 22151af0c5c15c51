namespace ActorCluster.Grains.Turns;

/// <summary>A set that forgets the older half of its items when it is full.</summary>
sealed class RecentSet<T>(int capacity)
{
    HashSet<T> _newer = [];
    HashSet<T> _older = [];

    public bool Contains(T item) => _newer.Contains(item) || _older.Contains(item);

    public bool Remove(T item) => _newer.Remove(item) | _older.Remove(item);

    public void Add(T item)
    {
        if (_newer.Count >= capacity / 2) (_older, _newer) = (_newer, []);
        _newer.Add(item);
    }
}
