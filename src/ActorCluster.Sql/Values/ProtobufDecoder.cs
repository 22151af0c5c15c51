using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Sql.Values;

/// <summary>
/// Converts a serialized message to JSON from its descriptor alone, which Google.Protobuf can do only with the generated class. It follows
/// protobuf's JSON mapping, except that 64-bit integers and durations are numbers, which a database can compare. It omits unknown fields, and those
/// with the option <c>debug_redact</c>.
/// </summary>
/// <param name="types">The messages that an <c>Any</c> may hold.</param>
sealed class ProtobufDecoder(TypeRegistry types)
{
    const int MaxDepth = 100;

    static readonly Dictionary<string, MessageParser> WellKnown =
        new[] { Timestamp.Descriptor, Duration.Descriptor, Struct.Descriptor, Value.Descriptor, ListValue.Descriptor, FieldMask.Descriptor }
            .ToDictionary(type => type.FullName, type => type.Parser, StringComparer.Ordinal);

    readonly Dictionary<MessageDescriptor, FieldDescriptor[]> _shown = [];

    /// <exception cref="InvalidDataException">The bytes are not a message of the type.</exception>
    /// <exception cref="InvalidProtocolBufferException">The bytes are not a message.</exception>
    public void Write(Utf8JsonWriter json, MessageDescriptor type, ByteString bytes)
    {
        if (json.CurrentDepth > MaxDepth) throw new InvalidDataException($"the message has more than {MaxDepth} levels");
        if (WellKnown.TryGetValue(type.FullName, out var parser))
        {
            json.WriteRawValue(Format(parser.ParseFrom(bytes)));
            return;
        }

        var values = Read(type, bytes);
        if (type.File.Name == WrappersReflection.Descriptor.Name) WriteField(json, type.Fields[1], values.GetValueOrDefault(1));
        else if (type.FullName == Any.Descriptor.FullName) WriteAny(json, Any.Parser.ParseFrom(bytes));
        else
        {
            json.WriteStartObject();
            foreach (var field in ShownFieldsOf(type).Where(field => !field.HasPresence || values.ContainsKey(field.FieldNumber)))
            {
                json.WritePropertyName(field.JsonName);
                WriteField(json, field, values.GetValueOrDefault(field.FieldNumber));
            }

            json.WriteEndObject();
        }
    }

    /// <summary>Writes a message whose type is stored with it, or null if the type is unknown, because it may have redacted fields.</summary>
    public void Write(Utf8JsonWriter json, string type, ByteString bytes)
    {
        if (types.Find(type) is { } known) Write(json, known, bytes);
        else json.WriteNullValue();
    }

    static string Format(IMessage message)
    {
        try
        {
            var json = JsonFormatter.Default.Format(message);
            return message is Duration ? json.Trim('"', 's') : json;
        }
        catch (InvalidOperationException e)
        {
            throw new InvalidDataException($"a {message.Descriptor.FullName} is invalid: {e.Message}", e);
        }
    }

    FieldDescriptor[] ShownFieldsOf(MessageDescriptor type) => _shown.TryGetValue(type, out var fields)
        ? fields
        : _shown[type] = [.. type.Fields.InDeclarationOrder().Where(field => field.GetOptions()?.DebugRedact != true)];

    void WriteAny(Utf8JsonWriter json, Any any)
    {
        json.WriteStartObject();
        json.WriteString("@type", any.TypeUrl);
        json.WritePropertyName("value");
        Write(json, Any.GetTypeName(any.TypeUrl), any.Value);
        json.WriteEndObject();
    }

    void WriteField(Utf8JsonWriter json, FieldDescriptor field, List<object>? values)
    {
        if (field.IsMap)
        {
            json.WriteStartObject();
            foreach (var entry in (values ?? []).Select(entry => Read(field.MessageType, (ByteString)entry)))
            {
                var key = entry.GetValueOrDefault(1)?[^1] ?? DefaultOf(field.MessageType.Fields[1]);
                json.WritePropertyName(key is bool truth ? (truth ? "true" : "false") : Convert.ToString(key, CultureInfo.InvariantCulture)!);
                WriteField(json, field.MessageType.Fields[2], entry.GetValueOrDefault(2));
            }

            json.WriteEndObject();
        }
        else if (field.IsRepeated)
        {
            json.WriteStartArray();
            foreach (var value in values ?? []) WriteValue(json, field, value);
            json.WriteEndArray();
        }
        // Several values of one message field are merged, as their concatenation is.
        else if (field.FieldType == FieldType.Message && values is { Count: > 1 })
            Write(json, field.MessageType, ByteString.CopyFrom([.. values.SelectMany(part => (ByteString)part)]));
        else WriteValue(json, field, values is [.., var last] ? last : DefaultOf(field));
    }

