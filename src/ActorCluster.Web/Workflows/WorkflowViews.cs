using System.ComponentModel;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Web.Workflows;

// The JSON form of workflows in the HTTP API and its OpenAPI description. actorctl compiles this file too.

enum InstanceStatus
{
    NotStarted,
    Running,
    Paused,
    Completed,
    Failed,
    Canceled,
    Terminated,
}

sealed record WorkflowNamesView(
    IReadOnlyList<string> Workflows,
    [property: Description("One element for each workflow, if `counts` was requested.")] IReadOnlyList<WorkflowCountsView>? Counts = null);

sealed record WorkflowCountsView(
    string Workflow,
    [property: Description("The number of instances by status.")] IReadOnlyDictionary<string, long> Counts,
    [property: Description("The statuses that have more instances than could be counted in time.")] IReadOnlyList<string> Incomplete,
    [property: Description("Why some or all statuses are missing.")] string? Error = null);

sealed record WorkflowBatchView(
    [property: Description("The IDs that were changed, or that a dry run would change.")] IReadOnlyList<string> Instances,
    IReadOnlyList<WorkflowFailureView> Failures,
    [property: Description("Pass it as `after` to continue, even if this page is empty. The last page has none.")] string? Next = null,
    [property: Description("After a dry run: the instances as it found them.")] IReadOnlyList<SelectedWorkflowView>? Selection = null);

sealed record WorkflowSelectionView(
    [property: Description("At most 1000 elements from the `selection` of dry runs.")] IReadOnlyList<SelectedWorkflowView> Selection);

/// <summary>An instance as an operator has confirmed it. The time of the start distinguishes it from a later instance with the same ID.</summary>
sealed record SelectedWorkflowView(string Id, InstanceStatus Status, long StartedMs)
{
    public static SelectedWorkflowView Of(WorkflowView instance) => new(instance.Id, instance.Status, instance.StartedMs);

    /// <summary>Returns why the confirmation no longer covers the instance, or null if it does.</summary>
    public string? DifferenceFrom(WorkflowView current) =>
        current.Status != Status ? $"It was skipped, because its status has changed from {Status} to {current.Status} since it was selected."
        : current.StartedMs != StartedMs ? "It was skipped, because its ID has started again since it was selected."
        : null;
}

sealed record WorkflowFailureView(
    string Id, string Code, string Message, [property: Description("NotExecuted, or Unknown if it may have been changed.")] string Outcome);

sealed record WorkflowPageView(
    IReadOnlyList<WorkflowView> Instances,
    [property: Description("Pass it as `after` to read the next page, even if this page is empty. The last page has none.")] string? Next = null)
{
    const int MaxReads = 10;

    /// <summary>Reads a page. It omits the IDs that are only remembered after their retention, and reads further to replace them.</summary>
    public static async Task<WorkflowPageView> ReadAsync(GrainQuery query, int limit, string? after, CancellationToken ct)
    {
        var instances = new List<WorkflowView>();
        for (var read = 0; read < MaxReads; read++)
        {
            var page = await query.WithState().ToPageAsync(limit - instances.Count, after, ct);
            var existing = page.Items.Select(WorkflowView.Of).Where(instance => instance.Exists).ToList();
            instances.AddRange(existing);
            after = page.Next;
            if (after is null || existing.Count == page.Items.Count) break;
        }

        return new(instances, after);
    }
}

sealed record WorkflowParentView(string Workflow, string Id);

sealed record WorkflowErrorView(
    [property: Description("The exception's class, and then its base classes.")] IReadOnlyList<string> Types,
    string Message,
    [property: Description("The stack traces and inner exceptions.")] string Detail,
    [property: Description("The inner exceptions at all depths.")] IReadOnlyList<WorkflowInnerErrorView>? Inner = null);

sealed record WorkflowInnerErrorView(IReadOnlyList<string> Types, string Message);

sealed record WorkflowView(
    string Id,
    InstanceStatus Status,
    int Version,
    [property: Description("The time of the start, in milliseconds since 1970.")] long StartedMs,
    [property: Description("When the status last changed.")] long StatusMs,
    [property: Description("Why it is paused, has failed or was terminated.")] string Reason,
    [property: Description("The length of the history.")] int Entries,
    [property: Description("The number of buffered signals.")] int Signals,
    bool IsCancelRequested,
    WorkflowParentView? Parent = null)
{
    public static JsonSerializerOptions Json { get; } = new(JsonSerializerDefaults.Web)
    {
        Converters = { new StatusConverter() },
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    [Description("The result of a completed instance. Lists omit it."), JsonConverter(typeof(RawConverter))]
    public string? Result { get; init; }

    [Description("The error that ended the instance. Lists omit it.")]
    public WorkflowErrorView? Error { get; init; }

    [Description("The key by which lists can find the instance.")]
    public string? BusinessKey { get; init; }

    [Description("The value that the workflow's code has published as its status."), JsonConverter(typeof(RawConverter))]
    public string? CustomStatus { get; init; }

    [Description("The number of signals that the instance had not consumed when it ended. Lists omit it.")]
    public int? UnconsumedSignals { get; init; }

    /// <summary>Gets whether the ID has an instance or early signals. An ID that is only remembered after its retention has neither.</summary>
    [JsonIgnore]
    public bool Exists => Status != InstanceStatus.NotStarted || Signals > 0;

    /// <exception cref="FormatException">The state cannot be read.</exception>
    public static WorkflowView Of(GrainEntry grain) => grain.StateJson is { } state
        ? Of(grain.Identity, JsonSerializer.Deserialize<State>(state, Json)!)
        : throw new FormatException($"The instance '{grain.Identity}' cannot be read: {grain.StateError}");

    /// <summary>Reads the protobuf JSON of a description, an inspection or a page of the history, which must include default values.</summary>
    public static WorkflowView Of(string id, string reply)
    {
        var (state, end) = JsonSerializer.Deserialize<Reply>(reply, Json)!;
        return Of(id, state) with
        {
            Result = NullIfEmpty(end?.Value),
            Error = end?.Error,
            UnconsumedSignals = end is { UnconsumedSignals: > 0 } ? end.UnconsumedSignals : null,
        };
    }

    static WorkflowView Of(string id, State state) => new(
        id, state.Status, state.Version, state.StartedMs, state.StatusMs, state.Reason, state.Entries, state.Signals, state.IsCancelRequested,
        state.Parent)
    {
        BusinessKey = NullIfEmpty(state.BusinessKey),
        CustomStatus = NullIfEmpty(state.CustomStatus),
    };

    static string? NullIfEmpty(string? text) => text is "" ? null : text;

    sealed record Reply(State State, LastEntry? End);

    sealed record State(
        InstanceStatus Status, int Version, long StartedMs, long StatusMs, string Reason, int Entries, int Signals, bool IsCancelRequested,
        WorkflowParentView? Parent, string? BusinessKey, string? CustomStatus);

    sealed record LastEntry(string Value, WorkflowErrorView? Error, int UnconsumedSignals);

    sealed class StatusConverter : JsonConverter<InstanceStatus>
    {
        public override InstanceStatus Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            WorkflowKinds.ParseStatus(reader.GetString() ?? "null");

        public override void Write(Utf8JsonWriter writer, InstanceStatus value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }

    /// <summary>Writes a JSON text unchanged, however deeply it is nested.</summary>
    public sealed class RawConverter : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonElement.ParseValue(ref reader).GetRawText();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value, skipInputValidation: true);
    }
}
