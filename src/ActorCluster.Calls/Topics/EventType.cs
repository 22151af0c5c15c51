using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>The names and the format of one type of topic event. An event is always written as its runtime type.</summary>
sealed class EventType
{
    /// <summary>Marks an event in JSON. No protobuf message and no method has such a name.</summary>
    const string Prefix = "event:";

    static readonly ConcurrentDictionary<Type, EventType> Known = new();

    readonly MessageParser? _parser;
    readonly GraphSerializer _serializer;

    /// <summary>Empty for a protobuf message and for a type with an explicit wire name, because those names are unambiguous.</summary>
    readonly byte[] _discriminator;

    byte[][]? _namesakes;

    EventType(Type type)
    {
        if (type == typeof(object) || CompilerNames.IsGenerated(type) || (type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable))))
            throw new NotSupportedException($"{TypeNames.Display(type)} cannot be the type of an event. Declare a record that holds the data.");
        var descriptor = type.IsAssignableTo(typeof(IMessage)) ? ((IMessage)Activator.CreateInstance(type)!).Descriptor : null;
        (Type, _parser, _serializer) = (type, descriptor?.Parser, GrainJsonAttribute.SerializerOf(type));
        Names = descriptor is null ? [.. NamesOf(type).Distinct().Select(name => Prefix + name)] : [descriptor.FullName];
        _discriminator = descriptor is null && !type.IsDefined(typeof(WireNameAttribute)) ? EventDiscriminator.Of(type) : [];
    }

    public Type Type { get; }

    /// <summary>Gets whether its events can be distinguished from those of another type with the same name.</summary>
    public bool HasDiscriminator => _discriminator.Length > 0;

    /// <summary>Gets the name that publishers send, followed by its aliases.</summary>
    public string[] Names { get; }

    /// <exception cref="NotSupportedException">The type has no name that identifies it to subscribers.</exception>
    public static EventType Of(Type type) => Known.GetOrAdd(type, static type => new EventType(type));

    /// <exception cref="NotSupportedException">The event cannot be read back unchanged.</exception>
    public ByteString Write(object value) =>
        value is IMessage message
            ? ProtobufRoundTrip.Write(message)
            : JsonEscapes.Fit(
                UnsafeByteOperations.UnsafeWrap((byte[])[.. _serializer.Write(Type, value), .. _discriminator]), GrainTopics.MaxEventBytes);

    /// <summary>
    /// Returns whether an event with one of this type's names is of this type. If the publisher's type does not exist in this process, it is taken
    /// to be this type before or after a move.
    /// </summary>
    public bool Accepts(ByteString bytes)
    {
        var published = EventDiscriminator.In(bytes.Span);
        if (_discriminator.Length == 0 || published.IsEmpty || published.SequenceEqual(_discriminator)) return true;
        foreach (var namesake in _namesakes ??= EventDiscriminator.OfNamesakes(Type))
        {
            if (published.SequenceEqual(namesake)) return false;
        }

        return true;
    }

    /// <summary>Returns whether the publisher has identified exactly this type.</summary>
    public bool IsPublishedType(ByteString bytes) => HasDiscriminator && EventDiscriminator.In(bytes.Span).SequenceEqual(_discriminator);

    /// <summary>Reads an event for a handler. A subscriber that has a type of its own may declare only the properties that it needs.</summary>
    /// <exception cref="InvalidDataException">The bytes are not an event of this type.</exception>
    /// <exception cref="NotDeployedException">A property is new or was renamed, so its value would be lost.</exception>
    public object Read(ByteString bytes) => Read(bytes, isDelivery: true);

    /// <summary>Reads an event for code that inspects a topic, which ignores new properties.</summary>
    public object Inspect(ByteString bytes) => Read(bytes, isDelivery: false);

    /// <summary>Rejects JSON that a user has written, if it has an unknown property or lacks a value for which this type has no default.</summary>
    /// <exception cref="InvalidDataException">The JSON is not a complete event of this type.</exception>
    public void CheckComplete(ByteString json)
    {
        if (GrainFormat.Decode(_serializer, Type, json).Dropped is { } dropped) throw new InvalidDataException($"Invalid {Names[0]}: {dropped}.");
        try
        {
            new EditableJson(_serializer.Catalog, Type).CheckComplete(json.Memory);
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"Invalid {Names[0]}: {e.Message}.", e);
        }
    }

    object Read(ByteString bytes, bool isDelivery) => _parser?.ParseFrom(bytes) ?? GrainFormat.Decode(_serializer, Type, bytes) switch
    {
        { Renamed: { } renamed } => throw new NotDeployedException(
            $"Cannot read {Names[0]}: {renamed}. Deploy the publisher's version here, or keep the property's name with [WireName]."),
        { Dropped: { } dropped } when isDelivery && (!HasDiscriminator || IsPublishedType(bytes)) => throw new NotDeployedException(
            $"Cannot read {Names[0]}: {dropped}. Deploy the publisher's version here, or declare the property with [JsonIgnore]."),
        var read => read.Value ?? throw new InvalidDataException($"Cannot read {Names[0]}: an event cannot be null."),
    };

    /// <summary>Names omit the namespace and the enclosing class, so that a type can move.</summary>
    static IEnumerable<string> NamesOf(Type type)
    {
        var arguments = type.IsGenericType ? $"<{string.Join(',', type.GenericTypeArguments.Select(argument => NamesOf(argument).First()))}>" : "";
        return type.GetCustomAttributes<WireAliasAttribute>().Select(alias => alias.Name)
            .Prepend(type.GetCustomAttribute<WireNameAttribute>()?.Name ?? type.Name.Split('`')[0])
            .Select(name => name[(name.LastIndexOf('.') + 1)..] + arguments);
    }
}
