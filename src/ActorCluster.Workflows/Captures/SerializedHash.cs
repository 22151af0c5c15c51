using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>
/// Hashes what the serializer stores of a value. A loop captures the same data for each step, so a large value, or an element of a list, is written
/// again only if a field of one of its objects has changed.
/// </summary>
sealed class SerializedHash
{
    const int LargeBytes = 2 * 1024;

    /// <summary>Clones are wasted on a list that the code changes between all its steps, each of which hashes it twice.</summary>
    const int RepeatsBeforeCloning = 2;

    readonly ConditionalWeakTable<object, Written> _known = [];

    public static ulong Of(byte[] bytes) => BitConverter.ToUInt64(SHA256.HashData(bytes));

    /// <summary>Returns null if the serializer rejects the value.</summary>
    public ulong? TryOf(object value)
    {
        try
        {
            return Of(value, depth: 0);
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            return null;
        }
    }

    ulong Of(object? value, int depth, bool isElement = false)
    {
        if (value is null) return 0;
        if (_known.TryGetValue(value, out var earlier) && earlier.IsCurrent) return earlier.Hash;

        // The clones come first, so that the next comparison finds what a step changes meanwhile.
        var clones = isElement || earlier?.Repeats == RepeatsBeforeCloning ? ClonesOf(value) : null;
        var json = Payload.Serializer.Catalog.Plans.TryWrite(value.GetType(), value);
        var hash = json is null && depth < 2 && value is IReadOnlyList<object?> list and not ValueType
            ? OfList(list, depth + 1)
            : Of(json ??= WriteAndVerify(value));
        if (isElement || json is null or { Length: >= LargeBytes })
            _known.AddOrUpdate(value, new Written(hash, Repeats: earlier?.Hash == hash ? earlier.Repeats + 1 : 0, clones));
        return hash;
    }

    /// <summary>A class that implements a list, such as the history of a chat, keeps its elements in a field.</summary>
    ulong OfList(IReadOnlyList<object?> list, int depth)
    {
        var hash = 1UL;
        foreach (var field in WatchedType.Of(list).Fields) hash = DataHasher.Combine(hash + 1, Of(field.GetValue(list), depth));
        if (DataShape.Of(list.GetType()).Kind == DataKind.Object) return hash;
        foreach (var element in list) hash = DataHasher.Combine(hash + 1, Of(element, depth, isElement: true));
        return hash;
    }

    /// <summary>Computed properties do not count, because they can depend on the clock.</summary>
    static byte[] WriteAndVerify(object value)
    {
        var encoded = Payload.Serializer.Encode(value.GetType(), value);
        Payload.Serializer.Verify(encoded, encoded.Json);
        return encoded.StoredMembers();
    }

    /// <summary>Returns null if a change might not show in the fields.</summary>
    static List<Clone>? ClonesOf(object root)
    {
        var clones = new List<Clone>();
        var visited = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var unread = new Stack<object?>([root]);
        while (unread.TryPop(out var value))
        {
            if (value is null or Encoding || ObjectLayout.Of(value) is not { IsImmutable: false } layout || !visited.Add(value)) continue;
            if (!layout.CanClone || (layout.HidesData && value is ValueType)) return null;
            clones.Add(new Clone(value, ObjectCloner.MemberwiseClone(value), layout.HaveSameFields));

            // A collection that a getter creates on first use is not among the links.
            var links = layout.HidesData ? Array.FindAll(layout.Fields, field => ObjectLayout.CanRefer(field.FieldType)) : layout.Links;
            foreach (var link in links) unread.Push(link.GetValue(value));
            if (!layout.HasLinkedItems) continue;
            foreach (var item in (Array)value) unread.Push(item);
        }

        return clones;
    }

    readonly record struct Clone(object Original, object Copy, Func<object, object, bool> HaveSameFields);

    sealed record Written(ulong Hash, int Repeats, List<Clone>? Clones)
    {
        public bool IsCurrent => Clones?.TrueForAll(static clone => clone.HaveSameFields(clone.Original, clone.Copy)) == true;
    }
}
