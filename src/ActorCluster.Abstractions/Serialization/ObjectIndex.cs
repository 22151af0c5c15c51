using System.Buffers;
using System.Runtime.CompilerServices;

namespace ActorCluster.Serialization;

/// <summary>
/// Finds an object in a growing list by its identity. Every turn walks its state, so the table is pooled. It must not be copied.
/// </summary>
struct ObjectIndex
{
    /// <summary>A hash table with linear probing. Each slot has a position in the list plus one, or 0 if it is free.</summary>
    int[]? _slots;

    /// <summary>Returns false if a list has an object. Otherwise, the caller must append that object to the list.</summary>
    public bool TryAppend(ReadOnlySpan<object> list, object value)
    {
        if (_slots is null || list.Length >= _slots.Length / 2) Rebuild(list);
        ref var slot = ref SlotOf(list, value);
        if (slot != 0) return false;
        slot = list.Length + 1;
        return true;
    }

    /// <summary>Forgets all but the first objects of a list. No probe passes over a later object, so the last one can always be removed.</summary>
    public readonly void Truncate(ReadOnlySpan<object> list, int count)
    {
        for (var i = list.Length - 1; _slots is not null && i >= count; i--) SlotOf(list, list[i]) = 0;
    }

    public void Release()
    {
        if (_slots is not { } slots) return;
        _slots = null;
        ArrayPool<int>.Shared.Return(slots);
    }

    /// <summary>Returns the position of an object in a list for which the index was built, or null.</summary>
    public readonly int? Find(ReadOnlySpan<object> list, object value) => SlotOf(list, value) is > 0 and var slot ? slot - 1 : null;

    public void Rebuild(ReadOnlySpan<object> list)
    {
        Release();
        _slots = ArrayPool<int>.Shared.Rent(Math.Max(1, 8 * list.Length));
        Array.Clear(_slots);
        for (var i = 0; i < list.Length; i++) SlotOf(list, list[i]) = i + 1;
    }

    readonly ref int SlotOf(ReadOnlySpan<object> list, object value)
    {
        var slots = _slots!;
        var at = (uint)RuntimeHelpers.GetHashCode(value) % (uint)slots.Length;
        while (slots[at] != 0 && list[slots[at] - 1] != value) at = at + 1 == slots.Length ? 0 : at + 1;
        return ref slots[at];
    }
}
