using System.Text;
using Google.Protobuf;

namespace ActorCluster.Serialization.Tests;

/// <summary>Short forms for sending values through the serializer.</summary>
static class Trip
{
    public static GraphSerializer States => GrainJsonAttribute.SerializerOf(null, Purpose.State);

    /// <summary>Gets a serializer that uses only the codecs, which define what a plan must do.</summary>
    public static GraphSerializer Unplanned { get; } = new(new() { Encoder = Utf8TextEncoder.Instance }, Purpose.State) { UsesPlans = false };

    public static string Json<T>(T value, Type? contract = null) => GrainFormat.Json<T>(contract).Write(value).ToStringUtf8();

    public static T Read<T>(string json, Type? contract = null) => GrainFormat.Json<T>(contract).Read(ByteString.CopyFromUtf8(json));

    public static T ReadState<T>(string json) => (T)States.Read(typeof(T), Encoding.UTF8.GetBytes(json))!;

    public static T Copy<T>(T value, Type? contract = null) => Read<T>(Json(value, contract), contract);

    /// <summary>Asserts that a value survives as a message and as a state, and returns the copy.</summary>
    public static T Survives<T>(T value)
    {
        var copy = Copy(value);
        Assert.Equal(GraphDump.Of(value), GraphDump.Of(copy));
        Assert.Equal(GraphDump.Of(value), GraphDump.Of(States.Read(typeof(T), States.Write(typeof(T), value))));
        return copy;
    }

    public static string Rejection<T>(T value) => Assert.Throws<NotSupportedException>(() => Json(value)).Message;

    /// <summary>Reads a state, changes it as a turn does, and returns the JSON that would be committed.</summary>
    public static string Change<T>(string json, Func<T, T> change)
    {
        var (value, unknown) = States.Decode(typeof(T), Encoding.UTF8.GetBytes(json));
        var encoded = States.Encode(typeof(T), change((T)value!), unknown);
        States.Verify(encoded, encoded.Json);
        return Encoding.UTF8.GetString(encoded.Json);
    }
}

public sealed record Holder<T>(T Value);
