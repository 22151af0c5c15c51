using ActorCluster.Web.Queries;

namespace ActorCluster.Web.Workflows;

// Counts the instances of all workflows by status, in one request.
sealed partial class WorkflowsHandler
{
    /// <summary>The number of workflows that are counted at a time. Each has one query in flight for every status.</summary>
    const int CountedAtOnce = 4;

    async Task<WorkflowCountsView[]> CountAsync(HttpContext http, List<string> names, CancellationToken ct)
    {
        // Large counts stop halfway to the deadline, which leaves time for the first part of all others.
        deadlines.TryRead(http, out var timeout);
        var enough = deadlines.After(timeout / 2);
        var counts = new WorkflowCountsView[names.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = CountedAtOnce, CancellationToken = http.RequestAborted };
        await Parallel.ForAsync(0, names.Count, options, async (i, _) => counts[i] = await CountByStatusAsync(http, names[i], enough, ct));
        return counts;
    }

    /// <summary>A workflow that cannot be counted reports its error, and does not hide the others.</summary>
    async Task<WorkflowCountsView> CountByStatusAsync(HttpContext http, string name, CancellationToken enough, CancellationToken ct)
    {
        var statuses = Enum.GetValues<InstanceStatus>();
        var replies = await Task.WhenAll(statuses.Select(status =>
            GrainQueryOperations.RunAsync(admin, http, WorkflowKinds.KindOf(name), all => CountStatusAsync(all, status, enough, ct))));
        var counted = replies.Select(reply => reply.Result).OfType<StatusCount>().ToList();
        return new(
            name,
            counted.ToDictionary(count => count.Status, count => count.Total, StringComparer.Ordinal),
            [.. counted.Where(count => !count.IsComplete).Select(count => count.Status)],
            replies.Select(reply => reply.Failure?.Message).FirstOrDefault(message => message is not null));
    }

    static async Task<StatusCount> CountStatusAsync(GrainQuery all, InstanceStatus status, CancellationToken enough, CancellationToken ct)
    {
        var query = new WorkflowFilter(status, null, null, null, null).Select(all);
        var (total, after) = (0L, (string?)null);
        do
        {
            var part = await query.CountPageAsync(after, ct);
            (total, after) = (total + part.Count, part.Next);
        }
        while (after is not null && !enough.IsCancellationRequested);
        return new(status.ToString(), total, IsComplete: after is null);
    }

    sealed record StatusCount(string Status, long Total, bool IsComplete);
}
