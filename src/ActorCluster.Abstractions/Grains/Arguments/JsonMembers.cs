using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;

namespace ActorCluster;

/// <summary>Compares the property names in JSON with the members of the type that the JSON is meant for.</summary>
static class JsonMembers
{
    /// <summary>The serializer stores what JSON cannot say about a property, such as a comparer, in a sibling whose name has this suffix.</summary>
    public const string NotesSuffix = "~notes";

    public static ByteString Raw(JsonElement value) => ByteString.CopyFrom(JsonMarshal.GetRawUtf8Value(value));

    /// <summary>Quotes a name for an error message. The name comes from a caller, so its length is limited.</summary>
    public static string Quote(string name) => name.Length > 100 ? $"'{name[..100]}...'" : $"'{name}'";

    public static StringComparer ComparerOf(JsonSerializerOptions options) =>
        options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;

    /// <summary>Returns the properties of an object without the serializer's metadata, such as <c>$id</c> and <c>$type</c>.</summary>
    public static IEnumerable<JsonProperty> DataOf(JsonElement value) => value.EnumerateObject().Where(property => !IsMetadata(property));

    public static bool IsMetadata(JsonProperty property) =>
        property.Name is "$id" or "$ref" or "$type" or "$values" or ['~', ..] || property.Name.EndsWith(NotesSuffix, StringComparison.Ordinal);

    /// <summary>
    /// Returns the members that an object can have, by JSON name. Returns null if any name is valid or the names are not known: for a dictionary,
    /// a type with extension data, a type with its own converter, or a derived type that only the value names.
    /// </summary>
    public static Dictionary<string, Type>? Of(Type type, JsonElement value, JsonSerializerOptions options)
    {
        var info = InfoOf(type, options);
        if (info.Kind != JsonTypeInfoKind.Object || Serialization.UnionCodec.IsUnion(info.Type)) return null;
        if (value.TryGetProperty("~type", out _)) return null;
        var members = new Dictionary<string, Type>(ComparerOf(options));
        var discriminator = info.PolymorphismOptions?.TypeDiscriminatorPropertyName ?? "$type";
        if (value.TryGetProperty(discriminator, out var named))
        {
            var derived = info.PolymorphismOptions?.DerivedTypes.FirstOrDefault(d => d.TypeDiscriminator?.ToString() == named.ToString());
            if (derived?.DerivedType is not { } actual) return null;
            info = InfoOf(actual, options);
            members[discriminator] = typeof(object);
        }

        if (info.Kind != JsonTypeInfoKind.Object || info.Properties.Any(property => property.IsExtensionData)) return null;
        foreach (var property in info.Properties) members[property.Name] = property.CustomConverter is null ? property.PropertyType : typeof(object);
        return members;
    }

    /// <summary>Describes the first property, at any depth, that deserialization would ignore. Returns null if there is none.</summary>
    public static string? FindUnknown(Type type, JsonElement value, JsonSerializerOptions options)
    {
        var info = InfoOf(type, options);
        IEnumerable<(Type Type, JsonElement Value)> children = [];
        if (value.ValueKind == JsonValueKind.Array && info.Kind == JsonTypeInfoKind.Enumerable)
        {
            children = value.EnumerateArray().Select(item => (info.ElementType!, item));
        }
        else if (value.ValueKind == JsonValueKind.Object && info.Kind == JsonTypeInfoKind.Dictionary)
        {
            children = DataOf(value).Select(entry => (info.ElementType!, entry.Value));
        }
        else if (value.ValueKind == JsonValueKind.Object && Of(type, value, options) is { } members)
        {
            // The serializer writes private fields as "_name", and the type's contract does not list them.
            var properties = DataOf(value).Where(property => members.ContainsKey(property.Name) || !property.Name.StartsWith('_')).ToList();
            if (properties.Select(property => property.Name).FirstOrDefault(name => !members.ContainsKey(name)) is { } unknown)
                return $"{info.Type.Name} has no property {Quote(unknown)}; its properties are: {string.Join(", ", members.Keys)}";
            children = properties.Select(property => (members[property.Name], property.Value));
        }

        return children.Select(child => FindUnknown(child.Type, child.Value, options)).FirstOrDefault(found => found is not null);
    }

    /// <summary>Writes an object of arguments, with the metadata of the object that they were taken from.</summary>
    /// <param name="arguments">The names and JSON values.</param>
    /// <param name="source">The original object, or an undefined element.</param>
    /// <param name="rename">Returns the new name of a property of the original, or null if the property is left out.</param>
    public static ByteString Join(IEnumerable<(string Name, ByteString Value)> arguments, JsonElement source, Func<string, string?> rename)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            foreach (var property in source.ValueKind == JsonValueKind.Object ? source.EnumerateObject().Where(IsMetadata) : [])
            {
                if (!property.Name.EndsWith(NotesSuffix, StringComparison.Ordinal) || property.Name == NotesSuffix)
                    Write(property.Name, Raw(property.Value));
                else if (rename(property.Name[..^NotesSuffix.Length]) is { } owner)
                    Write(owner + NotesSuffix, Raw(property.Value));
            }

            foreach (var (name, value) in arguments) Write(name, value);
            writer.WriteEndObject();

            void Write(string name, ByteString value)
            {
                writer.WritePropertyName(name);
                writer.WriteRawValue(value.Span, skipInputValidation: true);
            }
        }

        return UnsafeByteOperations.UnsafeWrap(buffer.WrittenMemory);
    }

    static JsonTypeInfo InfoOf(Type type, JsonSerializerOptions options) => options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
}