    void WriteValue(Utf8JsonWriter json, FieldDescriptor field, object value)
    {
        switch (value)
        {
            case ByteString bytes when field.FieldType == FieldType.Message: Write(json, field.MessageType, bytes); break;
            case ByteString bytes: json.WriteBase64StringValue(bytes.Span); break;
            case string text: json.WriteStringValue(text); break;
            case bool truth: json.WriteBooleanValue(truth); break;
            case long number when field.FieldType == FieldType.Enum && field.EnumType.FindValueByNumber((int)number) is { } named:
                json.WriteStringValue(named.Name);
                break;
            case long number: json.WriteNumberValue(number); break;
            case ulong number: json.WriteNumberValue(number); break;
            case float number when float.IsFinite(number): json.WriteNumberValue(number); break;
            case double number when double.IsFinite(number): json.WriteNumberValue(number); break;
            default: json.WriteStringValue(Convert.ToString(value, CultureInfo.InvariantCulture)); break; // NaN and the infinities
        }
    }

    static object DefaultOf(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.String => "",
        FieldType.Bytes or FieldType.Message => ByteString.Empty,
        FieldType.Bool => false,
        _ => 0L,
    };

    static Dictionary<int, List<object>> Read(MessageDescriptor type, ByteString bytes)
    {
        var values = new Dictionary<int, List<object>>();
        var input = bytes.CreateCodedInput();
        while (input.ReadTag() is var tag and not 0)
        {
            if (type.FindFieldByNumber(WireFormat.GetTagFieldNumber(tag)) is not { } field)
            {
                input.SkipLastField();
                continue;
            }

            if (!values.TryGetValue(field.FieldNumber, out var list)) values[field.FieldNumber] = list = [];
            var wireType = WireFormat.GetTagWireType(tag);
            if (wireType == WireTypeOf(field)) list.Add(ReadValue(input, field));
            else if (wireType == WireFormat.WireType.LengthDelimited && field.IsRepeated)
                for (var packed = input.ReadBytes().CreateCodedInput(); !packed.IsAtEnd;) list.Add(ReadValue(packed, field));
            else throw new InvalidDataException($"the stored value is not a {type.FullName}: field {field.Name} has another type");
        }

        return values;
    }

    static WireFormat.WireType WireTypeOf(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Double or FieldType.Fixed64 or FieldType.SFixed64 => WireFormat.WireType.Fixed64,
        FieldType.Float or FieldType.Fixed32 or FieldType.SFixed32 => WireFormat.WireType.Fixed32,
        FieldType.String or FieldType.Bytes or FieldType.Message => WireFormat.WireType.LengthDelimited,
        FieldType.Group => throw new InvalidDataException($"field {field.FullName} is a group, which the mirror cannot read"),
        _ => WireFormat.WireType.Varint,
    };

    static object ReadValue(CodedInputStream input, FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Double => input.ReadDouble(),
        FieldType.Float => input.ReadFloat(),
        FieldType.Int64 => input.ReadInt64(),
        FieldType.Int32 or FieldType.Enum => (long)input.ReadInt32(),
        FieldType.UInt64 => input.ReadUInt64(),
        FieldType.UInt32 => (long)input.ReadUInt32(),
        FieldType.SInt64 => input.ReadSInt64(),
        FieldType.SInt32 => (long)input.ReadSInt32(),
        FieldType.Fixed64 => input.ReadFixed64(),
        FieldType.Fixed32 => (long)input.ReadFixed32(),
        FieldType.SFixed64 => input.ReadSFixed64(),
        FieldType.SFixed32 => (long)input.ReadSFixed32(),
        FieldType.Bool => input.ReadBool(),
        FieldType.String => input.ReadString(),
        _ => input.ReadBytes(),
    };
}
