using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>The plan of a scalar whose converter in System.Text.Json is exact.</summary>
sealed class ScalarPlan<T> : Plan<T>
{
    static readonly Type[] OtherTypes =
    [
        typeof(string), typeof(decimal), typeof(Guid), typeof(byte[]),
        typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
    ];

    readonly JsonConverter<T> _converter;
    readonly JsonSerializerOptions _options;
    readonly bool _isNumber;
    readonly bool _keepsIdentity;

    /// <summary>The members of an enum that is written by name, without those whose name is ambiguous. It is null for other types.</summary>
    readonly HashSet<T>? _named;

    public ScalarPlan(JsonConverter<T> converter, JsonSerializerOptions options, bool isNamedEnum, bool keepsIdentity)
    {
        _keepsIdentity = keepsIdentity;
        _converter = converter;
        _options = options;
        _isNumber = !isNamedEnum && Type.GetTypeCode(typeof(T)) is >= TypeCode.SByte and <= TypeCode.Decimal;
        _named = isNamedEnum ? [.. Enum.GetValues(typeof(T)).Cast<T>().Where(RoundTrips)] : null;
        IsImmutable = typeof(T) != typeof(byte[]);
    }

    public static bool IsExact => typeof(T).IsPrimitive || typeof(T).IsEnum || OtherTypes.Contains(typeof(T));

    /// <summary>Some values are equal although their JSON differs.</summary>
    protected override bool SameValue(T value, T plain, WalkFindings walk) => (value, plain) switch
    {
        (string one, string other) => one == other,
        (decimal one, decimal other) => Unsafe.BitCast<decimal, UInt128>(one) == Unsafe.BitCast<decimal, UInt128>(other),
        (double one, double other) => one.Equals(other) && double.IsNegative(one) == double.IsNegative(other),
        (float one, float other) => one.Equals(other) && float.IsNegative(one) == float.IsNegative(other),
        (DateTime one, DateTime other) => HaveSameBits(one, other),
        (DateTimeOffset one, DateTimeOffset other) => one.EqualsExact(other),
        (byte[] one, byte[] other) => (one.Length == 0 || !_keepsIdentity || walk.Add(one)) && one.AsSpan().SequenceEqual(other),
        _ => EqualityComparer<T>.Default.Equals(value, plain),
    };

    protected override T CopyValue(T plain, WrittenJsonCopier? earlier) => plain is byte[] bytes ? (T)bytes.Clone() : plain;

    protected override bool TryWriteValue(GraphWriter writer, T value)
    {
        if (!IsPlain(value)) return false;
        _converter.Write(writer.Json, value, _options);
        return true;
    }

    protected override bool TryReadValue(ref Utf8JsonReader json, ref T? value)
    {
        if (_isNumber != (json.TokenType == JsonTokenType.Number)) return false;
        // The codec decides what a time without an offset means.
        if (typeof(T) == typeof(DateTimeOffset) && json.ValueSpan is not ([.., (byte)'Z'] or [.., (byte)'+' or (byte)'-', _, _, (byte)':', _, _]))
            return false;
        value = _converter.Read(ref json, typeof(T), _options)!;
        return IsPlain(value);
    }

    /// <summary>The JSON of a decimal zero has no sign, and a local time that the clocks have skipped is read as another one.</summary>
    bool IsPlain(T value) => value switch
    {
        string text => ScalarCodec.IndexOfUnpairedSurrogate(text) < 0,
        char character => !char.IsSurrogate(character),
        decimal number => !decimal.IsNegative(number) || number != 0,
        double number => double.IsFinite(number),
        float number => float.IsFinite(number),
        DateTime time => time.Kind != DateTimeKind.Local || HaveSameBits(time, new DateTimeOffset(time).LocalDateTime),
        _ => _named is null || _named.Contains(value),
    };

    /// <summary>The bits include the kind, and the offset of a local time that occurs twice.</summary>
    static bool HaveSameBits(DateTime one, DateTime other) => Unsafe.BitCast<DateTime, ulong>(one) == Unsafe.BitCast<DateTime, ulong>(other);

    bool RoundTrips(T member)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer)) _converter.Write(writer, member, _options);
        var json = new Utf8JsonReader(buffer.WrittenSpan);
        return json.Read() && Equals(member, _converter.Read(ref json, typeof(T), _options));
    }
}
