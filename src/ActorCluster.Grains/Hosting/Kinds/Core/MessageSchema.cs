using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;

namespace ActorCluster.Grains.Hosting;

/// <summary>Builds the JSON schema of a protobuf message, following protobuf's JSON mapping.</summary>
static class MessageSchema
{
    /// <summary>The depth is limited because a message can contain messages of its own type.</summary>
    const int MaxDepth = 5;

    public static JsonObject Of(MessageDescriptor message) => Of(message, 0);

    static JsonObject Of(MessageDescriptor message, int depth)
    {
        if (WellKnown(message.FullName) is { } known) return known;
        // A wrapper type is written as the value that it wraps.
        if (message.File.Name == "google/protobuf/wrappers.proto") return Of(message.Fields[1], depth);
        var schema = new JsonObject { ["title"] = message.FullName, ["type"] = "object" };
        if (depth == MaxDepth) return schema;
        var properties = new JsonObject();
        foreach (var field in message.Fields.InDeclarationOrder()) properties[field.JsonName] = Of(field, depth + 1);
        schema["properties"] = properties;
        return schema;
    }

    static JsonObject Of(FieldDescriptor field, int depth)
    {
        if (field.IsMap) return new JsonObject { ["type"] = "object", ["additionalProperties"] = One(field.MessageType.Fields[2], depth) };
        return field.IsRepeated ? new JsonObject { ["type"] = "array", ["items"] = One(field, depth) } : One(field, depth);
    }

    static JsonObject One(FieldDescriptor field, int depth) => field.FieldType switch
    {
        FieldType.Message or FieldType.Group => Of(field.MessageType, depth),
        FieldType.Enum =>
            new JsonObject { ["type"] = "string", ["enum"] = new JsonArray([.. field.EnumType.Values.Select(v => JsonValue.Create(v.Name))]) },
        FieldType.Bool => Type("boolean"),
        FieldType.String => Type("string"),
        FieldType.Bytes => Type("string", "byte"),
        FieldType.Double or FieldType.Float => Type("number"),
        // JavaScript numbers cannot hold 64-bit integers, so these are strings.
        FieldType.Int64 or FieldType.SInt64 or FieldType.SFixed64 => Type("string", "int64"),
        FieldType.UInt64 or FieldType.Fixed64 => Type("string", "uint64"),
        _ => Type("integer"),
    };

    static JsonObject? WellKnown(string name) => name switch
    {
        "google.protobuf.Timestamp" => Type("string", "date-time"),
        "google.protobuf.Duration" => Type("string", "duration"),
        "google.protobuf.FieldMask" => Type("string"),
        "google.protobuf.Struct" or "google.protobuf.Any" => Type("object"),
        "google.protobuf.ListValue" => Type("array"),
        "google.protobuf.Value" => [],
        _ => null,
    };

    static JsonObject Type(string type, string? format = null)
    {
        var schema = new JsonObject { ["type"] = type };
        if (format is not null) schema["format"] = format;
        return schema;
    }
}
