using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Google.Protobuf;

namespace ActorCluster.Calls.Transfer;

/// <summary>Reads the properties of an object in an imported line. Every fault is a <see cref="FormatException"/> that names the property.</summary>
readonly struct LineObject
{
    static readonly string[] TimeFormats =
    [
        .. from separator in (string[])["'T'", " "]
           from offset in (string[])["'Z'", "zzz", "zz"]
           select $"yyyy-MM-dd{separator}HH:mm:ss.FFFFFFF{offset}",
    ];

    readonly JsonElement _json;
    readonly string _what;

    /// <param name="json">The object.</param>
    /// <param name="what">Its description in errors.</param>
    /// <param name="names">The properties that it may have. Any other one is rejected, because its data would be lost.</param>
    public LineObject(JsonElement json, string what, params ReadOnlySpan<string> names)
    {
        (_json, _what) = (json, what);
        if (json.ValueKind != JsonValueKind.Object) throw new FormatException($"{what} must be a JSON object");
        foreach (var property in json.EnumerateObject())
        {
            if (!names.Contains(property.Name))
                throw new FormatException($"{what} has the unknown property '{property.Name}'; expected {string.Join(", ", names)}");
        }
    }

    /// <summary>Returns a string, or the digits of an integer.</summary>
    public string? Text(string name) => Find(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } text => text.GetString(),
        { ValueKind: JsonValueKind.Number } number when number.TryGetInt64(out _) || number.TryGetUInt64(out _) => number.GetRawText(),
        _ => throw Invalid(name, "a string"),
    };

    public string RequiredText(string name) => Text(name) is { Length: > 0 } text ? text : throw Invalid(name, "a string that is not empty");

    public ulong? Number(string name, ulong max) => Find(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } json when json.TryGetDecimal(out var number) && decimal.IsInteger(number) && number >= 0 && number <= max
            => (ulong)number,
        _ => throw Invalid(name, $"an integer from 0 to {max}"),
    };

    public bool Flag(string name) => Find(name)?.ValueKind switch
    {
        null or JsonValueKind.False => false,
        JsonValueKind.True => true,
        _ => throw Invalid(name, "true or false"),
    };

    /// <summary>Returns milliseconds since 1970. A time without an offset is ambiguous, so it is rejected.</summary>
    public ulong RequiredTime(string name) =>
        DateTimeOffset.TryParseExact(Text(name), TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        && time.ToUnixTimeMilliseconds() is > 0 and var milliseconds
            ? (ulong)milliseconds
            : throw Invalid(name, "a time after 1970 with an offset, such as 2030-01-31T08:00:00Z");

    /// <summary>Returns the text of any value, including a JSON null.</summary>
    public ByteString? Json(string name) =>
        _json.TryGetProperty(name, out var value) ? ByteString.CopyFrom(JsonLineText.Compact(JsonMarshal.GetRawUtf8Value(value))) : null;

    public ByteString? Base64(string name) => Find(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } text when text.TryGetBytesFromBase64(out var bytes) => UnsafeByteOperations.UnsafeWrap(bytes),
        _ => throw Invalid(name, "a string in base64"),
    };

    public IEnumerable<JsonElement> Array(string name) => Find(name) switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } array => array.EnumerateArray(),
        _ => throw Invalid(name, "an array"),
    };

    public void RequireAtMostOne(params ReadOnlySpan<string> names)
    {
        var count = 0;
        foreach (var name in names) count += Find(name) is null ? 0 : 1;
        if (count > 1) throw new FormatException($"{_what} may have only one of {string.Join(", ", names)}");
    }

    public FormatException Invalid(string name, string expected) => new($"'{name}' of {_what} must be {expected}");

    JsonElement? Find(string name) => _json.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;
}
