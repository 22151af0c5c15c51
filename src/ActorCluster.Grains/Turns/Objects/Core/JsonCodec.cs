using System.Text.Json;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <param name="type">The type of the values.</param>
/// <param name="grain">The grain class, which chooses the JSON options.</param>
class JsonCodec(Type type, Type grain) : ValueCodec
{
    public GraphSerializer Serializer { get; } = GrainJsonAttribute.SerializerOf(grain, Purpose.State);

    public override Decoded Decode(ByteString bytes) => GrainFormat.Decode(Serializer, type, bytes);

    public virtual Encoded Encode(Decoded value) => Serializer.Encode(type, value.Value, value.Unknown);

    public override ByteString Write(Decoded value)
    {
        var encoded = Encode(value);
        Serializer.Verify(encoded, encoded.Json);
        return UnsafeByteOperations.UnsafeWrap(encoded.Json);
    }

    public override WorkingCopy Track(Decoded value, ByteString bytes) => new JsonCopy(this, value.Value, bytes) { Unknown = value.Unknown };

    public override object?[] MembersOf(object value) =>
        Serializer.Catalog.For(value.GetType()) is ObjectCodec objects ? objects.Contract.ValuesOf(value) : [];

    /// <summary>Returns the stored members of a value as this version writes them, which are empty if it cannot write the value.</summary>
    public byte[] Normalize(ByteString bytes)
    {
        try
        {
            return Encode(Decode(bytes)).StoredMembers();
        }
        catch (NotSupportedException)
        {
            return []; // A turn that leaves the value like this fails with the same exception. One that repairs it must succeed.
        }
    }

    /// <summary>Returns whether an initializer such as <c>Guid.NewGuid()</c> supplies a member that the bytes lack.</summary>
    public bool HasGeneratedMembers(ByteString bytes)
    {
        var first = Normalize(bytes);
        return !bytes.Span.SequenceEqual(first) && !first.SequenceEqual(Normalize(bytes));
    }

    public bool HasPublicMembersOf(object? value, ByteString bytes)
    {
        var options = GrainJsonAttribute.OptionsOf(grain);
        try
        {
            var stored = JsonSerializer.SerializeToUtf8Bytes(Decode(bytes).Value, type, options);
            return stored.SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(value, type, options));
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return false; // JsonSerializer cannot write this value, so there is nothing to compare.
        }
    }

    public static IEnumerable<string> NamesIn(UnknownProperties? unknown)
    {
        var seen = new HashSet<Origin>();
        for (var pending = new Queue<Origin>(unknown is null ? [] : [unknown.Root]); pending.TryDequeue(out var origin);)
        {
            if (!seen.Add(origin)) continue;
            foreach (var property in origin.Unknown ?? []) yield return property.Key;
            foreach (var child in (origin.Named?.Values.AsEnumerable() ?? []).Concat(origin.Elements ?? [])) pending.Enqueue(child);
        }
    }
}
