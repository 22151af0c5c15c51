using System.ComponentModel;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Web.DeadLetters;

// The JSON form of dead letters in the HTTP API and its OpenAPI description. actorctl compiles this file too.

[Description("A message or a reminder whose handler kept failing. All times are milliseconds since 1970.")]
sealed record DeadLetterView(
    string Id,
    [property: Description("The kind of the receiving grain.")] string Kind,
    string Identity,
    [property: Description("The method, or the full name of the protobuf message.")] string Method,
    [property: Description("The kind of the sending grain. A reminder's sender is the grain itself.")] string SenderKind,
    string SenderIdentity,
    uint Attempts,
    ulong FirstFailedMs,
    ulong LastFailedMs,
    [property: Description("An operator retried it, and it failed again.")] bool WasRetried,
    [property: Description("The error code of the last attempt.")] string Code,
    [property: Description("The error message of the last attempt.")] string Error,
    uint ArgumentBytes)
{
    /// <summary>The maximum nesting depth of a dead letter's arguments that are shown as JSON.</summary>
    internal const int MaxArgumentDepth = 128;

    public static JsonSerializerOptions Json { get; } = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = 2 * MaxArgumentDepth,
    };

    [Description("The name of the reminder. It is absent for a message.")]
    public string? Reminder { get; init; }

    [Description("When the reminder was due.")]
    public ulong? DueMs { get; init; }

    [Description("The W3C Trace Context of the turn that sent it.")]
    public string? TraceParent { get; init; }

    [Description("The arguments, if the node knows their type. Lists omit them.")]
    public JsonElement? Arguments { get; init; }

    [Description("The bytes of the arguments, if they cannot be shown as JSON. Lists omit them.")]
    public string? ArgumentsBase64 { get; init; }

    [Description("What the handler threw. Lists omit it.")]
    public ExceptionView? Exception { get; init; }

    public static DeadLetterView Of(DeadLetter letter)
    {
        var arguments = Parse(letter.MessageJson);
        return new(
            letter.Id, letter.Kind, letter.Identity, letter.MessageType, letter.SenderKind, letter.SenderIdentity, letter.Attempts,
            letter.FirstFailedMs, letter.LastFailedMs, letter.WasRetried, (letter.Failure?.Code ?? ErrorCode.None).ToString(),
            letter.Failure?.Message ?? "", letter.MessageBytes)
        {
            Reminder = letter.Reminder.Length > 0 ? letter.Reminder : null,
            DueMs = letter.DueMs > 0 ? letter.DueMs : null,
            TraceParent = letter.TraceParent.Length > 0 ? letter.TraceParent : null,
            Arguments = arguments,
            ArgumentsBase64 = arguments is null && !letter.Message.IsEmpty ? letter.Message.ToBase64() : null,
            Exception = letter.Failure?.Exception is { } thrown ? ExceptionView.Of(thrown) : null,
        };
    }

    /// <summary>Returns null for arguments that cannot be embedded in JSON. Malformed arguments may be the reason why the delivery failed.</summary>
    public static JsonElement? Parse(string json)
    {
        if (json.Length == 0) return null;
        try
        {
            // Copying the element rejects unpaired surrogates, which parsing accepts.
            return JsonSerializer.SerializeToElement(JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = MaxArgumentDepth }), Json);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }
}

sealed record ExceptionView(string Type, string Message, string StackTrace, IReadOnlyList<ExceptionView> Inner)
{
    public static ExceptionView Of(ExceptionDetail thrown) => new(thrown.Type, thrown.Message, thrown.StackTrace, [.. thrown.Inner.Select(Of)]);
}

sealed record DeadLetterPageView(
    IReadOnlyList<DeadLetterView> Letters,
    [property: Description("Pass it as `after` to read the next page. It is absent on the last page.")] string? Next = null)
{
    public static DeadLetterPageView Of(DeadLetterPage page) =>
        new([.. page.Letters.Select(DeadLetterView.Of)], page.Next.Length > 0 ? page.Next : null);
}

sealed record DeadLetterResultView(string Id, [property: Description("Retried, Discarded or, in actorctl, NotFound.")] string Result);

sealed record DeliverySummaryView(
    ulong DeadLetters,
    ulong DeadLetterBytes,
    [property: Description("The partitions whose dead-letter queue is full.")] IReadOnlyList<uint> FullQueues,
    [property: Description("The partitions that reject new messages because too many are delayed.")] IReadOnlyList<uint> FullBacklogs,
    [property: Description("The messages and reminders that are being retried, oldest first.")] IReadOnlyList<DelayedView> Delayed)
{
    public static DeliverySummaryView Of(DeliverySummary summary) => new(
        summary.DeadLetters, summary.DeadLetterBytes, summary.FullQueues, summary.FullBacklogs,
        [.. summary.Delayed.Select(d => new DelayedView(d.Reason.ToString(), d.Kind, d.MessageType, d.Messages, d.Reminders, d.SinceMs))]);
}

sealed record DelayedView(
    [property: Description("AwaitsDeployment, HandlerFails, QueueFull, Unavailable, TimeZoneMissing or SlowReceiver.")] string Reason,
    string Kind,
    string Method,
    ulong Messages,
    ulong Reminders,
    [property: Description("When the oldest one failed first, in milliseconds since 1970.")] ulong SinceMs);
