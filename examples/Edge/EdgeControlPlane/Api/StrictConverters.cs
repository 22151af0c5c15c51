using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace EdgeControlPlane;

/// <summary>Reads a double, and rejects a whole number that it would round and a number that it would turn into zero or infinity.</summary>
sealed class ExactNumber : JsonConverter<double>
{
    const int MaxLength = 400;

    /// <summary>A double holds every whole number below 2^53.</summary>
    const double ExactBelow = 9_007_199_254_740_992;

    public override double Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.Number && reader.TryGetDouble(out var usual) && Math.Abs(usual) is > 0 and < ExactBelow) return usual;
        var text = JsonElement.ParseValue(ref reader).ToString();
        if (text.Length > MaxLength || !double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            || !double.IsFinite(value))
            throw new JsonException("is not a finite number");
        var isLost = value == 0 ? text.Split('e', 'E')[0].AsSpan().ContainsAnyInRange('1', '9') : IsRounded(text, value);
        return isLost ? throw new JsonException($"is {text}, which a 64-bit floating-point number cannot hold exactly") : value;
    }

    public override void Write(Utf8JsonWriter writer, double value, JsonSerializerOptions options) => writer.WriteNumberValue(value);

    /// <summary>Programs print a large double either exactly or with its shortest digits followed by zeros. Both forms are accepted.</summary>
    static bool IsRounded(string text, double value) =>
        BigInteger.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var whole)
        && whole != new BigInteger(value)
        && whole != BigInteger.Parse(value.ToString(CultureInfo.InvariantCulture), NumberStyles.Float, CultureInfo.InvariantCulture);
}

/// <summary>Reads a time without an offset as UTC. By default, it would depend on the time zone of the node that receives the request.</summary>
sealed class UtcByDefault : JsonConverter<DateTimeOffset>
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetDateTime() is { Kind: DateTimeKind.Unspecified } time ? new DateTimeOffset(time, TimeSpan.Zero) : reader.GetDateTimeOffset();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) => writer.WriteStringValue(value);
}

/// <summary>Reads one name of an enum. The default converter combines names bitwise, so "installer, developer" would mean "operator".</summary>
sealed class SingleName<T> : JsonConverter<T>
    where T : struct, Enum
{
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString() is { } name && name.All(char.IsAsciiLetter) && Enum.TryParse<T>(name, ignoreCase: true, out var value)
            ? value
            : throw new JsonException($"must be one of {string.Join(", ", Enum.GetNames<T>()).ToLowerInvariant()}");

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => JsonSerializer.Serialize(writer, value, options);
}

/// <summary>Applies a converter to a nullable property. The serializer handles null itself.</summary>
sealed class OrNull<T>(JsonConverter<T> inner) : JsonConverter<T?>
    where T : struct
{
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        inner.Read(ref reader, typeof(T), options);

    public override void Write(Utf8JsonWriter writer, T? value, JsonSerializerOptions options) => inner.Write(writer, value!.Value, options);
}
