using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Serialization;

/// <summary>
/// The codec of a value that a <see cref="JsonConverter"/> handles as a whole: a built-in scalar, or a type with a custom converter.
/// </summary>
abstract class ScalarCodec(Type type) : Codec(type)
{
    static readonly ConcurrentDictionary<JsonNumberHandling, JsonSerializerOptions> NumberOptions = new();

    /// <summary>Gets whether values can be the property names of a JSON object.</summary>
    public abstract bool CanBeKey { get; }

    /// <summary>Gets whether the converter belongs to System.Text.Json.</summary>
    public abstract bool IsBuiltIn { get; }

    /// <summary>Gets whether the type is an enum whose members are written as their numbers.</summary>
    public abstract bool IsNumericEnum { get; }

    public static ScalarCodec Create(CodecCatalog catalog, Type type, JsonConverter converter, JsonNumberHandling? numbers) =>
        (ScalarCodec)Activator.CreateInstance(typeof(ScalarCodec<>).MakeGenericType(converter.Type!), catalog, type, converter, numbers)!;

    /// <summary>Returns a dictionary key as a property name.</summary>
    public abstract string KeyToName(object key);

    public abstract object NameToKey(string name);

    /// <summary>Rejects text that UTF-8 cannot represent, which the JSON writer would replace silently.</summary>
    public static void RequireWellFormed(ReadOnlySpan<char> text)
    {
        var at = IndexOfUnpairedSurrogate(text);
        if (at < 0) return;
        throw new NotSupportedException(
            $"the text has an unpaired surrogate at index {at}. Do not split surrogate pairs; use byte[] for binary data.");
    }

    public static int IndexOfUnpairedSurrogate(ReadOnlySpan<char> text)
    {
        for (var at = text.IndexOfAnyInRange('\uD800', '\uDFFF'); at >= 0 && at < text.Length; at++)
        {
            if (!char.IsSurrogate(text[at])) continue;
            if (at + 1 == text.Length || !char.IsSurrogatePair(text[at], text[at + 1])) return at;
            at++;
        }

        return -1;
    }

    /// <summary>Reads a time that has no offset as UTC, or returns null. System.Text.Json would read it in the zone of the process.</summary>
    public static DateTimeOffset? WithoutOffset(JsonElement json) =>
        json.ValueKind == JsonValueKind.String && json.TryGetDateTime(out var time) && time.Kind == DateTimeKind.Unspecified
            ? new DateTimeOffset(time, TimeSpan.Zero)
            : null;

    protected static JsonSerializerOptions OptionsFor(JsonNumberHandling numbers) => NumberOptions.GetOrAdd(
        numbers | JsonNumberHandling.AllowNamedFloatingPointLiterals,
        static handling => new(JsonSerializerOptions.Default) { NumberHandling = handling });
}

/// <inheritdoc cref="ScalarCodec"/>
sealed class ScalarCodec<T> : ScalarCodec
{
    const string IgnoreCase = nameof(StringComparer.OrdinalIgnoreCase);

    static readonly bool IsNode = typeof(T).IsAssignableTo(typeof(JsonNode));

    readonly CodecCatalog _catalog;
    readonly JsonConverter<T> _converter;
    readonly bool _isBuiltIn;
    readonly bool _comparesFields;
    readonly bool _writesNumberAsString;

    /// <summary>Whether the values are byte arrays in a state. One that occurs twice stays one array, like any other.</summary>
    readonly bool _keepsIdentity;

    /// <summary>The contract for numbers in strings, including NaN and the infinities. Null: the type is not a number.</summary>
    readonly JsonTypeInfo<T>? _quoted;

    readonly Lazy<bool> _isNumericEnum;

    public ScalarCodec(CodecCatalog catalog, Type type, JsonConverter<T> converter, JsonNumberHandling? numbers) : base(type)
    {
        (_catalog, _converter) = (catalog, converter);
        var underlying = Nullable.GetUnderlyingType(type) ?? type;
        _isBuiltIn = converter.GetType().Assembly == typeof(JsonConverter).Assembly && underlying == type;
        _keepsIdentity = _isBuiltIn && type == typeof(byte[]) && catalog.Purpose == Purpose.State;
        _isNumericEnum = new(() => _isBuiltIn && type.IsEnum && Enum.GetValues(type) is T[] and [var first, ..] && IsWrittenAsNumber(first));
        // A converter for a scalar defines its precision on purpose. One for a composite type may have missed a member.
        _comparesFields = !_isBuiltIn && !underlying.IsEnum && underlying != typeof(object) && !RegisteredConverters.Covers(underlying)
            && !(TypeRules.IsFramework(underlying) && !underlying.IsGenericType);
        var isNumber = type != typeof(char) && Array.Exists(type.GetInterfaces(), i => TypeRules.Is(i, typeof(System.Numerics.INumber<>)));
        if (_isBuiltIn && isNumber && numbers is { } handling)
        {
            _quoted = (JsonTypeInfo<T>)OptionsFor(handling).GetTypeInfo(type);
            _writesNumberAsString = handling.HasFlag(JsonNumberHandling.WriteAsString);
        }

        CanBeKey = converter.GetType().GetMethod(nameof(converter.WriteAsPropertyName))!.DeclaringType != typeof(JsonConverter<T>)
            || isNumber || type.IsEnum || type == typeof(string) || (TypeRules.IsFramework(type) && type.IsAssignableTo(typeof(IFormattable)));
    }

