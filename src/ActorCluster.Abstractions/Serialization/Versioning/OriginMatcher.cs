using System.Collections;

namespace ActorCluster.Serialization;

/// <summary>
/// Finds the origin of each object that is written, and with it the unknown properties to write. An object that was read keeps its own, wherever it
/// has moved. A new object inherits those of the object that it was copied from or that it replaces.
/// </summary>
sealed class OriginMatcher(ReadObjects read)
{
    static readonly string[] KeySuffixes = ["Id", "Key", "Number", "Code", "Index"];

    /// <summary>Every occurrence of a shared object must have the same JSON.</summary>
    readonly Dictionary<object, Origin?> _matched = new(ReferenceEqualityComparer.Instance);

    public ReadObjects Read => read;

    /// <summary>Returns what was read under a key of a dictionary, unless the value that is now there needs no origin but its own.</summary>
    public Origin? AtKey(Origin? dictionary, string key, object? value) =>
        dictionary is null || value is null || read.IsCopied(value) ? null : read.At(dictionary.At(key));

    /// <summary>Returns the origin of a collection.</summary>
    public Origin? Match(object collection, Origin? atLocation) => read.Of(collection) ?? atLocation;

    /// <summary>Returns the origin of an object, or null if it has none.</summary>
    /// <param name="value">The object.</param>
    /// <param name="contract">Its contract.</param>
    /// <param name="atLocation">What was read at the object's location.</param>
    public Origin? Match(object value, ObjectContract contract, Origin? atLocation)
    {
        if (read.Of(value) is { } own) return own;
        if (_matched.TryGetValue(value, out var matched)) return matched;
        var members = contract.ValuesOf(value);
        if (atLocation?.Members is null || atLocation.Value?.GetType() != contract.Type) atLocation = null;
        // A "with" expression copies references. Each string that was read is a separate instance, so a shared one identifies the original.
        var originals = members.Select(read.HolderOf).Where(holder => holder?.Value?.GetType() == contract.Type).ToList();
        return _matched[value] =
            atLocation is not null && originals.Contains(atLocation) ? atLocation
            : originals.Find(original => IsGone(original!)) is { } moved ? moved
            : atLocation is not null && IsGone(atLocation) ? atLocation
            : originals.FirstOrDefault() ?? (atLocation is not null && SharesValue(atLocation.Members!, members) ? atLocation : null);
    }

    /// <summary>
    /// Pairs the new elements of a sequence with the elements that have disappeared from it. An index alone does not identify an element.
    /// </summary>
    public Dictionary<int, Origin>? MatchElements(IList elements, Codec codec, Origin sequence)
    {
        if (sequence.Elements is not { } before) return null;
        var added = Enumerable.Range(0, elements.Count).Where(i => elements[i] is { } element && !read.Contains(element)).ToList();
        if (added.Count == 0) return null;
        var gone = before.Where(slot => read.IsGone(slot.Value)).Select(slot => read.At(slot)!).ToList();
        if (gone.Count == 0) return null;

        var result = new Dictionary<int, Origin>();
        if (codec.Underlying is ObjectCodec objects)
        {
            var members = added.ToDictionary(i => i, i => objects.ContractOf(elements[i]!.GetType()).ValuesOf(elements[i]!));
            gone.RemoveAll(origin => origin.Members is null);
            PairEqual(gone, members, result);
            PairByKey(gone, members, result, StartsWithKey(objects.ContractOf(elements[added[0]]!.GetType())));
            added.RemoveAll(result.ContainsKey);
            if (gone.Count != 1 || added.Count != 1) return result;
        }

        // What remains was assigned in place: one object, or nested collections, whose own elements are paired again.
        foreach (var i in added.Where(i => before.Count == elements.Count && read.IsGone(before[i].Value)))
            if (read.At(before[i]) is { } replaced && (gone.Count != 1 || gone[0] == replaced)) result[i] = replaced;
        return result;
    }

    /// <summary>Pairs elements whose members are all equal, such as structs that were not changed.</summary>
    static void PairEqual(List<Origin> gone, Dictionary<int, object?[]> added, Dictionary<int, Origin> result)
    {
        var comparer = EqualityComparer<object?[]>.Create(
            (one, other) => one!.SequenceEqual(other!),
            values => StructuralComparisons.StructuralEqualityComparer.GetHashCode(Array.ConvertAll(values, HashOf)));
        var candidates = gone.GroupBy(origin => origin.Members!, comparer)
            .ToDictionary(group => group.Key, group => new Queue<Origin>(group), comparer);
        foreach (var (index, members) in added)
            if (candidates.TryGetValue(members, out var equal) && equal.TryDequeue(out var origin)) result[index] = origin;
        RemovePaired(gone, added, result);
    }

    /// <summary>
    /// Pairs elements by a member whose values are unique on both sides. That is a member that pairs several elements and leaves none over, or else
    /// the first member, which by convention is the key.
    /// </summary>
    static void PairByKey(List<Origin> gone, Dictionary<int, object?[]> added, Dictionary<int, Origin> result, bool startsWithKey)
    {
        var (width, possible) = (gone.Count == 0 ? 0 : gone.Max(origin => origin.Members!.Length), Math.Min(gone.Count, added.Count));
        var pairs = Enumerable.Range(0, width).Select(PairsBy).FirstOrDefault(found => found.Count > 1 && found.Count == possible)
            ?? (startsWithKey ? PairsBy(0) : []);
        foreach (var (index, origin) in pairs) result[index] = origin;
        RemovePaired(gone, added, result);

        List<(int Index, Origin Origin)> PairsBy(int member)
        {
            var origins = gone.ToLookup(origin => origin.Members!.ElementAtOrDefault(member));
            return
            [
                .. added.GroupBy(element => element.Value.ElementAtOrDefault(member))
                    .Where(group => group.Key is not null && group.Count() == 1 && origins[group.Key].Count() == 1)
                    .Select(group => (group.Single().Key, origins[group.Key].Single())),
            ];
        }
    }

    /// <summary>Unrelated elements often have the same quantity, flag or status, so such a member is a key only if its name says so.</summary>
    static bool StartsWithKey(ObjectContract contract) => Array.Find(contract.Members, member => member.IsStored) is { } first
        && (!(first.Type.IsPrimitive || first.Type.IsEnum || first.Type == typeof(decimal))
            || Array.Exists(KeySuffixes, suffix => first.Name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase)));

    static void RemovePaired(List<Origin> gone, Dictionary<int, object?[]> added, Dictionary<int, Origin> result)
    {
        var paired = result.Values.ToHashSet();
        gone.RemoveAll(paired.Contains);
        foreach (var index in result.Keys) added.Remove(index);
    }

    static int HashOf(object? value) => value?.GetHashCode() ?? 0;

    static bool SharesValue(object?[] before, object?[] now) => before.Zip(now)
        .Any(pair => pair.First is { } value && value.Equals(pair.Second) && value is not ""
            && !value.Equals(CodecCatalog.DefaultOf(value.GetType())));

    bool IsGone(Origin origin) => read.IsGone(origin.Value);
}
