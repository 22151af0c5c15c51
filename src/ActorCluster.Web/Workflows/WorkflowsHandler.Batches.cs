using ActorCluster.Protocol;
using ActorCluster.Web.Queries;

namespace ActorCluster.Web.Workflows;

// Changes a filtered set of instances, one page in each request.
sealed partial class WorkflowsHandler
{
    public ValueTask ChangeManyAsync(WorkflowRequest request) => RespondWithBodyAsync(request, (body, ct) =>
        GrainQueryOperations.RunAsync(admin, request.Http, request.Kind, async all =>
        {
            // A filter or a dry run in the body would otherwise be ignored.
            if (!body.IsEmpty) throw new FormatException("The request has a body; pass the action and the filter as query parameters");
            var action = ActionOf(request);
            var page = await request.ReadPageAsync(action.Select(all, BatchFilterOf(request)), ct);
            var ids = page.Instances.Select(instance => instance.Id).ToList();
            var failures = request.Flag("dryRun") ? [] : await ChangeEachAsync(request, action, ids, ct);
            var changed = ids.Except(failures.Select(failure => failure.Id), StringComparer.Ordinal);
            return JsonOf(new WorkflowBatchView([.. changed], failures, page.Next));
        }));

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

    async Task<List<WorkflowFailureView>> ChangeEachAsync(WorkflowRequest request, BatchAction action, List<string> ids, CancellationToken ct)
    {
        var message = new { reason = request.Text("reason") };
        var failures = new WorkflowFailureView?[ids.Count];
        await Parallel.ForAsync(0, ids.Count, new ParallelOptions { MaxDegreeOfParallelism = BatchAction.Concurrency }, async (i, _) =>
        {
            var failure = ct.IsCancellationRequested
                ? Failures.NotExecuted(ErrorCode.DeadlineExceeded, "the deadline passed before this instance was reached; use a smaller limit")
                : (await SendAsync(request.For(ids[i]), action.Method, message, ct)).Failure;
            if (failure is not null) failures[i] = new(ids[i], failure.Code.ToString(), failure.Message, failure.Outcome.ToString());
        });
        return [.. failures.OfType<WorkflowFailureView>()];
    }
}
