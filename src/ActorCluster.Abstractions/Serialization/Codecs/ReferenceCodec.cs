using System.Text.Json;
using Google.Protobuf;

namespace ActorCluster.Serialization;

/// <summary>The codec of a grain interface. A reference is the string <c>kind/identity</c>, in which only the identity can contain a slash.</summary>
sealed class ReferenceCodec(Type type, Codec strings) : Codec(type)
{
    [ThreadStatic]
    static IGrainCaller? _replyCaller;

    /// <summary>Reads a reply, and binds the references in it to the caller that received it.</summary>
    public static T ReadReply<T>(GrainFormat<T> format, ByteString bytes, IGrainCaller? caller)
    {
        _replyCaller = caller;
        try
        {
            return format.Read(bytes);
        }
        finally
        {
            _replyCaller = null;
        }
    }

    public override void Write(GraphWriter writer, object value, object? initial, Origin? origin)
    {
        var address = IAddressable.Of(value);
        strings.Write(writer, $"{address.Kind}/{address.Identity}", null, origin);
    }

    public override object? Read(GraphReader reader, JsonElement json, object? initial) =>
        json.ValueKind == JsonValueKind.String && json.GetString()!.Split('/', 2) is [{ Length: > 0 } kind, { Length: > 0 } identity]
            ? ReferenceFactory.Of(Type).Create(_replyCaller ?? TurnCaller.Instance, identity, kind)
            : throw new JsonException($"a reference to {TypeNames.Display(Type)} must be a string of the form kind/identity.");

    public override bool Same(GraphComparer comparer, object original, object copy)
    {
        var (left, right) = (IAddressable.Of(original), IAddressable.Of(copy));
        return (left.Kind == right.Kind && left.Identity == right.Identity) || comparer.ValueDiffers();
    }
}
