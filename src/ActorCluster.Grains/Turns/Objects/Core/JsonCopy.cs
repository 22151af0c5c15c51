using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>A working copy that is stored as JSON. Its comparisons ignore computed properties.</summary>
class JsonCopy(JsonCodec codec, object? value, ByteString bytes) : WorkingCopy(value, bytes)
{
    /// <summary>The last walk of the value, which has listed its parts.</summary>
    WalkFindings? _walk;

    /// <summary>
    /// Gets or sets the result of <see cref="JsonCodec.Normalize"/> for the bytes, if it is known. The bytes can differ from it without a change:
    /// another version wrote them, a computed property has another value, or a hash table enumerates in another order.
    /// </summary>
    public StoredJson? Normalized { get; set; }

    /// <summary>Gets or sets what is known about a state with these bytes, or null.</summary>
    public SpareState? Original { get; set; }

    public override IReadOnlySet<object> Parts => (_walk ?? Encode().Findings).Seen;

    public override ValueCodec Codec => codec;

    public override bool LooksLike(ByteString other) => codec.HasPublicMembersOf(Value, other) || codec.HasGeneratedMembers(other, out _);

    protected override bool MatchesBytes() => EqualsOriginal() || Matches(Encode());

    protected override ByteString Write()
    {
        if (EqualsOriginal()) return Bytes;
        var encoded = Encode();
        var readBack = codec.Serializer.Verify(encoded, encoded.Json, () => codec.Decode(Bytes).Value);
        if (!Matches(encoded)) Bytes = UnsafeByteOperations.UnsafeWrap(encoded.Json);
        Normalized = encoded.Findings.HasUnstableOrder ? null : encoded.Stored;
        OnVerified(readBack);
        return Bytes;
    }

    protected virtual void OnVerified(Decoded readBack)
    {
    }

    protected override void OnRestored()
    {
        Normalized = null;
        Original = null;
        _walk = null;
    }

    protected override void OnReplaced() => _walk = null;

    bool EqualsOriginal()
    {
        if (HasGeneratedValues || Original is not { Plan: { } plan } original) return false;
        var walk = new WalkFindings();
        if (!plan.SameRoot(Value, original.Shown, walk)) return false;
        _walk = walk;
        return true;
    }

    bool Matches(Encoded encoded)
    {
        if (Bytes.Span.SequenceEqual(encoded.Json)) return true;
        // Reading the bytes again may generate the same values by chance.
        return !HasGeneratedValues && encoded.Stored.Matches(Normalized ??= codec.Normalize(Bytes));
    }

    Encoded Encode()
    {
        using var earlier = WrittenObjects.Use(Original?.Written);
        var encoded = codec.Encode(new Decoded(Value, Unknown));
        _walk = encoded.Findings;
        return encoded;
    }
}
