using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Protocol.Tables;
using ActorCluster.Serialization;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Typed;

/// <summary>
/// Writes and reads the times of items. The text form is that of System.Text.Json, which depends on the time zone of the process. The ordered form
/// does not: a local time keeps its time of day in every zone, and an instant without an offset is in UTC.
/// </summary>
/// <remarks>
/// In the ordered form, a local time has eight fractional digits instead of an offset. That records its kind within the value, so that it survives
/// update expressions, and every other reader sees a valid ISO 8601 local time. The eighth digit is 1 for the first pass through an hour that the
/// clocks repeat, which a <see cref="DateTime"/> also remembers.
/// </remarks>
static class StoredTimes
{
    /// <summary>A converter has no parameter for the form. Mapping is synchronous, so the thread carries it.</summary>
    [ThreadStatic]
    static (bool IsText, bool HasWrittenLocal) _mapping;

    /// <summary>Returns options that have the converters for times after their own.</summary>
    public static JsonSerializerOptions AddTo(JsonSerializerOptions options) =>
        new(options) { Converters = { new DateTimeConverter(), new InstantConverter() } };

    /// <summary>Runs a mapping in a form. Without this method, the form is the ordered one.</summary>
    /// <returns>The result, and whether it has a local time. Otherwise, both forms write the same.</returns>
    public static (T Result, bool HasLocal) In<T>(TableForm form, Func<T> map)
    {
        var outer = _mapping;
        _mapping = (form == TableForm.Text, false);
        try
        {
            return (map(), _mapping.HasWrittenLocal);
        }
        finally
        {
            _mapping = outer;
        }
    }

    /// <summary>Converts the local times in a value to instants, as C# does where it expects a <see cref="DateTimeOffset"/>.</summary>
    /// <param name="value">The value.</param>
    /// <param name="type">The .NET type that it was written for. C# takes a <see cref="DateTime"/> without a kind as local, unlike a text.</param>
    public static AttributeValue ToInstants(AttributeValue value, Type? type) => value switch
    {
        { HasS: true } => AttributeValues.Text(ToInstant(value.S, type)),
        { Ss: { } set } => AttributeValues.TextSet(set.Values.Select(text => ToInstant(text, type))),
        { L: { } list } => AttributeValues.List(list.Values.Select(item => ToInstants(item, type))),
        _ => value,
    };

    static string ToInstant(string text, Type? type) =>
        IsoTimes.Parse(text) is (var clock, null)
        && (IsLocal(text) || type == typeof(DateTime) || type?.IsAssignableTo(typeof(IEnumerable<DateTime>)) == true)
            ? new DateTimeOffset(LocalTimeOf(text, clock)).ToString("O", CultureInfo.InvariantCulture)
            : text;

    static DateTime LocalTimeOf(string text, DateTime clock) => IsLocal(text) && text[^1] == '1' && TimeZoneInfo.Local.IsAmbiguousTime(clock)
        ? new DateTimeOffset(clock, TimeZoneInfo.Local.GetAmbiguousTimeOffsets(clock).Max()).LocalDateTime
        : DateTime.SpecifyKind(clock, DateTimeKind.Local);

    static bool IsFirstPass(DateTime local) => TimeZoneInfo.Local.IsAmbiguousTime(local)
        && TimeZoneInfo.Local.GetUtcOffset(local) == TimeZoneInfo.Local.GetAmbiguousTimeOffsets(local).Max();

    static bool IsLocal(string withoutOffset) => withoutOffset.Length == IsoTimes.FixedLength + 1;

    abstract class TimeConverter<T> : JsonConverter<T>
    {
        static readonly JsonConverter<T> BuiltIn = (JsonConverter<T>)JsonSerializerOptions.Default.GetConverter(typeof(T));

        public override bool CanConvert(Type typeToConvert) => typeToConvert == typeof(T) && !RegisteredConverters.Covers(typeToConvert);

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            try
            {
                if (!_mapping.IsText && reader.GetString() is { } text && IsoTimes.Parse(text) is var (clock, offset)) return Of(text, clock, offset);
                return reader.TokenType == JsonTokenType.PropertyName
                    ? BuiltIn.ReadAsPropertyName(ref reader, typeToConvert, options)
                    : BuiltIn.Read(ref reader, typeToConvert, options)!;
            }
            catch (Exception e) when (e is InvalidOperationException or FormatException or ArgumentException)
            {
                throw new JsonException($"a JSON {reader.TokenType} is not a valid {typeof(T).Name}.", e);
            }
        }

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Read(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            if (LocalTextOf(value) is { } text) writer.WriteStringValue(text);
            else BuiltIn.Write(writer, value, options);
        }

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            if (LocalTextOf(value) is { } text) writer.WritePropertyName(text);
            else BuiltIn.WriteAsPropertyName(writer, value!, options);
        }

        protected abstract T Of(string text, DateTime clock, TimeSpan? offset);

        static string? LocalTextOf(T value)
        {
            if (value is not DateTime { Kind: DateTimeKind.Local } time) return null;
            _mapping.HasWrittenLocal = true;
            if (!_mapping.IsText) return time.ToString(IsoTimes.FixedFormat, CultureInfo.InvariantCulture) + (IsFirstPass(time) ? '1' : '0');
            return TimeZoneInfo.Local.IsInvalidTime(DateTime.SpecifyKind(time, DateTimeKind.Unspecified))
                ? throw new NotSupportedException(string.Create(CultureInfo.InvariantCulture, $"the local time zone skips {time:s}"))
                : null;
        }
    }

    sealed class DateTimeConverter : TimeConverter<DateTime>
    {
        protected override DateTime Of(string text, DateTime clock, TimeSpan? offset) => offset is null
            ? IsLocal(text) ? LocalTimeOf(text, clock) : clock
            : DateTime.SpecifyKind(clock, text.EndsWith('Z') ? DateTimeKind.Utc : DateTimeKind.Local);
    }

    sealed class InstantConverter : TimeConverter<DateTimeOffset>
    {
        protected override DateTimeOffset Of(string text, DateTime clock, TimeSpan? offset) => new(clock, offset ?? TimeSpan.Zero);
    }
}
