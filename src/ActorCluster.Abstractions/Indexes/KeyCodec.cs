using System.Buffers.Binary;
using System.Globalization;
using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>Encodes keys as bytes that sort as the keys do. The encodings and their names are part of the storage format.</summary>
/// <param name="Name">The name of the encoding. Key types with the same name can replace each other.</param>
/// <param name="Write">Encodes a key.</param>
/// <param name="Read">Decodes a key.</param>
sealed record KeyCodec<TKey>(string Name, Func<TKey, byte[]> Write, Func<ReadOnlySpan<byte>, TKey> Read)
{
    static readonly KeyCodec<TKey>? Known = (KeyCodec<TKey>?)Create();

    /// <exception cref="NotSupportedException">The type cannot be a key.</exception>
    public static KeyCodec<TKey> Instance => Known ?? throw new NotSupportedException(
        $"{TypeNames.Display(typeof(TKey))} cannot be the key of a durable dictionary. "
        + "Use string, an integer type, an enum, Guid, DateTimeOffset, DateOnly or TimeSpan.");

    static object? Create()
    {
        var type = typeof(TKey);
        if (type == typeof(string)) return new KeyCodec<string>("string", KeyCodec.OfText, OrderedText.Read);
        if (type == typeof(Guid)) return new KeyCodec<Guid>("Guid", id => id.ToByteArray(bigEndian: true), bytes => new Guid(bytes, bigEndian: true));
        if (type == typeof(long)) return Numbered<long>("integer", number => number, number => number);
        if (type == typeof(int)) return Numbered<int>("integer", number => number, number => checked((int)number));
        if (type == typeof(TimeSpan)) return Numbered("TimeSpan", span => span.Ticks, ticks => new TimeSpan(ticks));
        if (type == typeof(DateOnly)) return Numbered("DateOnly", date => date.DayNumber, day => DateOnly.FromDayNumber((int)day));
        if (type == typeof(DateTimeOffset))
            return Numbered("DateTimeOffset", time => time.UtcTicks, ticks => new DateTimeOffset(ticks, TimeSpan.Zero));
        return Type.GetTypeCode(type) switch
        {
            TypeCode.UInt64 => Numbered(
                "ulong",
                key => unchecked((long)Convert.ToUInt64(key, CultureInfo.InvariantCulture)) ^ long.MinValue,
                number => Converted(unchecked((ulong)(number ^ long.MinValue)))),
            >= TypeCode.SByte and <= TypeCode.Int64 =>
                Numbered("integer", key => Convert.ToInt64(key, CultureInfo.InvariantCulture), number => Converted(number)),
            _ => null,
        };
    }

    static KeyCodec<T> Numbered<T>(string name, Func<T, long> toNumber, Func<long, T> toKey) =>
        new(name, key => KeyCodec.OfNumber(toNumber(key)), bytes => toKey(KeyCodec.NumberOf(bytes)));

    /// <summary>Converts a number to the key type, and throws if it does not fit.</summary>
    static TKey Converted(object number) => (TKey)Convert.ChangeType(number, Type.GetTypeCode(typeof(TKey)), CultureInfo.InvariantCulture);
}

/// <summary>The encodings that key types share.</summary>
static class KeyCodec
{
    public static byte[] OfNumber(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number ^ long.MinValue);
        return bytes;
    }

    public static long NumberOf(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64BigEndian(bytes) ^ long.MinValue;

    public static byte[] OfText(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var bytes = new byte[OrderedText.LengthOf(key)];
        OrderedText.Write(key, bytes);
        return bytes;
    }
}
