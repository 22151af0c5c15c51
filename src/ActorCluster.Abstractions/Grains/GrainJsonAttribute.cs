using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorCluster.Serialization;

namespace ActorCluster;

/// <summary>
/// Specifies the source-generated <see cref="JsonSerializerContext"/> that serializes the messages of an interface or the state of a grain class.
/// Without this attribute, and for types that the context does not know, serialization uses reflection.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Interface)]
public sealed class GrainJsonAttribute(Type context) : Attribute
{
    static readonly ConcurrentDictionary<Type, JsonSerializerOptions> Known = new();
    static readonly ConcurrentDictionary<JsonSerializerOptions, JsonSerializerOptions> WithUtf8 = new();
    static readonly ConcurrentDictionary<(JsonSerializerOptions, Purpose), GraphSerializer> Serializers = new();
    static readonly ConcurrentDictionary<(JsonSerializerOptions Declared, JsonConverter[] Registered), JsonSerializerOptions> WithFields = new();

    /// <summary>Gets the type of the source-generated serializer context.</summary>
    public Type Context { get; } = context;

    /// <summary>
    /// Returns the options that describe the JSON of a type's messages, for names and schemas. Values go through <see cref="SerializerOf"/>.
    /// </summary>
    internal static JsonSerializerOptions OptionsOf(Type type) => WithFields.GetOrAdd((DeclaredOptions(type), RegisteredConverters.All), static key =>
    {
        var resolver = key.Declared.TypeInfoResolver!.WithAddedModifier(PinnedNames.Apply);
        var options = new JsonSerializerOptions(key.Declared) { IncludeFields = true, TypeInfoResolver = resolver };
        RegisteredConverters.AddTo(options);
        options.MakeReadOnly();
        return options;
    });

    /// <summary>Returns the serializer for the messages of an interface or the state of a class. Null: the default options apply.</summary>
    internal static GraphSerializer SerializerOf(Type? type, Purpose purpose = Purpose.Message) =>
        SerializerWith(purpose == Purpose.State ? Utf8Options(type) : DeclaredOptions(type), purpose);

    /// <summary>Returns the serializer for the replies of an interface, whose text is UTF-8 like that of a state.</summary>
    internal static GraphSerializer ReplySerializerOf(Type? type) => SerializerWith(Utf8Options(type), Purpose.Message);

    static GraphSerializer SerializerWith(JsonSerializerOptions options, Purpose purpose) =>
        Serializers.GetOrAdd((options, purpose), static key => new GraphSerializer(key.Item1, key.Item2));

    static JsonSerializerOptions Utf8Options(Type? type) =>
        WithUtf8.GetOrAdd(DeclaredOptions(type), static declared => new(declared) { Encoder = declared.Encoder ?? Utf8TextEncoder.Instance });

    static JsonSerializerOptions DeclaredOptions(Type? type) =>
        type?.GetCustomAttribute<GrainJsonAttribute>() is { } named ? Known.GetOrAdd(named.Context, OptionsWith) : JsonSerializerOptions.Default;

    static JsonSerializerOptions OptionsWith(Type context) =>
        context.GetProperty("Default", BindingFlags.Public | BindingFlags.Static)?.GetValue(null) is JsonSerializerContext generated
            ? new(generated.Options) { TypeInfoResolver = JsonTypeInfoResolver.Combine(generated, new DefaultJsonTypeInfoResolver()) }
            : throw new InvalidOperationException($"{context} is not a generated JsonSerializerContext");
}
