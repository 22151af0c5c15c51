using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>Compares an object graph with the copy that was read from its JSON.</summary>
sealed class GraphComparer(CodecCatalog catalog, WalkFindings findings)
{
    readonly Dictionary<object, object>? _copies =
        findings.HasCycles || findings.Shared is not null ? new(ReferenceEqualityComparer.Instance) : null;

    GraphPath _path;
    string _reason = "";
    int _trials;
    int _nextPart;
    Type _root = typeof(object);

    /// <summary>The objects that have caches, by path. It is set only in the comparer that walks the previous value.</summary>
    Dictionary<string, object>? _owners;
    Dictionary<string, object>? _previousOwners;

    public WalkFindings Findings => findings;

    /// <summary>Gets the plain parts of the original, in the order of the walk.</summary>
    public PlainPart[] Parts { get; init; } = [];

    /// <summary>Gets the function that returns a new copy of the value that the original replaces, or null if there is none.</summary>
    public Func<object?>? Previous { get; init; }

    /// <summary>Gets whether fields that are filled on first use are left unverified.</summary>
    public bool IgnoresCaches { get; init; }

    /// <summary>Gets whether the comparison has filled a cache of the copy, which is then no longer as it was read.</summary>
    public bool HasFilledCaches { get; private set; }

    /// <exception cref="NotSupportedException">The graphs differ.</exception>
    public void Require(Type type, object? original, object? copy)
    {
        Exception? thrown = null;
        _root = type;
        try
        {
            if (Same(catalog.For(type), original, copy)) return;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            (thrown, _reason) = (e, $"reading it throws {e.GetType().Name}: {e.Message}");
        }

        throw new NotSupportedException($"{_path.Describe(type)} does not survive serialization: {_reason}", thrown);
    }

    /// <summary>Compares two values inside the current one. After a difference, the path stays at its location.</summary>
    public bool Same(Step step, Codec codec, object? original, object? copy)
    {
        if (AreNextPart(codec, original, copy)) return true;
        _path.Push(step);
        if (!Same(codec, original, copy)) return false;
        _path.Pop();
        return true;
    }

    public bool Same(Codec codec, object? original, object? copy) => original is null || copy is null
        ? original == copy || codec.TreatsAsNull(original ?? copy!) || ValueDiffers()
        : codec.Same(this, original, copy);

    /// <summary>Compares two values that are not known to correspond, such as elements of unordered collections.</summary>
    public bool Matches(Codec codec, object? original, object? copy)
    {
        var depth = _path.Depth;
        _trials++;
        var same = Same(codec, original, copy);
        _trials--;
        while (_path.Depth > depth) _path.Pop();
        return same;
    }

    /// <summary>
    /// Verifies that omitting the caches of an object loses nothing. Each must hold what the copy computes or, if it was filled before its
    /// inputs changed, what the previous value computes.
    /// </summary>
    public bool SameCaches(CachedField[] caches, object original, object copy)
    {
        if (caches.Length == 0) return true;
        _owners?.TryAdd(_path.Describe(_root), original);
        if (IgnoresCaches) return true;
        foreach (var cache in caches)
        {
            if (!cache.MayHoldData || cache.Peek(original) is not { } value) continue;
            HasFilledCaches = true;
            if (FieldComparer.FindDifference(value, cache.Fill(copy)) is null) continue;
            if (PreviousOwner(original) is { } previous && FieldComparer.FindDifference(value, cache.Fill(previous)) is null) continue;
            var fix = TypeRules.IsReplaceable(cache.Field.FieldType) ? "Use an ordinary field" : "Add [JsonInclude] to the field";
            return Differs(
                CompilerNames.SourceName(cache.Field),
                $"it is filled on first use and is not stored, but its value cannot be computed again. {fix} to store the value, "
                + "or add [JsonIgnore] to the field if it is only a cache.");
        }

        return true;
    }

    /// <summary>Verifies that the event handlers that one part of a state attached to another part exist in the copy.</summary>
    public bool SameSubscriptions(FieldInfo[] events, object original, object copy) =>
        events.Length == 0 || catalog.Purpose != Purpose.State
        || Subscriptions.FindLost(events, original, copy, findings.Seen) is not { } lost
        || Differs(lost.Name, "event handlers are not stored, and no constructor or setter attaches this one again. "
            + "Attach it in IJsonOnDeserialized.OnDeserialized too, or detach it before the turn ends.");

    /// <summary>The copy is compared too, because a constructor or a setter of its owner may have changed it.</summary>
    bool AreNextPart(Codec codec, object? original, object? copy)
    {
        if (_nextPart == Parts.Length || _trials > 0) return false;
        var (part, plan, _, _) = Parts[_nextPart];
        if (plan.Type != codec.Type || !plan.SameObject(original, part, findings)) return false;
        _nextPart++;
        return plan.SameObject(copy, part, WalkFindings.Untracked);
    }

    object? PreviousOwner(object original)
    {
        if (Previous is null) return null;
        if (_previousOwners is null)
        {
            var previous = Previous();
            var walk = new GraphComparer(catalog, new WalkFindings { HasCycles = true }) { IgnoresCaches = true, _root = _root, _owners = [] };
            walk.Same(catalog.For(_root), previous, previous);
            _previousOwners = walk._owners;
        }

        return _previousOwners.GetValueOrDefault(_path.Describe(_root)) is { } owner && owner.GetType() == original.GetType() ? owner : null;
    }

    /// <summary>Returns the result for an object that was compared before, or null if this is its first occurrence.</summary>
    /// <param name="original">The object.</param>
    /// <param name="copy">Its copy.</param>
    /// <param name="identity">Whether two occurrences must have the same copy.</param>
    public bool? Enter(object original, object copy, Identity identity)
    {
        if (_copies is null || _copies.TryAdd(original, copy)) return null;
        var mayDiffer = identity != Identity.Required;
        return mayDiffer || ReferenceEquals(_copies[original], copy) || findings.Shared?.ContainsKey(original) != true || _trials > 0
            || Differs("the object occurs more than once, and would be read back as separate copies. Keep it in one place and refer to it by key.");
    }

    /// <summary>Ends the comparison of an object. A trial leaves no trace, because its pair may be wrong.</summary>
    public bool Leave(object original, bool same)
    {
        if (_trials > 0) _copies?.Remove(original);
        return same;
    }

    /// <summary>Records a difference at the current location and returns false.</summary>
    public bool Differs(string reason)
    {
        _reason = reason;
        return false;
    }

    /// <summary>Records a difference in a member of the current object and returns false.</summary>
    public bool Differs(string member, string reason)
    {
        _path.Push(new Step(member));
        return Differs(reason);
    }

    public bool ValueDiffers() => Differs(
        "it has another value after it is read back. Make its constructor, setter or converter keep the value, or exclude it with [JsonIgnore].");
}
