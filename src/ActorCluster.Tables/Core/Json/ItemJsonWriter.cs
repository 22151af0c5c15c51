using System.Text.Json;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;
using Kind = ActorCluster.Protocol.Tables.AttributeValue.KindOneofCase;

namespace ActorCluster.Tables.Json;

/// <summary>Writes items in DynamoDB's JSON form: each value is an object whose one member names its type, <c>{"N":"1"}</c>.</summary>
static class ItemJsonWriter
{
    /// <summary>Writes an item as an object.</summary>
    public static void WriteItem(this Utf8JsonWriter json, Item item)
    {
        json.WriteStartObject();
        foreach (var attribute in item.Attributes)
        {
            json.WritePropertyName(attribute.Name);
            json.WriteValue(attribute.Value);
        }

        json.WriteEndObject();
    }

    /// <summary>Writes a value with its type.</summary>
    public static void WriteValue(this Utf8JsonWriter json, AttributeValue value)
    {
        json.WriteStartObject();
        json.WritePropertyName(value.TypeName());
        switch (value.KindCase)
        {
            case Kind.S: json.WriteLongString(value.S); break;
            case Kind.N: json.WriteStringValue(value.N); break;
            case Kind.B: json.WriteBase64StringValue(value.B.Span); break;
            case Kind.Boolean: json.WriteBooleanValue(value.Boolean); break;
            case Kind.Null: json.WriteBooleanValue(true); break;
            case Kind.M: json.WriteItem(value.M); break;
            case Kind.Ss: WriteAll(json, value.Ss.Values, static (j, s) => j.WriteStringValue(s)); break;
            case Kind.Ns: WriteAll(json, value.Ns.Values, static (j, n) => j.WriteStringValue(n)); break;
            case Kind.Bs: WriteAll(json, value.Bs.Values, static (j, b) => j.WriteBase64StringValue(b.Span)); break;
            default: WriteAll(json, value.L.Values, WriteValue); break;
        }

        json.WriteEndObject();
    }

    static void WriteAll<T>(Utf8JsonWriter json, IEnumerable<T> values, Action<Utf8JsonWriter, T> write)
    {
        json.WriteStartArray();
        foreach (var value in values) write(json, value);
        json.WriteEndArray();
    }
}
