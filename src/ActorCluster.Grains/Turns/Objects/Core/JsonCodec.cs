using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <param name="type">The type of the values.</param>
/// <param name="grain">The grain class, which chooses the JSON options.</param>
class JsonCodec(Type type, Type grain) : ValueCodec
{
    public Type ValueType => type;

    public GraphSerializer Serializer { get; } = GrainJsonAttribute.SerializerOf(grain, Purpose.State);

    public override Decoded Decode(ByteString bytes) => GrainFormat.Decode(Serializer, type, bytes);

    /// <summary>Returns the same value as <see cref="Decode(ByteString)"/>, and parses only the outline if there is one.</summary>
    public Decoded Decode(ByteString bytes, Outline? outline) =>
        outline is null || bytes.IsEmpty ? Decode(bytes) : GrainFormat.Decode(Serializer, type, bytes, outline);

    public virtual Encoded Encode(Decoded value) => Serializer.Encode(type, value.Value, value.Unknown, isItem: true);

    public override ByteString Write(Decoded value)
    {
        var encoded = Encode(value);
        Serializer.Verify(encoded, encoded.Json);
        return UnsafeByteOperations.UnsafeWrap(encoded.Json);
    }

    public override WorkingCopy Track(Decoded value, ByteString bytes) => new JsonCopy(this, value.Value, bytes) { Unknown = value.Unknown };

    public override byte[]? FingerprintOf(object part)
    {
        try
        {
            return Serializer.Catalog.Plans.TryWrite(part.GetType(), part) ?? Serializer.Encode(part.GetType(), part).StoredMembers();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null; // The part needs the converter of the member that holds it, or a failed turn has left it invalid.
        }
    }

    public override object?[] MembersOf(object value) =>
        Serializer.Catalog.For(value.GetType()) is ObjectCodec objects ? objects.Contract.ValuesOf(value) : [];

    /// <summary>Returns the stored members of a value as this version writes them, which are empty if it cannot write the value.</summary>
    public StoredJson Normalize(ByteString bytes)
    {
        try
        {
            return Encode(Decode(bytes)).Stored;
        }
        catch (NotSupportedException)
        {
            // A turn that leaves the value like this fails with the same exception. One that repairs it must succeed.
            return new StoredJson([], null);
        }
    }

    /// <summary>Returns whether code such as an initializer may supply another value each time for a member that the bytes lack.</summary>
    /// <param name="bytes">The stored value.</param>
    /// <param name="plain">A copy of the value if a plan reads and writes exactly these bytes, and otherwise null.</param>
    public bool HasGeneratedMembers(ByteString bytes, out Decoded? plain)
    {
        plain = null;
        try
        {
            var decoded = Decode(bytes);
            var encoded = Encode(decoded);
            if (decoded.Plan is not null && bytes.Span.SequenceEqual(encoded.Json)) plain = encoded.Copy;
            var first = encoded.StoredMembers();
            if (bytes.Span.SequenceEqual(first) || bytes.Span.SequenceEqual(encoded.Json)) return false;
            // A second sample can only add to the proof. It finds what a converter or a setter generates.
            return (decoded.Generated ?? encoded.Findings.Generated) is not null || !encoded.Stored.Matches(Normalize(bytes));
        }
        catch (NotSupportedException)
        {
            return false; // The value cannot be stored as it is.
        }
    }

    public bool HasPublicMembersOf(object? value, ByteString bytes) => Serializer.HaveSamePublicMembers(type, Decode(bytes).Value, value);

    public static IEnumerable<string> NamesIn(UnknownProperties? unknown) =>
        unknown?.Origins.SelectMany(origin => origin.Unknown ?? []).Select(property => property.Key) ?? [];
}
