using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Web.Workflows;

// The JSON form of an update in the HTTP API and its OpenAPI description. actorctl compiles this file too.

[JsonConverter(typeof(JsonStringEnumConverter<UpdateProgress>))]
enum UpdateProgress
{
    Unknown,
    Pending,
    Running,
    Completed,
    Rejected,
    Failed,
}

sealed record UpdateView(
    string Id,
    [property: Description("The handler of a rejected update has not run. That of a failed one has thrown.")] UpdateProgress Status,
    [property: Description("Whether the instance is paused, so that the update cannot proceed.")] bool IsPaused = false)
{
    const string StatusPrefix = "UPDATE_STATUS_";

    [Description("The result of a completed update."), JsonConverter(typeof(WorkflowView.RawConverter))]
    public string? Result { get; init; }

    [Description("Why the update was rejected or has failed.")]
    public WorkflowErrorView? Error { get; init; }

    [JsonIgnore]
    public bool IsOpen => Status is UpdateProgress.Pending or UpdateProgress.Running;

    /// <summary>Gets why the update has no result and never will, or null.</summary>
    [JsonIgnore]
    public string? Problem => Status switch
    {
        UpdateProgress.Unknown => $"The update '{Id}' was not submitted, or its outcome is no longer kept",
        UpdateProgress.Rejected => $"The update '{Id}' was rejected: {Error?.Message}",
        UpdateProgress.Failed => $"The update '{Id}' has failed: {Error?.Message}",
        _ => null,
    };

    public static string NewId() => Guid.NewGuid().ToString("N");

    /// <summary>Reads the protobuf JSON of an update's state, which must include default values.</summary>
    public static UpdateView Of(string id, string reply)
    {
        var state = JsonSerializer.Deserialize<Reply>(reply, WorkflowView.Json)!;
        var status = Enum.Parse<UpdateProgress>(state.Status[StatusPrefix.Length..], ignoreCase: true);
        return new(id, status, state.IsPaused) { Result = state.Value.Length > 0 ? state.Value : null, Error = state.Error };
    }

    sealed record Reply(string Status, string Value, WorkflowErrorView? Error, bool IsPaused);
}