    public override bool CanBeKey { get; }

    public override bool IsBuiltIn => _isBuiltIn;

    public override bool IsNumericEnum => _isNumericEnum.Value;

    public override void Write(GraphWriter writer, object value, object? initial, Origin? origin)
    {
        if (value is string text) RequireWellFormed(text);
        else if (value is char character) RequireWellFormed([character]);
        else if (value is Memory<byte> or ReadOnlyMemory<byte>) writer.NoteView(value);
        else if (_keepsIdentity && !writer.VisitWithNote(value, value is byte[] { Length: > 0 } ? Identity.Preferred : Identity.None, out _))
            return;
        else if (!_keepsIdentity && value is not ValueType) writer.Findings.Add(value);
        if (!writer.Findings.IsOutputOnly && LosesIgnoreCase(value)) writer.Note(Metadata.ComparerNote, IgnoreCase);
        if (_quoted is not null && (_writesNumberAsString || !IsFinite(value))) JsonSerializer.Serialize(writer.Json, (T)value, _quoted);
        else _converter.Write(writer.Json, (T)value, _catalog.Options);
    }

    public override Plan? CreatePlan(object? initial, int levels)
    {
        if (_isBuiltIn && !_writesNumberAsString && ScalarPlan<T>.IsExact)
            return new ScalarPlan<T>(_converter, _catalog.Options, isNamedEnum: Type.IsEnum && !IsNumericEnum, _keepsIdentity);

        // The converter alone must decide the JSON, and a plan writes null without it.
        var isOnlyConverted = Type == typeof(T) && _quoted is null && (default(T) is not null || !_converter.HandleNull);
        return isOnlyConverted && ConvertedPlan<T>.IsPossible ? new ConvertedPlan<T>(_catalog, _converter) : null;
    }

    public override void WriteNull(GraphWriter writer)
    {
        if (_converter.HandleNull && !_isBuiltIn) _converter.Write(writer.Json, default!, _catalog.Options);
        else writer.Json.WriteNullValue();
    }

    public override object? Read(GraphReader reader, JsonElement json, object? initial)
    {
        var kind = json.ValueKind;
        if (_isBuiltIn)
        {
            if (typeof(T) == typeof(string) && kind == JsonValueKind.String) return json.GetString();
            if (typeof(T) == typeof(int) && kind == JsonValueKind.Number && json.TryGetInt32(out var small)) return small;
            if (typeof(T) == typeof(long) && kind == JsonValueKind.Number && json.TryGetInt64(out var large)) return large;
            if (typeof(T) == typeof(decimal) && kind == JsonValueKind.Number && json.TryGetDecimal(out var exact)) return exact;
            // A time without an offset is UTC. A stored state keeps its meaning in the node's zone, because its indexes were built with it.
            if (typeof(T) == typeof(DateTimeOffset) && _catalog.Purpose == Purpose.Message && WithoutOffset(json) is { } time) return time;
            if (_quoted is not null && kind == JsonValueKind.String) return json.Deserialize(_quoted);
            if (IsNode && reader.Note(Metadata.ComparerNote) == IgnoreCase) return json.Deserialize<T>(JsonSerializerOptions.Web);
        }

        if (!_keepsIdentity || reader.Note(Metadata.SharedNote) is not { } shared) return Convert(json);
        var bytes = reader.FindShared(shared, json, Type) ?? Convert(json)!;
        reader.AddShared(shared, json, bytes);
        return bytes;
    }

    /// <summary>The nodes that ASP.NET Core binds from a request ignore the case of names.</summary>
    bool LosesIgnoreCase(object value) => IsNode && _isBuiltIn && !_catalog.Options.PropertyNameCaseInsensitive
        && value is JsonNode { Options.PropertyNameCaseInsensitive: true } and not JsonValue;

