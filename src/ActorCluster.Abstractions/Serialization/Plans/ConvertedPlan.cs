using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>
/// The plan of an immutable value whose converter is not known to be exact, such as a typed ID. Each value is read back when it is written, and is
/// plain only if the result is identical.
/// </summary>
sealed class ConvertedPlan<T> : Plan<T>
{
    /// <summary>The only field of a struct that wraps a string, or null.</summary>
    static readonly FieldReference<T, string?>? Text =
        typeof(T).IsValueType && MemberDiscovery.FieldsOf(typeof(T)).ToArray() is [var only] && only.FieldType == typeof(string)
            ? Accessors.Reference<T, string?>(only)
            : null;

    readonly CodecCatalog _catalog;
    readonly JsonConverter<T> _converter;

    public ConvertedPlan(CodecCatalog catalog, JsonConverter<T> converter)
    {
        _catalog = catalog;
        _converter = converter;
        IsImmutable = true;
    }

    /// <summary>Gets whether values cannot change in place, and can be compared without application code.</summary>
    public static bool IsPossible => !RuntimeHelpers.IsReferenceOrContainsReferences<T>() || Text is not null
        || typeof(T) == typeof(string) || typeof(T) == typeof(Uri) || typeof(T) == typeof(Version);

    protected override bool SameValue(T value, T plain, WalkFindings walk)
    {
        if (typeof(T).IsValueType) return Text is null ? ShallowEquality.Same(value, plain) : Text(ref value) == Text(ref plain);
        if (value is not Uri one || plain is not Uri other) return Equals(value, plain);
        return one.GetType() == other.GetType() && one.OriginalString == other.OriginalString && one.IsAbsoluteUri == other.IsAbsoluteUri
            && one.Equals(other);
    }

    protected override T CopyValue(T plain, WrittenJsonCopier? earlier) => plain;

    protected override bool TryWriteValue(GraphWriter writer, T value)
    {
        if (value is string text && ScalarCodec.IndexOfUnpairedSurrogate(text) >= 0) return false;
        using var output = JsonOutput.Rent(_catalog.WriterOptions);
        _converter.Write(output.Json, value, _catalog.Options);
        var written = output.Flush();
        var json = new Utf8JsonReader(written, new JsonReaderOptions { MaxDepth = Math.Max(1, _catalog.MaxDepth - writer.Depth) });
        if (!json.Read() || !TryRead(ref json, out var read) || json.Read() || !Same(value, read, WalkFindings.Untracked)) return false;
        writer.Json.WriteRawValue(written, skipInputValidation: true);
        return true;
    }

    protected override bool TryReadValue(ref Utf8JsonReader json, ref T? value)
    {
        // The codec shows a converter only its own value, so it tolerates one that does not stop at the end.
        var own = json;
        value = _converter.Read(ref own, typeof(T), _catalog.Options);
        return json.TrySkip() && json.BytesConsumed == own.BytesConsumed;
    }
}
