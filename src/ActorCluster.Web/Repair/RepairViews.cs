using System.ComponentModel;
using System.Text.Json;
using ActorCluster.Protocol.Grains;
using ActorCluster.Web.DeadLetters;

namespace ActorCluster.Web.Repair;

// The JSON form of an inspected grain in the HTTP API and its OpenAPI description. actorctl compiles this file too.

[Description("What the cluster stores and knows about one grain. All times are milliseconds since 1970.")]
sealed record GrainDetailsView(
    string Kind,
    string Identity,
    uint Partition,
    [property: Description("It increases with every change, and is 0 if nothing is stored.")] ulong Version,
    [property: Description("The schema version of the stored state.")] uint StateVersion,
    int StateBytes,
    IReadOnlyList<CollectionSummaryView> Collections,
    IReadOnlyList<ReminderDetailsView> Reminders,
    [property: Description("The caller is not an operator, so sends, dead letters and the exception are omitted.")] bool Restricted,
    IReadOnlyList<PendingSendView> PendingSends,
    [property: Description("The letters from this grain and to it.")] IReadOnlyList<DeadLetterView> DeadLetters,
    [property: Description("More sends or dead letters may exist.")] bool Truncated)
{
    public JsonElement? State { get; init; }

    [Description("The last change by each of its latest writers, newest first.")]
    public IReadOnlyList<GrainChangeView> Changes { get; init; } = [];

    [Description("Why the kind cannot read the stored state.")]
    public string? StateError { get; init; }

    [Description("The stored bytes, if they cannot be shown as JSON.")]
    public string? StateBase64 { get; init; }

    [Description("The node that hosts the activation. It is absent if the grain is not active.")]
    public string? ActiveOn { get; init; }

    [Description("When the time to live began to count.")]
    public ulong? IdleSinceMs { get; init; }

    [Description("The earliest time at which the grain is deleted.")]
    public ulong? ExpiresMs { get; init; }

    public LastExceptionView? LastException { get; init; }

    public static GrainDetailsView Of(GrainDetails grain)
    {
        var state = DeadLetterView.Parse(grain.StateJson);
        return new(
            grain.Kind, grain.Identity, grain.Partition, grain.Version, grain.StateVersion, grain.State.Length,
            [.. grain.Collections.Select(c => new CollectionSummaryView(c.Name, c.Shape, c.Count))],
            [.. grain.Reminders.Select(ViewOf)],
            grain.Restricted,
            [.. grain.PendingSends.Select(s => new PendingSendView(s.Kind, s.Identity, s.Method, s.Attempts, DeadLetterView.Parse(s.ArgumentsJson)))],
            [.. grain.DeadLetters.Select(DeadLetterView.Of)],
            grain.Truncated)
        {
            State = state,
            Changes = [.. grain.Changes.Where(change => change.AtMs > 0).Select(change => new GrainChangeView(change.By, change.AtMs))],
            StateError = OrNull(grain.StateError),
            StateBase64 = state is null ? OrNull(grain.State.ToBase64()) : null,
            ActiveOn = OrNull(grain.ActiveOn),
            IdleSinceMs = OrNull(grain.IdleSinceMs),
            ExpiresMs = OrNull(grain.ExpiresMs),
            LastException = grain.LastException is { } last ? new(last.UnixMs, last.Node, last.Method, ExceptionView.Of(last.Exception)) : null,
        };
    }

    static ReminderDetailsView ViewOf(ReminderDetails r) =>
        new(r.Name, r.DueMs, r.Method, r.Attempts, OrNull(r.PeriodMs), OrNull(r.Cron), OrNull(r.TimeZone), DeadLetterView.Parse(r.ArgumentsJson));

    static string? OrNull(string text) => text.Length > 0 ? text : null;

    static ulong? OrNull(ulong number) => number > 0 ? number : null;
}

sealed record CollectionSummaryView(string Name, string Shape, long Count);

sealed record ReminderDetailsView(
    string Name,
    ulong DueMs,
    string Method,
    uint Attempts,
    ulong? PeriodMs = null,
    string? Cron = null,
    string? TimeZone = null,
    JsonElement? Arguments = null);

[Description("A message that the grain has sent and that the receiving grain has not processed.")]
sealed record PendingSendView(string Kind, string Identity, string Method, uint Attempts, JsonElement? Arguments = null);

sealed record LastExceptionView(ulong AtMs, string Node, string Method, ExceptionView Exception);

sealed record CollectionPageView(
    IReadOnlyList<CollectionItemView> Items,
    [property: Description("Pass it as `after` to read the next page. It is absent on the last page.")] string? Next = null)
{
    public static CollectionPageView Of(CollectionPage page) => new([.. page.Items.Select(ViewOf)], page.Next.Length > 0 ? page.Next : null);

    static CollectionItemView ViewOf(CollectionItem item) => item.IsJson && DeadLetterView.Parse(item.Value.ToStringUtf8()) is { } value
        ? new(item.Key, value)
        : new(item.Key, ValueBase64: item.Value.ToBase64());
}

sealed record CollectionItemView(
    [property: Description("A dictionary's key as text, or the index in a list or a queue.")] string Key,
    JsonElement? Value = null,
    [property: Description("The bytes of a value that is a protobuf message.")] string? ValueBase64 = null);

sealed record RepairResultView(
    [property: Description("The grain's version afterward, or 0 if nothing is stored.")] ulong Version,
    [property: Description("This request ended an activation.")] bool WasActive)
{
    public static RepairResultView Of(RepairResult result) => new(result.Version, result.WasActive);
}

sealed record GrainChangeView([property: Description("The application version, or (repair), (import) or (rewind).")] string By, ulong AtMs);
