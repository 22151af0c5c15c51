using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Serialization;

namespace ActorCluster;

/// <summary>
/// Defines the JSON of types that you cannot annotate. A registration covers states, collections, arguments, replies, events, workflows and table
/// items. Make it at the start of every process that uses the type, including clients.
/// </summary>
public static class GrainJson
{
    /// <summary>Registers a converter, which alone decides what the data of its type is. A second converter of the same class is ignored.</summary>
    /// <exception cref="InvalidOperationException">The type already has a converter of another class.</exception>
    public static void Register(JsonConverter converter)
    {
        ArgumentNullException.ThrowIfNull(converter);
        RegisteredConverters.Add(converter);
    }

    /// <summary>Registers the options with which <see cref="JsonSerializer"/> serializes a type, such as those that its library publishes.</summary>
    /// <exception cref="InvalidOperationException">The type already has a converter.</exception>
    public static void Register<T>(JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        RegisteredConverters.Add(new WithOptions<T>(options));
    }

    sealed class WithOptions<T>(JsonSerializerOptions own) : JsonConverter<T>
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<T>(ref reader, own);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => JsonSerializer.Serialize(writer, value, own);
    }
}
