using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using ActorCluster.Protocol.Grains;
using Duration = Google.Protobuf.WellKnownTypes.Duration;
using Timestamp = Google.Protobuf.WellKnownTypes.Timestamp;

namespace ActorCluster.Indexes;

/// <summary>
/// Encodes indexed values as bytes that sort as the values do. No encoding is a prefix of another of the same type, so the columns of a compound
/// index are concatenated. Null sorts first, and text sorts ordinally. The encoding is part of the storage format and must never change.
/// </summary>
static class IndexEncoding
{
    /// <summary>The first bytes of an encoding.</summary>
    const byte Null = 0, Negative = 1, Other = 2;

    static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    /// <summary>Gets the lower bound of all values except null.</summary>
    public static byte[] NotNull => [Negative];

    /// <summary>Returns how the values of a type are indexed, or null if they cannot be.</summary>
    public static GrainIndexType? TypeOf(Type type) => Type.GetTypeCode(type = Nullable.GetUnderlyingType(type) ?? type) switch
    {
        TypeCode.String or TypeCode.Char => GrainIndexType.Text,
        TypeCode.Boolean => GrainIndexType.Boolean,
        >= TypeCode.SByte and <= TypeCode.UInt64 => GrainIndexType.Integer,
        TypeCode.Single or TypeCode.Double => GrainIndexType.Float,
        TypeCode.Decimal => GrainIndexType.Decimal,
        _ when type == typeof(Guid) => GrainIndexType.Guid,
        _ when type == typeof(DateOnly) => GrainIndexType.Date,
        _ when type == typeof(DateTime) || type == typeof(DateTimeOffset) || type == typeof(Timestamp) => GrainIndexType.Time,
        _ when type == typeof(TimeSpan) || type == typeof(TimeOnly) || type == typeof(Duration) => GrainIndexType.Duration,
        _ => null,
    };

    /// <summary>Encodes a value for a column. An integer can stand for any number, and a decimal for a floating-point number.</summary>
    /// <exception cref="ArgumentException">The value does not have the column's type.</exception>
    public static byte[] Encode(GrainIndexType type, object? value)
    {
        var output = new ArrayBufferWriter<byte>();
        Write(output, (type, value is null ? type : TypeOf(value.GetType())) switch
        {
            var (_, actual) when actual == type => value,
            (GrainIndexType.Float, GrainIndexType.Integer or GrainIndexType.Decimal) => Convert.ToDouble(value, Invariant),
            (GrainIndexType.Decimal, GrainIndexType.Integer) => Convert.ToDecimal(value, Invariant),
            _ => throw new ArgumentException($"A value of type {value!.GetType().Name} does not fit an index column of type {type}.", nameof(value)),
        });
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Encodes the culture-independent text of a value. A time without an offset is UTC.</summary>
    public static bool TryParse(GrainIndexColumn column, string? text, out byte[] encoded)
    {
        var value = text is null ? null : Parse(column, text);
        encoded = Encode(column.Type, value);
        return text is null || value is not null;
    }

    /// <summary>Returns the bytes that begin the encoding of every text with a prefix.</summary>
    public static byte[] TextPrefix(string prefix) => Encode(GrainIndexType.Text, prefix)[..^1];

    /// <summary>Returns an exclusive upper bound of what begins with whole columns or a text prefix. Neither is ever followed by 0xff.</summary>
    public static byte[] After(ReadOnlySpan<byte> prefix) => [.. prefix, byte.MaxValue];

    /// <summary>Appends a value of a type that <see cref="TypeOf"/> accepts.</summary>
    public static void Write(ArrayBufferWriter<byte> output, object? value)
    {
        switch (value)
        {
            case null:
                output.Write([Null]);
                break;
            case string or char:
                WriteText(output, value.ToString()!);
                break;
            case bool flag:
                output.Write([Other, flag ? (byte)1 : (byte)0]);
                break;
            case Guid id:
                output.Write([Other, .. id.ToByteArray(bigEndian: true)]);
                break;
            case decimal number:
                // The integral part and the fraction have the same sign, and neither depends on trailing zeros.
                output.Write([Other]);
                WriteWide(output, (Int128)number);
                WriteWide(output, (Int128)((number - decimal.Truncate(number)) * 1e28m));
                break;
            default:
                var integer = IntegerOf(value);
                output.Write([integer < 0 ? Negative : Other]);
                BinaryPrimitives.WriteUInt64BigEndian(output.GetSpan(sizeof(ulong)), unchecked((ulong)integer));
                output.Advance(sizeof(ulong));
                break;
        }
    }

    /// <summary>Maps a value to an integer in the range of <c>long</c> or <c>ulong</c> that sorts as the value does.</summary>
    static Int128 IntegerOf(object value) => value switch
    {
        double number => OrderOf(number),
        // JSON shows 0.1f as 0.1, and a query for 0.1 must find it.
        float number => OrderOf(double.Parse(number.ToString(Invariant), Invariant)),
        DateTimeOffset time => time.UtcTicks,
        DateTime time => (time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time).Ticks,
        Timestamp time => time.ToDateTime().Ticks,
        DateOnly date => date.DayNumber,
        TimeOnly time => time.Ticks,
        TimeSpan span => span.Ticks,
        Duration span => span.ToTimeSpan().Ticks,
        _ when Convert.GetTypeCode(value) == TypeCode.UInt64 => (Int128)Convert.ToUInt64(value, Invariant),
        _ => Convert.ToInt64(value, Invariant),
    };

    /// <summary>As in <see cref="double.CompareTo(double)"/>, NaN sorts first and the two zeros are equal.</summary>
    static long OrderOf(double number) => double.IsNaN(number) ? long.MinValue : Math.Sign(number) * BitConverter.DoubleToInt64Bits(Math.Abs(number));

    static void WriteWide(ArrayBufferWriter<byte> output, Int128 number)
    {
        const int size = 16;
        BinaryPrimitives.WriteInt128BigEndian(output.GetSpan(size), number ^ Int128.MinValue);
        output.Advance(size);
    }

    /// <summary>Every byte of the text is raised by one, which frees 0 to end it.</summary>
    static void WriteText(ArrayBufferWriter<byte> output, string text)
    {
        var length = Grains.OrderedText.LengthOf(text) + 2;
        var bytes = output.GetSpan(length)[..length];
        Grains.OrderedText.Write(text, bytes[1..]);
        foreach (ref var unit in bytes[1..^1]) unit++;
        (bytes[0], bytes[^1]) = (Other, 0);
        output.Advance(length);
    }

    static object? Parse(GrainIndexColumn column, string text) => column.Type switch
    {
        GrainIndexType.Text => text,
        GrainIndexType.Boolean when bool.TryParse(text, out var flag) => flag,
        GrainIndexType.Integer when long.TryParse(text, Invariant, out var number) => number,
        GrainIndexType.Integer when ulong.TryParse(text, Invariant, out var number) => number,
        GrainIndexType.Integer =>
            column.Members.Where(m => m.Name.Equals(text, StringComparison.OrdinalIgnoreCase)).MinBy(m => m.Name != text)?.Number,
        GrainIndexType.Float when double.TryParse(text, NumberStyles.Float, Invariant, out var number) => number,
        GrainIndexType.Decimal when decimal.TryParse(text, NumberStyles.Float, Invariant, out var number) => number,
        GrainIndexType.Guid when Guid.TryParse(text, out var id) => id,
        GrainIndexType.Time => TimeLiterals.Time(text),
        GrainIndexType.Date => TimeLiterals.Date(text),
        GrainIndexType.Duration => TimeLiterals.Duration(text),
        _ => null,
    };
}
