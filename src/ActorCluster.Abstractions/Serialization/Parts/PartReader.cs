using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>Supplies the plain parts of a value to one pass of the codecs. It copies them from an outline, or reads them with their plans.</summary>
/// <param name="catalog">The codecs.</param>
/// <param name="outline">The outline that the pass reads, or null if it reads the whole JSON.</param>
/// <param name="unknown">The unknown properties that an earlier pass has found, or null.</param>
sealed class PartReader(CodecCatalog catalog, Outline? outline, UnknownProperties? unknown)
{
    int _copied;

    /// <summary>Gets whether no codec has taken the brackets of a part for its value, as one does that keeps JSON unparsed.</summary>
    public bool HasCopiedAll => _copied == outline?.Parts.Length;

    /// <summary>Returns null if the codecs must read the value.</summary>
    /// <param name="plan">The plan of its location.</param>
    /// <param name="json">The value.</param>
    /// <param name="mayParse">Whether nothing outside that JSON, such as a note, affects the value.</param>
    public object? TryRead(Plan plan, JsonElement json, bool mayParse)
    {
        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array)) return null;
        if (outline is null) return mayParse ? TryParse(plan, json) : null;
        if (outline.PartAt(json) is not { } index || outline.Parts[index] is not { Unknown: null } part || part.Plan != plan) return null;
        _copied++;
        return plan.CopyRoot(part.Value);
    }

    /// <summary>Copies an element of a value that has unknown properties, or returns null if the codecs must read it.</summary>
    /// <param name="plan">The plan of its location, or null.</param>
    /// <param name="json">The element.</param>
    /// <param name="read">Records the copy.</param>
    public (object Value, bool HasUnknown)? TryCopyElement(Plan? plan, JsonElement json, UnknownProperties read)
    {
        if (plan is null || outline?.PartAt(json) is not { } index) return null;
        if (outline.Parts[index] is not { Unknown: { } properties } part || part.Plan != plan) return null;
        var copy = plan.CopyRoot(part.Value)!;
        read.Copied ??= new CopiedElements(catalog, outline);
        if (!read.Copied.TryAdd(index, copy)) return null;

        _copied++;
        return (copy, Array.Exists(properties, one => one is not null));
    }

    object? TryParse(Plan plan, JsonElement json)
    {
        if (unknown?.MayConcern(plan) == true) return null;
        var value = catalog.Plans.TryDecode(plan, JsonMarshal.GetRawUtf8Value(json))?.Value;

        // Only the value shows what its derived classes contain.
        return unknown is null || plan.SameRoot(value, value, new WalkFindings { Unknown = unknown }) ? value : null;
    }
}
