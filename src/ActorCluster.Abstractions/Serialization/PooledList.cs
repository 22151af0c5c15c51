using System.Buffers;

namespace ActorCluster.Serialization;

/// <summary>A list that grows in pooled arrays, so that a walk allocates only what it keeps. It must not be copied.</summary>
struct PooledList<T>
{
    T[]? _items;
    bool _isRented;

    public int Count { get; private set; }

    public readonly ReadOnlySpan<T> Items => new(_items, 0, Count);

    public void Add(T item)
    {
        if (Count == (_items?.Length ?? 0)) MoveTo(ArrayPool<T>.Shared.Rent(Math.Max(32, 4 * Count)), isRented: true);
        _items![Count++] = item;
    }

    /// <summary>Removes all but the first items.</summary>
    public void Truncate(int count)
    {
        _items.AsSpan(count, Count - count).Clear();
        Count = count;
    }

    /// <summary>Moves the items to an array of their own, and returns it.</summary>
    public T[] Keep() => MoveTo(Count == 0 ? [] : new T[Count], isRented: false);

    /// <summary>Drops the items. An array that <see cref="Keep"/> has returned stays as it is.</summary>
    public void Release()
    {
        ReturnArray();
        this = default;
    }

    T[] MoveTo(T[] next, bool isRented)
    {
        Items.CopyTo(next);
        ReturnArray();
        _isRented = isRented;
        return _items = next;
    }

    readonly void ReturnArray()
    {
        if (!_isRented) return;
        Array.Clear(_items!, 0, Count);
        ArrayPool<T>.Shared.Return(_items!);
    }
}
