using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Protocol;
using ActorCluster.Web.Queries;
using Google.Protobuf;

namespace ActorCluster.Web.Workflows;

// Changes many instances: one page of those that match a filter, or those that a dry run has selected.
sealed partial class WorkflowsHandler
{
    static readonly JsonSerializerOptions SelectionJson = new(WorkflowView.Json)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    public ValueTask ChangeManyAsync(WorkflowRequest request) => RespondWithBodyAsync(request, (body, ct) =>
        GrainQueryOperations.RunAsync(admin, request.Http, request.Kind, async all =>
        {
            var action = ActionOf(request);
            if (!body.IsEmpty) return JsonOf(await ChangeEachAsync(request, action, SelectionOf(request, body), isConfirmed: true, ct));
            var page = await request.ReadPageAsync(action.Select(all, BatchFilterOf(request)), ct);
            var selection = page.Instances.Select(SelectedWorkflowView.Of).ToList();
            return JsonOf(request.Flag("dryRun")
                ? new([.. selection.Select(instance => instance.Id)], [], page.Next, selection)
                : await ChangeEachAsync(request, action, selection, isConfirmed: false, ct) with { Next = page.Next });
        }));

    static List<SelectedWorkflowView> SelectionOf(WorkflowRequest request, ByteString body)
    {
        // A filter or a dry run would otherwise be ignored.
        if (request.Http.Request.Query.Keys.FirstOrDefault(name => name is not ("action" or "reason")) is { } unused)
            throw new FormatException($"The request has a body, which selects the instances; omit either it or the query parameter '{unused}'");
        const string expected = "expected an object with only the 'selection' of a dry run";
        try
        {
            var selection = JsonSerializer.Deserialize<WorkflowSelectionView>(body.Span, SelectionJson)?.Selection;
            if (selection is null || selection.Any(instance => instance is null)) throw new FormatException($"The body has a null; {expected}");
            return selection.Count <= GrainQuery.MaxPageSize
                ? [.. selection.DistinctBy(instance => instance.Id, StringComparer.Ordinal)]
                : throw new FormatException($"The selection has {selection.Count} instances; send at most {GrainQuery.MaxPageSize} at a time");
        }
        catch (JsonException e)
        {
            throw new FormatException($"The body is invalid at {Printable.Of(e.Path ?? "$")}; {expected}", e);
        }
    }

    static BatchAction ActionOf(WorkflowRequest request)
    {
        var name = request.Text("action") ?? "";
        var action = BatchAction.Find(name)
            ?? throw new FormatException($"The query parameter 'action' is '{Printable.Of(name)}'; expected cancel, terminate, resume or retry");
        return action == BatchAction.Terminate || request.Text("reason") is null
            ? action
            : throw new FormatException("The query parameter 'reason' applies only to the action terminate");
    }

    WorkflowFilter BatchFilterOf(WorkflowRequest request)
    {
        // A list ignores these if they are empty, which here would change more instances than the caller meant.
        request.NonEmpty("status");
        request.NonEmpty("version");
        var filter = request.Filter(time.GetUtcNow());
        var selectsAll = request.NonEmpty("all") is not null && request.Flag("all");
        return filter.IsEmpty == selectsAll
            ? filter
            : throw new FormatException("Specify either a filter (status, version, businessKey, startedSince or startedBefore) or all=true");
    }

    async Task<WorkflowBatchView> ChangeEachAsync(
        WorkflowRequest request, BatchAction action, List<SelectedWorkflowView> selection, bool isConfirmed, CancellationToken ct)
    {
        var message = new { reason = request.Text("reason") };
        var failures = new WorkflowFailureView?[selection.Count];
        await Parallel.ForAsync(0, selection.Count, new ParallelOptions { MaxDegreeOfParallelism = BatchAction.Concurrency }, async (i, _) =>
        {
            var instance = request.For(selection[i].Id);
            var failure = ct.IsCancellationRequested
                ? Failures.NotExecuted(ErrorCode.DeadlineExceeded, "the deadline passed before this instance was reached; use a smaller limit")
                : (isConfirmed ? await CheckUnchangedAsync(instance, selection[i], ct) : null)
                    ?? (await SendAsync(instance, action.Method, message, ct)).Failure;
            if (failure is not null) failures[i] = new(instance.Id, failure.Code.ToString(), failure.Message, failure.Outcome.ToString());
        });
        return new([.. selection.Where((_, i) => failures[i] is null).Select(instance => instance.Id)], [.. failures.OfType<WorkflowFailureView>()]);
    }

    async Task<Failure?> CheckUnchangedAsync(WorkflowRequest instance, SelectedWorkflowView selected, CancellationToken ct)
    {
        var (json, failure) = await CallAsync(instance, "DescribeWorkflow", JsonOf(new { }), isRead: true, ct);
        if (failure is not null) return Failures.NotExecuted(failure.Code, failure.Message);
        var difference = selected.DifferenceFrom(WorkflowView.Of(selected.Id, json!.ToStringUtf8()));
        return difference is null ? null : Failures.NotExecuted(ErrorCode.Conflict, difference);
    }
}
