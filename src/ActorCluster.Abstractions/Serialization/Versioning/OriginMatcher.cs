using System.Collections;
using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>
/// Finds the origin of each object that is written, and with it the unknown properties to write. An object that was read keeps its own, wherever it
/// has moved, and so do a state and a copy made by <c>with</c>. A new object inherits none, and a value that can be either is rejected.
/// </summary>
/// <param name="read">What was read.</param>
/// <param name="isState">Whether the root is a grain's state, which stays the same state when its object is replaced.</param>
sealed class OriginMatcher(ReadObjects read, bool isState)
{
    static readonly string[] KeySuffixes = ["Id", "Key", "Number", "Code", "Index"];

    /// <summary>Every occurrence of a shared object must have the same JSON.</summary>
    readonly Dictionary<object, Origin?> _matched = new(ReferenceEqualityComparer.Instance);

    /// <summary>The origins whose properties another object has taken.</summary>
    readonly HashSet<Origin> _continued = [];

    /// <summary>The types of the values that have no origin, although they may be copies.</summary>
    readonly HashSet<Type> _unexplained = [];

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
        if (atLocation?.Members is null || atLocation.Value?.GetType() != contract.Type) atLocation = null;
        var members = contract.ValuesOf(value);
        if (OriginalOf(value, contract, members, atLocation) is { } original)
        {
            _continued.Add(original);
            return _matched[value] = original;
        }

        var isDetached = atLocation is not null && read.IsDetached(atLocation);
        var mayBeCopy = isDetached || (SupportsWith(value) && !ReceivedObjects.Contains(value));
        if (mayBeCopy && atLocation is not null && !IsConstructed(contract, atLocation.Members!, members) && MayBeCopyOf(atLocation, members))
        {
            // Null is what a new object would have too.
            if (atLocation.Unknown?.FirstWithValue is not { } property) return _matched[value] = atLocation;
            throw InDoubt(contract.Type, property);
        }

        if (mayBeCopy && !Array.Exists(contract.Members, member => member.IsStored && IsGetOnly(member))) _unexplained.Add(contract.Type);

        // The members of a new object can still be copies of the old one's members.
        return _matched[value] = atLocation?.WithoutUnknown();
    }

    /// <summary>Ends a pass. Nothing identifies the copy of a value without references, so it can be at any location.</summary>
    /// <exception cref="NotDeployedException">Such a value has disappeared with its unknown properties, and another one has appeared.</exception>
    public void Complete()
    {
        if (_unexplained.Count == 0) return;
        foreach (var origin in read.GoneAmong(_unexplained))
        {
            if (!_continued.Contains(origin) && !HasReferences(origin) && origin.Unknown?.FirstWithValue is { } property)
                throw InDoubt(origin.Value!.GetType(), property);
        }
    }

    /// <summary>
    /// Pairs the new elements of a sequence with the elements that have disappeared from it, and that they may have been copied from.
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
            foreach (var (i, values) in members)
                if (OriginalOf(elements[i]!, objects.ContractOf(elements[i]!.GetType()), values, null) is { } original) result[i] = original;
            gone.RemoveAll(origin => origin.Members is null);
            RemovePaired(gone, members, result);
            PairEqual(gone, members, result);
            PairByKey(gone, members, result, StartsWithKey(objects.ContractOf(elements[added[0]]!.GetType())));
            added.RemoveAll(result.ContainsKey);
        }

        // What remains was assigned in place: objects, or nested collections, whose own elements are paired again.
        var unpaired = gone.ToHashSet();
        foreach (var i in added.Where(i => before.Count == elements.Count && read.IsGone(before[i].Value)))
            if (read.At(before[i]) is { } replaced && unpaired.Contains(replaced)) result[i] = replaced;
        return result;
    }

    /// <summary>Returns the origin that an object is known to continue although it was not read itself, or null.</summary>
    Origin? OriginalOf(object value, ObjectContract contract, object?[] members, Origin? atLocation)
    {
        if (atLocation is not null && IsUnchanged(value, contract, members, atLocation)) return atLocation;

        // A "with" expression copies references. Each string that was read is a separate instance, so a shared one identifies the original.
        var originals = new List<Origin>();
        for (var i = 0; SupportsWith(value) && i < members.Length; i++)
        {
            var member = members[i];
            if (read.HolderOf(member) is { } holder && holder.Value?.GetType() == contract.Type && ReferenceEquals(holder.Members![i], member)
                && !Array.Exists(contract.Members, other => ReferenceEquals(other.Initial, member)))
                originals.Add(holder);
        }

        return atLocation is not null && originals.Contains(atLocation) ? atLocation
            : originals.Find(IsGone) ?? originals.FirstOrDefault() ?? (isState && atLocation == read.Root ? atLocation : null);
    }

    /// <summary>A struct has no identity, and neither has an object of which its owner keeps a copy, so only its value shows what it is.</summary>
    bool IsUnchanged(object value, ObjectContract contract, object?[] members, Origin atLocation)
    {
        if (value is not ValueType) return read.IsDetached(atLocation) && FieldComparer.FindDifference(atLocation.Value, value) is null;
        var position = 0;
        foreach (var member in contract.Members.Where(member => member.IsStored))
        {
            var (before, now) = (atLocation.Members![position], members[position++]);
            if (!AreIdentical(before, now) && (member.Field is not null || FieldComparer.FindDifference(before, now) is not null)) return false;
        }

        return true;
    }

    /// <summary>An original that the value still contains elsewhere is a suspect only if nothing speaks against it.</summary>
    bool MayBeCopyOf(Origin origin, object?[] members) => IsGone(origin) || !HasReferences(origin) || SharesValue(origin.Members!, members);

    /// <summary>Returns whether a member differs that only a constructor can assign.</summary>
    static bool IsConstructed(ObjectContract contract, object?[] before, object?[] now) => contract.Members.Where(member => member.IsStored)
        .Where((member, i) => IsGetOnly(member) && FieldComparer.FindDifference(before[i], now[i]) is not null).Any();

    static bool IsGetOnly(StoredMember member) =>
        member is { Source: PropertyInfo { CanWrite: false }, Field: { IsInitOnly: true } field } && CompilerNames.IsGenerated(field);

    static bool SupportsWith(object value) => value is ValueType || ObjectLayout.Of(value).IsRecord;

    static bool HasReferences(Origin origin) => Array.Exists(origin.Members!, UnknownProperties.IsEvidence);

    static bool AreIdentical(object? before, object? now) => before is ValueType ? before.Equals(now) : ReferenceEquals(before, now);

    static NotDeployedException InDoubt(Type type, string property) => new(
        $"a stored {TypeNames.Display(type)} has the property '{GraphPath.Printable(property)}', which this version does not declare, and it was "
        + "replaced with a value that can be a copy, which keeps the property, or a new one, which does not. Deploy a version that declares the "
        + "property, or declare it with [JsonIgnore] if it was removed.");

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
