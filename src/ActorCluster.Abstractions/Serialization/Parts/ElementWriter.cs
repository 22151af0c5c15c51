namespace ActorCluster.Serialization;

/// <summary>
/// Writes the plain elements of a value that has unknown properties. An object that was read keeps its own, so an element needs the codecs only
/// if one of its objects is new and may inherit some.
/// </summary>
sealed class ElementWriter : IDisposable
{
    readonly ReadObjects _read;
    readonly ObjectLister _lister;
    readonly int _maxDepth;

    public ElementWriter(CodecCatalog catalog, JsonOutput output, WalkFindings findings, ReadObjects read)
    {
        _read = read;
        _maxDepth = catalog.MaxDepth;
        _lister = new ObjectLister(findings.Unknown);
        Writer = new GraphWriter(catalog, output.Json, findings, null) { Listed = _lister };
    }

    /// <summary>Gets the writer for the part that was prepared last.</summary>
    public GraphWriter Writer { get; }

    /// <summary>A struct has no identity, so only its location shows which unknown properties it has.</summary>
    public static bool Supports(Plan plan, UnknownProperties unknown)
    {
        foreach (var type in plan.Types)
            if (type.IsValueType && unknown.Types.Contains(type)) return false;
        return plan is { ListsItsObjects: true, IsImmutable: false };
    }

    /// <summary>Returns the part from which an element was copied, if its JSON is still that of the element.</summary>
    public PlainPart? FindUnchanged(Plan plan, object element, int depth, out ReadOnlySpan<byte> json)
    {
        json = default;
        if (plan.HasGetters || _read.PartOf(element) is not { } earlier || earlier.Plan != plan) return null;
        if (!plan.SameObject(element, earlier.Value, WalkFindings.Untracked)) return null;

        // Equal objects may have changed places, and their unknown properties with them.
        if (UnknownOf(_lister.List(plan, element), earlier.Unknown) != earlier.Unknown) return null;

        // The element may have moved to a deeper location.
        json = _read.JsonOf(earlier);
        return depth + json.CountAny("[{"u8) < _maxDepth ? earlier : null;
    }

    /// <summary>Returns a new part for an element, without its position, or null if the codecs must write it.</summary>
    public PlainPart? Prepare(Plan plan, object element)
    {
        if (UnknownOf(_lister.List(plan, element), _read.PartOf(element)?.Unknown) is not [_, ..] unknown) return null;
        var copy = plan.CopyRoot(element)!;

        // A walk omits a constant such as Money.Zero, but lists its copy.
        return _lister.List(plan, copy, unknown).Length == unknown.Length ? new PlainPart(copy, plan, 0, 0) { Unknown = unknown } : null;
    }

    public void Dispose() => _lister.Dispose();

    /// <summary>Returns the unknown properties of each object, in the earlier array if they are the same.</summary>
    RawProperties?[]? UnknownOf(ReadOnlySpan<object> objects, RawProperties?[]? earlier)
    {
        var all = earlier?.Length == objects.Length ? earlier : new RawProperties?[objects.Length];
        for (var i = 0; i < objects.Length; i++)
        {
            if (!_read.TryGetUnknown(objects[i], out var unknown)) return null;
            if (all[i] == unknown) continue;
            if (all == earlier) all = [.. all];
            all[i] = unknown;
        }

        return all;
    }
}
