using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>
/// The codec of <see cref="object"/> and of framework interfaces such as <see cref="IComparable"/>. These do not restrict what the input could name,
/// so only a fixed list of types is restored. JSON without a type note is read as <see cref="JsonElement"/>.
/// </summary>
sealed class UntypedCodec(CodecCatalog catalog, Type type) : Codec(type)
{
    static readonly Type[] Scalars =
    [
        typeof(string), typeof(bool), typeof(char), typeof(byte), typeof(sbyte), typeof(short), typeof(ushort), typeof(int), typeof(uint),
        typeof(long), typeof(ulong), typeof(float), typeof(double), typeof(decimal), typeof(Guid), typeof(DateTime), typeof(DateTimeOffset),
        typeof(TimeSpan), typeof(DateOnly), typeof(TimeOnly), typeof(Uri), typeof(object),
    ];

    static readonly Dictionary<Type, string> Names = Scalars
        .SelectMany(scalar => (Type[])
        [
            scalar, scalar.MakeArrayType(), typeof(List<>).MakeGenericType(scalar), typeof(HashSet<>).MakeGenericType(scalar),
            typeof(Dictionary<,>).MakeGenericType(typeof(string), scalar),
        ])
        .Where(allowed => allowed != typeof(object))
        .Concat([typeof(JsonObject), typeof(JsonArray)])
        .ToDictionary(allowed => allowed, TypeNames.Display);

    static readonly Dictionary<string, Type> Types = Names.ToDictionary(pair => pair.Value, pair => pair.Key, StringComparer.Ordinal);

    public override bool IsData => !Type.IsInterface;

    public override void Write(GraphWriter writer, object value, object? initial, Origin? origin)
    {
        var actual = value.GetType();
        if (actual == typeof(object))
        {
            if (catalog.Purpose == Purpose.State) writer.Note(Metadata.TypeNote, nameof(Object));
            JsonSerializer.Serialize(writer.Json, value, catalog.Options);
        }
        else if (writer.Findings.IsOutputOnly || IsJson(value)) catalog.For(actual).Write(writer, value, null, origin);
        else if (Names.TryGetValue(actual, out var name))
        {
            writer.Note(Metadata.TypeNote, name);
            catalog.For(actual).Write(writer, value, null, origin);
        }
        else if (writer.IsInLibraryContract && Type == typeof(object))
        {
            // The library reads such a member as a JsonElement too, so its code expects one.
            JsonSerializer.Serialize(writer.Json, value, catalog.Options);
        }
        else
        {
            throw new NotSupportedException(
                $"it is declared as {TypeNames.Display(Type)}, so its {TypeNames.Display(actual)} cannot be restored. "
                + "Declare it as that type or as one of your own base types, or convert the value with JsonSerializer.SerializeToElement.");
        }
    }

    public override object? Read(GraphReader reader, JsonElement json, object? initial)
    {
        if (reader.Note(Metadata.TypeNote) is { } name && Types.TryGetValue(name, out var actual) && actual.IsAssignableTo(Type)
            && Fits(actual, json))
            return catalog.For(actual).Read(reader, json, null);
        if (Type != typeof(object)) throw new UntypedJsonException($"the JSON does not say which kind of {TypeNames.Display(Type)} it is.");
        if (reader.Note(Metadata.TypeNote) == nameof(Object) && json.GetRawText() == "{}") return new object();
        return catalog.Options.UnknownTypeHandling == JsonUnknownTypeHandling.JsonNode ? JsonNode.Parse(json.GetRawText()) : json.Clone();
    }

    public override bool TreatsAsNull(object value) => value is JsonElement { ValueKind: JsonValueKind.Null };

    public override bool Same(GraphComparer comparer, object original, object copy) => !Names.ContainsKey(original.GetType())
        || (original.GetType() == copy.GetType() ? catalog.For(original.GetType()).Same(comparer, original, copy) : comparer.ValueDiffers());

    /// <summary>
    /// Returns whether a value is only JSON to its receiver. No receiver can name an anonymous type, but a grain can use one in its state.
    /// </summary>
    bool IsJson(object value) =>
        value is JsonElement or JsonDocument or JsonValue || (CompilerNames.IsAnonymous(value.GetType()) && catalog.Purpose != Purpose.State);

    /// <summary>Returns whether a note still applies. An update expression can replace the value in a table item without changing the note.</summary>
    bool Fits(Type actual, JsonElement json)
    {
        if (catalog.Purpose != Purpose.TableItem || actual == typeof(double) || actual == typeof(float)) return true;
        try
        {
            json.Deserialize(actual, catalog.Options);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
