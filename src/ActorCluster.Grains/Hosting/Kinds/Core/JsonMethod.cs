using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using ActorCluster.Grains.Turns;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// The JSON form of a method, for callers that have neither its classes nor its .proto file. Protobuf messages use protobuf's JSON mapping, and all
/// other types use the System.Text.Json format.
/// </summary>
/// <param name="method">The method.</param>
/// <param name="types">The message types that an <c>Any</c> may contain.</param>
sealed class JsonMethod(NamedMethod method, TypeRegistry types)
{
    static readonly JsonSchemaExporterOptions ReferencesAsStrings = new()
    {
        TransformSchemaNode = (context, schema) => ReferenceFactory.IsGrainInterface(context.TypeInfo.Type)
            ? new JsonObject { ["type"] = "string", ["description"] = "kind/identity" }
            : schema,
    };

    readonly JsonParser _parser = new(JsonParser.Settings.Default.WithTypeRegistry(types));
    readonly JsonFormatter _formatter = new(JsonFormatter.Settings.Default.WithFormatDefaultValues(true).WithTypeRegistry(types));

    public NamedMethod Method => method;

    JsonSerializerOptions Options => GrainJsonAttribute.OptionsOf(method.Shape.Contract!);

    /// <summary>Parses the method's arguments from JSON.</summary>
    /// <param name="json">The JSON, which is empty if the method takes no arguments.</param>
    /// <returns>The message and its wire bytes.</returns>
    /// <exception cref="InvalidDataException">The JSON does not match the method's parameters.</exception>
    /// <exception cref="JsonException">The input is not valid JSON.</exception>
    public (object? Message, ByteString Bytes) Read(ByteString json)
    {
        if (method.Shape.Arguments is { } arguments) return arguments.ReadHandWritten(json);
        try
        {
            var descriptor = MethodShape.DescriptorOf(method.Shape.Message)!;
            var message = json.IsEmpty ? descriptor.Parser.ParseFrom(json) : _parser.Parse(json.ToStringUtf8(), descriptor);
            return (message, message.ToByteString());
        }
        catch (InvalidJsonException e)
        {
            throw new JsonException(e.Message, e);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw Wrong(e);
        }
    }

    /// <summary>Parses the method's arguments from protobuf bytes.</summary>
    /// <exception cref="InvalidDataException">The bytes do not match the method's parameters.</exception>
    public (object? Message, ByteString Bytes) ReadProtobuf(ByteString bytes)
    {
        if (method.Shape.Arguments is { } arguments && bytes.IsEmpty && arguments.Method.Parameters.All(p => !p.IsRequired)) return Read(bytes);
        if (method.Shape.Arguments is not null || MethodShape.DescriptorOf(method.Shape.Message) is not { } descriptor)
            throw new InvalidDataException($"{method.Name} takes JSON, because its arguments are not protobuf messages");
        try
        {
            return (descriptor.Parser.ParseFrom(bytes), bytes);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw Wrong(e);
        }
    }

    /// <summary>Converts a reply to JSON.</summary>
    /// <param name="type">The reply's type, as the grain reported it.</param>
    /// <param name="bytes">The serialized reply.</param>
    /// <param name="read">Parses a message of a type that the method does not declare.</param>
    /// <exception cref="InvalidDataException">This node does not know the type.</exception>
    public ByteString Write(string type, ByteString bytes, Func<string, ByteString, IMessage?> read)
    {
        // The host can run another version of the interface, so the reply's own type decides.
        if (method.Shape.Arguments is not null)
            return type == Empty.Descriptor.FullName ? ByteString.CopyFromUtf8(_formatter.Format(new Empty())) : bytes;
        var descriptor = method.Shape.Reply is null ? null : MethodShape.DescriptorOf(method.Shape.Reply);
        var message = descriptor is null ? read(type, bytes) : descriptor.Parser.ParseFrom(bytes);
        return message is null
            ? throw new InvalidDataException($"{method.Name} returned {type}, a type that this node does not know")
            : ByteString.CopyFromUtf8(_formatter.Format(message));
    }

    /// <summary>Describes the method for users and form generators, with its name and the JSON schemas of its arguments and result.</summary>
    /// <param name="name">The name by which users can call the method.</param>
    public JsonObject Describe(string name)
    {
        var takes = SchemaOf(method.Shape.Message);
        if (method.Shape.Arguments?.Method.Parameters is { Count: > 1 } parameters)
            takes["required"] = new JsonArray([.. parameters.Where(p => p.IsRequired).Select(p => JsonValue.Create(p.Name))]);
        var description = new JsonObject { ["name"] = name, ["readOnly"] = method.IsReadOnly, ["takes"] = takes };
        if (method.Shape.Reply is not null) description["returns"] = SchemaOf(method.Shape.Reply);
        if (method.Shape.IsStream) description["stream"] = true;
        return description;
    }

    JsonNode SchemaOf(Type type) =>
        MethodShape.DescriptorOf(type) is { } descriptor ? MessageSchema.Of(descriptor) : Options.GetJsonSchemaAsNode(type, ReferencesAsStrings);

    InvalidDataException Wrong(Exception e) => new($"invalid request body for {method.Name}: {e.Message}", e);
}
