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
        (json.ValueKind == JsonValueKind.String ? TryParse(json.GetString()!) : null)
        ?? throw new JsonException($"a reference to {TypeNames.Display(Type)} must be a string of the form kind/identity.");

    /// <summary>Returns the reference that a string stands for, or null.</summary>
    public object? TryParse(string text) => text.Split('/', 2) is [{ Length: > 0 } kind, { Length: > 0 } identity] ? Create(kind, identity) : null;

    public object Create(string kind, string identity) => ReferenceFactory.Of(Type).Create(_replyCaller ?? TurnCaller.Instance, identity, kind);

    public override Plan? CreatePlan(object? initial, int levels)
    {
        // A plan does not read a message back, so it must not accept an interface whose references cannot be created.
        _ = ReferenceFactory.Of(Type);
        return strings.CreatePlan(null, levels) is { } text ? Plan.Create(typeof(ReferencePlan<>), [Type], this, text) : null;
    }

    public override bool Same(GraphComparer comparer, object original, object copy)
    {
        var (left, right) = (IAddressable.Of(original), IAddressable.Of(copy));
        return (left.Kind == right.Kind && left.Identity == right.Identity) || comparer.ValueDiffers();
    }
}
