using System.Text.Json;
using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Web.Workflows;

// Queries and updates, which are the requests that a workflow's own code replies to.
sealed partial class WorkflowsHandler
{
    const string NoArguments = "{}";

    public ValueTask QueryAsync(WorkflowRequest request) => RespondWithValueAsync(request, NoArguments, async (value, ct) =>
    {
        var message = JsonOf(new { query = new { name = request.Member("query"), value } });
        var (json, failure) = await CallAsync(request, "QueryWorkflow", message, isRead: true, ct);
        return failure is null ? (ByteString.CopyFromUtf8(JsonElement.Parse(json!.Span).GetProperty("value").GetString()), null) : (null, failure);
    });

    public ValueTask UpdateAsync(WorkflowRequest request) => RespondWithValueAsync(request, NoArguments, async (value, ct) =>
    {
        var id = request.NonEmpty("updateId") ?? (IdempotencyKey.TextOf(request.Http) is { Length: > 0 } key ? key : UpdateView.NewId());
        var (_, failure) = await SendAsync(request, "UpdateWorkflow", new { id, update = new { name = request.Member("update"), value } }, ct);
        if (failure is not { Outcome: OutcomeKind.NotExecuted }) request.Http.Response.Headers.Location = $"../updates/{Uri.EscapeDataString(id)}";
        if (failure is not null) return (null, failure);

        var update = await AwaitOutcomeAsync(request, new UpdateView(id, UpdateProgress.Pending), ct);
        if (update.IsOpen) request.Http.Response.StatusCode = StatusCodes.Status202Accepted;
        return update.Status switch
        {
            UpdateProgress.Unknown => (null, Failures.Unknown(ErrorCode.NotFound, update.Problem!)),
            UpdateProgress.Rejected => Rejection(ErrorCode.Conflict, update.Problem!),
            UpdateProgress.Failed => (null, new Failure { Outcome = OutcomeKind.Result, Code = ErrorCode.GrainFailed, Message = update.Problem }),
            _ => (JsonOf(update), null),
        };
    });

    public ValueTask ReadUpdateAsync(WorkflowRequest request) => RespondAsync(request.Http, async ct =>
    {
        var waits = request.Flag("wait");
        var (update, failure) = await PollAsync(request, request.Member("update ID"), wait: false, ct);
        if (update is null) return (null, failure);
        if (waits) update = await AwaitOutcomeAsync(request, update, ct);
        return update.Status == UpdateProgress.Unknown ? Rejection(ErrorCode.NotFound, update.Problem!) : (JsonOf(update), null);
    });

    /// <summary>
    /// Returns the last known state of an update. A read that fails, as at the deadline, only ends the wait: its error would claim that the update
    /// was not executed.
    /// </summary>
    async Task<UpdateView> AwaitOutcomeAsync(WorkflowRequest request, UpdateView update, CancellationToken ct)
    {
        while (update is { IsOpen: true, IsPaused: false } && !ct.IsCancellationRequested && !request.Http.RequestAborted.IsCancellationRequested)
        {
            if (await PollAsync(request, update.Id, wait: true, ct) is not { Update: { } newer }) break;
            update = newer;
        }

        return update;
    }

    async Task<(UpdateView? Update, Failure? Failure)> PollAsync(WorkflowRequest request, string id, bool wait, CancellationToken ct)
    {
        var (json, failure) = await CallAsync(request, "ReadUpdate", JsonOf(new { id, wait }), isRead: true, ct);
        return (failure is null ? UpdateView.Of(id, json!.ToStringUtf8()) : null, failure);
    }
}
