using System.Globalization;

using System.Buffers;
using System.Text;
using System.Text.Json;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls.Transfer;

/// <summary>Writes the lines that <see cref="GrainLine"/> parses. A line has no character that a terminal would interpret.</summary>
sealed class GrainLineWriter : IDisposable
{
    const int FlushBytes = 32 * 1024;

    readonly ArrayBufferWriter<byte> _lines = new();
    readonly Utf8JsonWriter _json;
    readonly string _kind;
    readonly Stream _to;

    public GrainLineWriter(string kind, Stream to) => (_kind, _to, _json) = (kind, to, new Utf8JsonWriter(_lines));

    public bool WritesVersions { get; init; }

    public ValueTask WriteAsync(TransferGrain grain, uint part, bool hasMore, CancellationToken ct)
    {
        _json.WriteStartObject();
        _json.WriteString("kind", _kind);
        _json.WriteString("identity", grain.Identity);
        if (part > 1) _json.WriteNumber("part", part);
        else _json.WriteNumber("stateVersion", grain.StateVersion);

        // A version can exceed 2^53, and tools such as jq would round a number.
        if (WritesVersions && part == 1) _json.WriteString("ifVersion", grain.IfVersion.ToString(CultureInfo.InvariantCulture));
        if (grain.HasStateJson) WriteJson("state", grain.StateJson);
        if (grain.HasStateBytes) _json.WriteBase64String("stateBase64", grain.StateBytes.Span);
        if (!grain.ViewJson.IsEmpty) WriteJson("view", grain.ViewJson);
        WriteObjects("reminders", grain.Reminders, Write);
        WriteObjects("collections", grain.Collections, Write);
        if (hasMore) _json.WriteBoolean("more", true);
        _json.WriteEndObject();
        _json.Flush();
        _json.Reset();
        _lines.Write("\n"u8);
        return _lines.WrittenCount < FlushBytes ? default : FlushAsync(ct);
    }

    public async ValueTask FlushAsync(CancellationToken ct)
    {
        await _to.WriteAsync(_lines.WrittenMemory, ct).ConfigureAwait(false);
        await _to.FlushAsync(ct).ConfigureAwait(false);
        _lines.ResetWrittenCount();
    }

    public void Dispose() => _json.Dispose();

    void Write(ReminderState reminder)
    {
        _json.WriteString("name", reminder.Name);
        _json.WriteString("due", DueTimes.Of(reminder.DueMs).UtcDateTime);
        _json.WriteString("method", reminder.MessageType);
        var (arguments, signature) = CallSignature.Split(reminder.Message);
        if (signature is { ExpectsValue: false } && (arguments.IsEmpty || JsonLineText.Fits(arguments))
            && signature.AppendTo(JsonLineText.Compact(arguments.Span)).Equals(reminder.Message))
        {
            _json.WriteString("parameters", signature.Parameters);
            if (!arguments.IsEmpty) WriteJson("arguments", arguments);
        }
        else if (!reminder.Message.IsEmpty) _json.WriteBase64String("argumentsBase64", reminder.Message.Span);

        if (reminder.Schedule is not { } schedule) return;
        if (schedule.PeriodMs > 0) _json.WriteNumber("periodMs", schedule.PeriodMs);
        else _json.WriteString("cron", schedule.Cron);
        if (schedule.TimeZone.Length > 0) _json.WriteString("timeZone", schedule.TimeZone);
        _json.WriteString("missed", schedule.Missed.ToString().ToLowerInvariant());
    }

    void Write(TransferCollection collection)
    {
        _json.WriteString("name", collection.Name);
        if (collection.KeyType.Length > 0) _json.WriteString("keyType", collection.KeyType);
        if (collection.IsProtobuf) _json.WriteBoolean("protobuf", true);
        WriteObjects("items", collection.Items, item =>
        {
            if (item.HasKeyText) _json.WriteString("key", item.KeyText);
            if (item.HasKeyBytes) _json.WriteBase64String("keyBase64", item.KeyBytes.Span);
            if (!collection.IsProtobuf && JsonLineText.Fits(item.Value)) WriteJson("value", item.Value);
            else _json.WriteBase64String("valueBase64", item.Value.Span);
        });
    }

    void WriteObjects<T>(string name, IReadOnlyCollection<T> values, Action<T> writeProperties)
    {
        if (values.Count == 0) return;
        _json.WriteStartArray(name);
        foreach (var value in values)
        {
            _json.WriteStartObject();
            writeProperties(value);
            _json.WriteEndObject();
        }

        _json.WriteEndArray();
    }

    void WriteJson(string name, ByteString value)
    {
        _json.WritePropertyName(name);
        var text = JsonLineText.Compact(value.Span);
        // Such characters can occur only in strings, where their escapes mean the same.
        if (text.ContainsAnyExceptInRange((byte)' ', (byte)'~')) text = Encoding.UTF8.GetBytes(Printable.Of(Encoding.UTF8.GetString(text)));
        _json.WriteRawValue(text, skipInputValidation: true);
    }
}
