namespace ActorCluster.Grains.Collections;

/// <summary>
/// The storage of a list or a queue. Items have consecutive positions that begin at the head, so both ends can be changed in constant time, and no
/// read passes over removed items.
/// </summary>
sealed class DurableSequence<T>(ReplicatedGrain grain, string name)
{
    static readonly string Shape = $"list or queue of {ValueCodec.NameOf<T>()} values";

    readonly ValueCodec _codec = ValueCodec.Of<T>(grain.GetType());

    public int Count => Open().Count;

    public T Get(int index)
    {
        var items = Open();
        return items.TryGet(KeyOf(items, Checked(index, items.Count)), _codec, out T item) ? item : throw items.Damaged();
    }

    public void Set(int index, T item)
    {
        var items = Open();
        var key = KeyOf(items, Checked(index, items.Count));
        items.Set(key, items.Serialize(item, _codec, key), isNew: false);
    }

    /// <summary>Inserts an item, and moves the items between it and the nearer end.</summary>
    public void Insert(int index, T item)
    {
        var items = Open();
        Checked(index, items.Count + 1);
        var value = items.Serialize(item, _codec, null);
        if (index < items.Count - index)
        {
            items.Head--;
            for (var i = 0; i < index; i++) items.Move(KeyOf(items, i + 1), KeyOf(items, i));
        }
        else
        {
            for (var i = items.Count; i > index; i--) items.Move(KeyOf(items, i - 1), KeyOf(items, i));
        }

        items.Set(KeyOf(items, index), value, isNew: true);
    }

    /// <summary>Removes an item, and moves the items between it and the nearer end.</summary>
    public void RemoveAt(int index)
    {
        var items = Open();
        items.Remove(KeyOf(items, Checked(index, items.Count)));
        items.Version++;
        if (index < items.Count - index)
        {
            for (var i = index; i > 0; i--) items.Move(KeyOf(items, i - 1), KeyOf(items, i));
            items.Head++;
        }
        else
        {
            for (var i = index; i < items.Count; i++) items.Move(KeyOf(items, i + 1), KeyOf(items, i));
        }
    }

    public void Clear()
    {
        var items = Open();
        items.Clear();
        items.Version++;
    }

    /// <summary>Returns up to <paramref name="count"/> items, starting at an index.</summary>
    public IEnumerable<T> Read(int index, int count)
    {
        var items = Open();
        var end = KeyOf(items, Math.Min((long)index + count, items.Count));
        foreach (var (current, row, bytes) in items.Scan(KeyOf(items, index), end, backwards: false, itemsMove: true))
            yield return current.Read<T>(row, bytes, _codec);
    }

    CollectionOfTurn Open() => grain.CollectionsOfTurn.Open(name, Shape);

    static byte[] KeyOf(CollectionOfTurn items, long index) => KeyCodec.OfNumber(items.Head + index);

    static int Checked(int index, int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(index);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(index, count);
        return index;
    }
}
