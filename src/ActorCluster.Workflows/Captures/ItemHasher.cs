using System.Collections;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Protocol;

namespace ActorCluster.Workflows;

/// <summary>
/// Computes a hash that identifies an item, and is the same in every process and time zone. It reads only the beginning of a large
/// value, so its cost is bounded. Histories have these hashes, so the limits must not change.
/// </summary>
sealed class ItemHasher(ForeignObjects foreign)
{
    const int MaxObjects = 256;
    const int MaxLength = 512;
    const int MaxElements = 16;
    const int ElementsOfLongSequence = 2;

    /// <param name="value">The value.</param>
    /// <param name="budget">The objects that its parts share equally. Without any, only the value's own scalars count.</param>
    /// <returns>0 for null, and for an object that is not data.</returns>
    public ulong Of(object? value, int budget = MaxObjects)
    {
        if (value is null) return 0;
        var shape = DataShape.Of(value.GetType());
        if (shape.Kind == DataKind.Value && value is not (JsonObject or JsonArray)) return OfValue(value);
        if (budget < 0 || shape.Kind == DataKind.Opaque || foreign.Contains(value) || foreign.IsService(value)) return 0;
        if (shape.Kind != DataKind.Object) return OfElements((IEnumerable)value, isOrdered: shape.Kind != DataKind.Set, budget);

        var share = Share(budget, shape.Fields.Count(field => !DataShape.Of(field.FieldType).IsScalar));
        var hash = 1UL;
        foreach (var field in shape.Fields) hash = DataHasher.Combine(hash, Of(field.GetValue(value), share));
        return hash;
    }

    public static ulong OfValue(object value) => value switch
    {
        DateTime { Kind: DateTimeKind.Local } local => OfValue(local.ToUniversalTime()),
        DateTimeOffset time => StableHash.Of(DataShape.TextOf(time.ToUniversalTime())),
        string text when text.Length > MaxLength => OfBytes(MemoryMarshal.AsBytes(text.AsSpan())),
        StringBuilder text => StableHash.Of(text.ToString(0, Math.Min(text.Length, MaxLength))),
        JsonElement json when json.ValueKind != JsonValueKind.Undefined => OfBytes(JsonMarshal.GetRawUtf8Value(json)),
        byte[] bytes => OfBytes(bytes),
        Memory<byte> bytes => OfBytes(bytes.Span),
        ReadOnlyMemory<byte> bytes => OfBytes(bytes.Span),
        IUtf8SpanFormattable number when value is decimal || value.GetType().IsPrimitive => OfNumber(number),
        _ => StableHash.Of(DataShape.TextOf(value)),
    };

    static ulong OfNumber(IUtf8SpanFormattable number)
    {
        Span<byte> text = stackalloc byte[64];
        number.TryFormat(text, out var length, format: default, System.Globalization.CultureInfo.InvariantCulture);
        return StableHash.Of(text[..length]);
    }

    static ulong OfBytes(ReadOnlySpan<byte> bytes) => bytes.Length <= 2 * MaxLength
        ? StableHash.Of(bytes)
        : DataHasher.Combine(StableHash.Of(bytes[..MaxLength]), StableHash.Of(bytes[^MaxLength..])) + (ulong)bytes.Length;

    /// <summary>Even a single part gets only half, so that a cycle ends.</summary>
    static int Share(int budget, int parts) => budget == 0 ? -1 : budget / Math.Max(2, parts);

    ulong OfElements(IEnumerable collection, bool isOrdered, int budget)
    {
        var ofLong = isOrdered ? ElementsOfLongSequence : 0; // The first elements of a set differ between processes.
        try
        {
            var count = collection is ICollection counted ? counted.Count : collection.Cast<object?>().Take(MaxElements + 1).Count();
            var remaining = count > MaxElements ? ofLong : count;
            var share = Share(budget, remaining);
            var hash = 1UL;
            foreach (var element in collection)
            {
                if (remaining-- == 0) break;
                hash = DataHasher.Add(hash, Of(element, share), isOrdered);
            }

            return hash;
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentOutOfRangeException)
        {
            return 0; // A step is changing the collection, or it is a default ImmutableArray.
        }
    }
}
