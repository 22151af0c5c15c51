using System.Runtime.InteropServices;
using System.Text.Json;
using ActorCluster.Protocol;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Workflows;

/// <summary>Recognizes a repeated start whose dictionaries or sets have another order, as they may in another process.</summary>
static class InputIdentity
{
    static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = 128 };

    /// <summary>Returns a hash that ignores that order, or 0 if the input has none.</summary>
    /// <param name="type">The type of the input.</param>
    /// <param name="input">Its JSON.</param>
    /// <param name="businessKey">The key with which it is started.</param>
    /// <param name="instance">The exact hash of the first start, because release 0.5.0 has replaced only that when it reused an ID.</param>
    public static ulong Of(Type type, string input, string businessKey, ByteString instance)
    {
        if (input is not ['{' or '[', ..]) return 0;
        try
        {
            using var json = JsonDocument.Parse(input, AnyDepth);
            var codec = type.IsAssignableTo(typeof(IMessage)) ? null : Payload.Serializer.Catalog.For(type);

            // The serializer writes notes about the value as whitespace after it.
            var rest = StableHash.Of($"{businessKey}\n{input.AsSpan(input.AsSpan().TrimEnd().Length)}");
            return DataHasher.Combine(DataHasher.Combine(StableHash.Of(instance.Span), rest), Of(json.RootElement, codec));
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            return 0; // The instance pauses when its code reads this input, and names the cause.
        }
    }

    static ulong Of(JsonElement json, Codec? codec)
    {
        var hash = (ulong)json.ValueKind;
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                foreach (var member in json.EnumerateObject())
                    hash += DataHasher.Combine(StableHash.Of(member.Name), Of(member.Value, ChildOf(codec, json, member)));
                return hash;
            case JsonValueKind.Array:
                var isOrdered = codec is null || !TypeRules.IsUnordered(codec.Type);
                var elements = codec is DictionaryCodec ? null : codec?.Child(json, name: null);
                foreach (var element in json.EnumerateArray()) hash = DataHasher.Add(hash, Of(element, elements), isOrdered);
                return hash;
            default:
                return StableHash.Of(JsonMarshal.GetRawUtf8Value(json));
        }
    }

    static Codec? ChildOf(Codec? codec, JsonElement owner, JsonProperty member) =>
        member.Value.ValueKind is JsonValueKind.Object or JsonValueKind.Array ? codec?.Child(owner, member.Name) : null;
}
