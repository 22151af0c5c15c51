using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>A JSON value that is neither an object nor an array, with its declaration.</summary>
/// <param name="Json">The value.</param>
/// <param name="Codec">The codec of its declared type.</param>
/// <param name="Member">The member that holds the value or its collection, or null at the root.</param>
/// <param name="ForbidsNull">Whether the application can rely on the value not being null.</param>
readonly record struct DeclaredValue(JsonElement Json, Codec Codec, StoredMember? Member, bool ForbidsNull);

/// <summary>
/// Visits the values of a document that its type declares, and replaces some of them. All other bytes stay as they are, including unknown properties,
/// metadata and the trailer. Whatever does not fit the type is left for the reader to reject.
/// </summary>
sealed class ValueWalk
{
    readonly CodecCatalog _catalog;
    readonly ReadOnlyMemory<byte> _source;
    readonly Func<DeclaredValue, string?> _replace;
    readonly Func<StoredMember, bool>? _allowsMissing;
    readonly List<byte> _output = [];
    GraphPath _path;
    int _copied;

    ValueWalk(CodecCatalog catalog, ReadOnlyMemory<byte> source, Func<DeclaredValue, string?> replace, Func<StoredMember, bool>? allowsMissing) =>
        (_catalog, _source, _replace, _allowsMissing) = (catalog, source, replace, allowsMissing);

    bool ChecksSpelling { get; init; }

    /// <param name="catalog">The codecs.</param>
    /// <param name="type">The type of the document.</param>
    /// <param name="json">The document.</param>
    /// <param name="replace">
    /// Returns the JSON that replaces a value, or null to keep it. To reject it, it throws a <see cref="FormatException"/> whose message continues a
    /// sentence that begins with the value's path.
    /// </param>
    /// <param name="allowsMissing">Returns whether one of the <see cref="RequiredValues"/> may be missing. Null: all of them may.</param>
    /// <param name="checksSpelling">Whether an unknown property is rejected if it is another spelling of a member that the object lacks.</param>
    /// <exception cref="JsonException">The JSON is malformed, or a value was rejected.</exception>
    public static ReadOnlyMemory<byte> Run(
        CodecCatalog catalog, Type type, ReadOnlyMemory<byte> json, Func<DeclaredValue, string?> replace,
        Func<StoredMember, bool>? allowsMissing = null, bool checksSpelling = false)
    {
        using var document = JsonDocument.Parse(json, catalog.DocumentOptions);
        var walk = new ValueWalk(catalog, json, replace, allowsMissing) { ChecksSpelling = checksSpelling };
        try
        {
            walk.Visit(new(document.RootElement, catalog.For(type).Underlying, null, false), null);
        }
        catch (FormatException e)
        {
            throw new JsonException($"{walk._path.Describe(type)} {e.Message}", e);
        }
        catch (JsonException e)
        {
            throw new JsonException($"Cannot deserialize {walk._path.Describe(type)}: {e.Message}", e);
        }

        return walk._copied == 0 ? json : (byte[])[.. walk._output, .. json.Span[walk._copied..]];
    }

    static bool IsNotNull(NullabilityInfo? declared) =>
        declared is { Type.IsValueType: false, ReadState: NullabilityState.NotNull, WriteState: not NullabilityState.Nullable };

    /// <summary>A reference to an enclosing object is stored as null with a note.</summary>
    static bool RefersToAncestor(JsonElement owner, StoredMember member) =>
        member.Codec is not ScalarCodec
        && owner.TryGetProperty(member.Name + Metadata.NotesSuffix, out var notes)
        && notes.GetRawText().Contains($"\"{Metadata.AncestorNote}\"", StringComparison.Ordinal);

    static void CheckSpelling(ObjectContract contract, JsonElement owner, string name)
    {
        foreach (var member in contract.Members)
        {
            var isMeant = member.Set is not null && Letters(member.Name).Equals(Letters(name), StringComparison.OrdinalIgnoreCase);
            if (isMeant && !owner.TryGetProperty(member.Name, out _))
                throw new FormatException($"has no property '{GraphPath.Printable(name)}'; write it as '{member.Name}'");
        }

        static string Letters(string text) => text.Replace("_", "", StringComparison.Ordinal);
    }