    object? Convert(JsonElement json)
    {
        var limits = _catalog.DocumentOptions;
        var tokens = new Utf8JsonReader(
            JsonMarshal.GetRawUtf8Value(json),
            new JsonReaderOptions
            {
                MaxDepth = limits.MaxDepth,
                AllowTrailingCommas = limits.AllowTrailingCommas,
                CommentHandling = limits.CommentHandling,
            });
        tokens.Read();
        try
        {
            return _converter.Read(ref tokens, Type, _catalog.Options);
        }
        catch (Exception e) when (_isBuiltIn && e is JsonException or InvalidOperationException or FormatException)
        {
            throw Type.IsEnum && json.ValueKind == JsonValueKind.String ? UnreadableEnumName(json.GetString()!) : MismatchWithRange(json);
        }
    }

    JsonException MismatchWithRange(JsonElement json)
    {
        if (Type.IsEnum || Type.GetTypeCode(Type) is < TypeCode.SByte or > TypeCode.UInt64) return Mismatch(json);
        var (min, max) = (Type.GetField(nameof(int.MinValue))!.GetValue(null), Type.GetField(nameof(int.MaxValue))!.GetValue(null));
        return new(string.Create(CultureInfo.InvariantCulture, $"{Mismatch(json).Message.TrimEnd('.')}; expected an integer from {min} to {max}."));
    }

    /// <summary>A newer version may have added a converter that writes names, so a stored call waits for it in both cases.</summary>
    JsonException UnreadableEnumName(string name) => Enum.IsDefined(Type, name) && Enum.Parse(Type, name) is var value && IsWrittenAsNumber((T)value)
        ? NotDeployed($"{Type.Name} is serialized as a number, so write {value:D} for {name}, or give it a JsonStringEnumConverter.")
        : UnknownEnumName(name);

    bool IsWrittenAsNumber(T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer)) _converter.Write(json, value, _catalog.Options);
        return buffer.WrittenSpan[0] != '"';
    }

    public override object? ReadNull(GraphReader reader, JsonElement json) =>
        (Type.IsValueType && Nullable.GetUnderlyingType(Type) is null) || _converter.HandleNull ? Read(reader, json, null) : null;

    public override bool TreatsAsNull(object value) => value is JsonElement { ValueKind: JsonValueKind.Null } || _converter.HandleNull;

    public override bool Same(GraphComparer comparer, object original, object copy)
    {
        if (_comparesFields)
        {
            return FieldComparer.FindDifference(original, copy) is not { } difference || comparer.Differs(
                $"its converter does not restore {TypeNames.Display(original.GetType())}{difference}. "
                + "Make the converter write and read that member, or exclude the member with [JsonIgnore]. " + TypeRules.ForeignTypeRemedy);
        }

        // A local time that the clocks have skipped is read as the time of day that they showed at that instant.
        return !_isBuiltIn || original.Equals(copy)
            || (original is DateTime { Kind: DateTimeKind.Local } time && copy is DateTime read && time.ToUniversalTime() == read.ToUniversalTime())
            || original is JsonElement or JsonNode or JsonDocument or byte[] or Memory<byte> or ReadOnlyMemory<byte>
            || comparer.ValueDiffers();
    }

    public override string KeyToName(object key)
    {
        if (key is string text) RequireWellFormed(text);
        else if (key is char character) RequireWellFormed([character]);
        if (_isBuiltIn && key is string name) return _catalog.Options.DictionaryKeyPolicy?.ConvertName(name) ?? name;
        if (_isBuiltIn && (key is int or long or Guid || !IsFinite(key))) return ((IFormattable)key).ToString(null, CultureInfo.InvariantCulture);
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            _converter.WriteAsPropertyName(json, (T)key, _catalog.Options);
            json.WriteNullValue();
        }

        return AtName(buffer.WrittenSpan).GetString()!;
    }

    public override object NameToKey(string name)
    {
        if (_isBuiltIn && typeof(T) == typeof(string)) return name;
        if (_quoted is not null && name is "NaN" or "Infinity" or "-Infinity") return JsonSerializer.Deserialize($"\"{name}\"", _quoted)!;
        var tokens = AtName(Encoding.UTF8.GetBytes($"{{\"{JsonEncodedText.Encode(name)}\":0}}"));
        try
        {
            return _converter.ReadAsPropertyName(ref tokens, Type, _catalog.Options)!;
        }
        catch (JsonException) when (Type.IsEnum)
        {
            throw UnknownEnumName(name);
        }
    }

    JsonException UnknownEnumName(string name) =>
        NotDeployed($"'{GraphPath.Printable(name)}' is not a member of {Type.Name} in this version of the application.");

    static JsonException NotDeployed(string message) => new(message, new NotDeployedException(message));

    static Utf8JsonReader AtName(ReadOnlySpan<byte> json)
    {
        var tokens = new Utf8JsonReader(json, isFinalBlock: true, default);
        tokens.Read();
        tokens.Read();
        return tokens;
    }

    static bool IsFinite(object value) => value switch
    {
        double number => double.IsFinite(number),
        float number => float.IsFinite(number),
        Half number => Half.IsFinite(number),
        _ => true,
    };
}
