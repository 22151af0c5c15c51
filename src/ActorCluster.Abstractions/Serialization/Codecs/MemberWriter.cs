using System.Collections;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorCluster.Serialization;

/// <summary>Writes the members of one object.</summary>
static class MemberWriter
{
    public static void Write(CodecCatalog catalog, GraphWriter writer, ObjectContract contract, object value, Origin? origin)
    {
        contract.Info?.OnSerializing?.Invoke(value);
        foreach (var member in contract.Members)
        {
            if (member.IsStored) writer.WriteMember(member, value, origin);
            else if (member.Get is not null) WriteComputed(catalog, writer, member, value, contract);
        }

        if (contract.ExtensionData?.Get!(value) is { } extensionData) WriteExtensionData(catalog, writer, extensionData);
        contract.Info?.OnSerialized?.Invoke(value);
    }

    static void WriteExtensionData(CodecCatalog catalog, GraphWriter writer, object extensionData)
    {
        foreach (var (name, value) in EntriesOf(extensionData))
        {
            writer.Json.WritePropertyName(name);
            JsonSerializer.Serialize(writer.Json, value, catalog.Options);
        }
    }

    /// <summary>
    /// Writes a computed property as <see cref="JsonSerializer"/> does, for readers that do not have the class, such as HTTP callers.
    /// </summary>
    /// <param name="catalog">The codecs.</param>
    /// <param name="writer">The pass.</param>
    /// <param name="member">The property.</param>
    /// <param name="owner">Its object.</param>
    /// <param name="original">The object's contract, or null if the object is a private copy that the getter may change.</param>
    public static void WriteComputed(CodecCatalog catalog, GraphWriter writer, StoredMember member, object owner, ObjectContract? original)
    {
        // A property such as "Point Negated" has no end.
        if (!member.Codec.IsData || (member.Type.IsValueType && member.Type == owner.GetType())) return;
        object? value;
        byte[]? json = null;
        try
        {
            value = original is null ? member.Get!(owner) : writer.Getters.Evaluate(original, member, owner);
            if (value is string text) json = JsonSerializer.SerializeToUtf8Bytes(text, catalog.Options);
            else if (value is not null && member.Codec is not ScalarCodec && member.Converter is null)
                json = Serialize(catalog, writer, member.Type, value);
            if (json is not null && writer.Depth + DepthOf(json) > catalog.MaxDepth) return;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return; // The property holds no data of its own, so omitting it loses nothing. An average of no elements must not fail the turn.
        }

        if (member.Omits(owner, value)) return;
        var start = writer.Position;
        writer.Json.WritePropertyName(member.EncodedName);
        if (json is null || member.Converter is not null) writer.Write(member.Codec, value, null, null);
        else writer.Json.WriteRawValue(json, skipInputValidation: true);
        writer.MarkComputed(start);
    }

    static byte[] Serialize(CodecCatalog catalog, GraphWriter writer, Type type, object value) => writer.Computed == ComputedValues.WithCodecs
        ? PublicView.Of(catalog, type, value, ComputedValues.AsDeclared)
        : JsonSerializer.SerializeToUtf8Bytes(value, type, catalog.Options);

    public static int DepthOf(byte[] json)
    {
        var tokens = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        var depth = 0;
        while (tokens.Read())
            if (tokens.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject) depth = Math.Max(depth, tokens.CurrentDepth + 1);
        return depth;
    }

    static IEnumerable<(string Name, object? Value)> EntriesOf(object? extensionData) => extensionData switch
    {
        IEnumerable<KeyValuePair<string, JsonElement>> elements => elements.Select(entry => (entry.Key, (object?)entry.Value)),
        IEnumerable<KeyValuePair<string, JsonNode?>> nodes => nodes.Select(entry => (entry.Key, (object?)entry.Value)),
        IEnumerable values => values.Cast<KeyValuePair<string, object?>>().Select(entry => (entry.Key, entry.Value)),
        _ => [],
    };
}