    void Visit(DeclaredValue value, NullabilityInfo? declared)
    {
        var (json, codec, _, _) = value;
        switch (json.ValueKind)
        {
            case JsonValueKind.Object when codec is ObjectCodec objects && objects.ContractIn(json) is { } contract:
                foreach (var property in json.EnumerateObject()) VisitMember(contract, json, property);
                if (_allowsMissing is not null) CheckComplete(contract, json, _allowsMissing);
                break;
            case JsonValueKind.Object or JsonValueKind.Array
                when _allowsMissing is not null && codec is UnionCodec union && union.CaseIn(json) is { } chosen:
                Visit(value with { Codec = chosen.Underlying }, null);
                break;
            case JsonValueKind.Object when codec is DictionaryCodec:
                foreach (var entry in json.EnumerateObject()) VisitElement(value, declared, Step.Key(entry.Name), entry.Value);
                break;
            case JsonValueKind.Array when codec is SequenceCodec:
                foreach (var (index, element) in json.EnumerateArray().Index()) VisitElement(value, declared, Step.At(index), element);
                break;
            case not (JsonValueKind.Object or JsonValueKind.Array) when _replace(value) is { } replacement:
                Replace(JsonMarshal.GetRawUtf8Value(json), replacement);
                break;
        }
    }

    void VisitMember(ObjectContract contract, JsonElement owner, JsonProperty property)
    {
        var index = contract.IndexOf(property.Name);
        if (index < 0 && ChecksSpelling) CheckSpelling(contract, owner, property.Name);
        if (index < 0) return;
        var member = contract.Members[index];
        // The reader skips a computed property, so the types inside it need not exist.
        if (member.Set is null && property.Value.ValueKind is JsonValueKind.Object or JsonValueKind.Array) return;
        var declared = member.Set is null || RefersToAncestor(owner, member) ? null : member.Nullability;
        // A member that is initialized with null! is null in every new state.
        var alwaysHasValue = member.Initial is not null || member.IsRequired || contract.Factory.Parameters.Contains(index);
        _path.Push(new Step(member.Name));
        Visit(new(property.Value, member.Codec.Underlying, member, alwaysHasValue && IsNotNull(declared)), declared);
        _path.Pop();
    }

    void CheckComplete(ObjectContract contract, JsonElement json, Func<StoredMember, bool> allowsMissing)
    {
        if (RequiredValues.MissingIn(_catalog, json, contract).FirstOrDefault(member => !allowsMissing(member)) is not { } missing) return;
        _path.Push(new Step(missing.Name));
        throw new FormatException(
            $"is missing, but it is declared as a {TypeNames.Display(missing.Type)} without a default; add the property, "
            + "or declare it as nullable or with [DefaultValue]");
    }

    void VisitElement(DeclaredValue collection, NullabilityInfo? ofCollection, Step step, JsonElement json)
    {
        var codec = collection.Codec.Child(collection.Json, step.Name)!;
        var declared = ofCollection?.ElementType ?? ofCollection?.GenericTypeArguments.LastOrDefault();
        if (declared?.Type != codec.Type) declared = null;
        _path.Push(step);
        Visit(new(json, codec.Underlying, collection.Member, IsNotNull(declared)), declared);
        _path.Pop();
    }

    /// <summary>A document refers to the memory that it was parsed from, so a value's bytes reveal its position.</summary>
    void Replace(ReadOnlySpan<byte> value, string replacement)
    {
        if (!_source.Span.Overlaps(value, out var start)) throw new InvalidOperationException("The JSON document has copied its source.");
        _output.AddRange(_source.Span[_copied..start]);
        _output.AddRange(Encoding.UTF8.GetBytes(replacement));
        _copied = start + value.Length;
    }
}
