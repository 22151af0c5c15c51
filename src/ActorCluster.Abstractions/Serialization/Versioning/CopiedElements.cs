using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>
/// The elements that one read has copied from an outline with unknown properties. After a rollback, every record of a list can have some, and a
/// turn replaces few of them. So an element gets its origins only when a new object may inherit from it.
/// </summary>
sealed class CopiedElements(CodecCatalog catalog, Outline outline)
{
    readonly ObjectLister _lister = new();

    /// <summary>For each part of the outline, the position of its first reference.</summary>
    readonly List<int> _starts = new(outline.Parts.Length);

    PooledList<object> _references;

    public Outline Outline => outline;

    /// <summary>Gets the objects of each element, followed by the strings that their members had.</summary>
    public ReadOnlySpan<object> References => _references.Items;

    /// <summary>Records the copy of a part, and returns false if a later part was copied before.</summary>
    public bool TryAdd(int part, object copy)
    {
        if (part < _starts.Count) return false;
        while (_starts.Count <= part) _starts.Add(_references.Count);
        Collect(_lister.List(outline.Parts[part].Plan, copy), ref _references, renewsStrings: true);
        return true;
    }

    /// <summary>Ends the read, and returns its pooled memory.</summary>
    public void Complete()
    {
        _references.Keep();
        _lister.Dispose();
    }

    /// <summary>Returns the part to which a reference belongs, and the position of that part's first reference.</summary>
    public (PlainPart Part, int Start) Locate(int reference)
    {
        var (low, high) = (0, _starts.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (_starts[middle] <= reference) low = middle;
            else high = middle - 1;
        }

        return (outline.Parts[low], _starts[low]);
    }

    /// <summary>Records the origins that the codecs would have recorded for an element. They read its JSON, and the copy takes its place.</summary>
    public void Expand(PlainPart part, int start, UnknownProperties target)
    {
        using var lister = new ObjectLister();
        var parsed = Parse(part);
        var references = default(PooledList<object>);
        Collect(lister.List(part.Plan, parsed.Value!), ref references, renewsStrings: false);
        var copies = new Dictionary<object, object>(ReferenceEqualityComparer.Instance);
        for (var i = 0; i < references.Count; i++) copies[references.Items[i]] = References[start + i];
        references.Release();
        Record(parsed);

        object? CopyOf(object? value) => value is null ? null : copies.GetValueOrDefault(value, value);

        void Record(Origin origin)
        {
            if (origin.Members is { } members) origin.Members = Array.ConvertAll(members, CopyOf);
            target.Record(origin, CopyOf(origin.Value));
            foreach (var child in origin.Children) Record(child);
        }
    }

    Origin Parse(PlainPart part)
    {
        using var document = JsonDocument.Parse(outline.JsonOf(part), catalog.DocumentOptions);
        var read = new UnknownProperties();
        new GraphReader(catalog, read).ReadRoot(part.Plan.Type, document.RootElement, notes: null);
        return read.Root;
    }

    /// <summary>A string identifies its holder, so a copy needs strings of its own, as it gets them from a parser.</summary>
    void Collect(ReadOnlySpan<object> objects, ref PooledList<object> references, bool renewsStrings)
    {
        foreach (var value in objects) references.Add(value);
        foreach (var value in objects)
        {
            if (catalog.For(value.GetType()) is not ObjectCodec codec) continue;
            foreach (var (get, set) in codec.Contract.StringFields)
            {
                if (get(value) is not string { Length: > 0 } text) continue;
                if (renewsStrings) set(value, text = new string(text.AsSpan()));
                references.Add(text);
            }
        }
    }
}
