namespace ActorCluster.Workflows;

/// <summary>Deletes instances of a workflow before their retention expires.</summary>
public static class WorkflowPurge
{
    const int Concurrency = 32;

    /// <summary>
    /// Permanently deletes the instances that have ended and match a filter, with their histories and results. <b>Their IDs can then start again</b>,
    /// so a duplicate start runs the workflow a second time. An instance that is started, retried or restarted meanwhile is kept.
    /// </summary>
    /// <param name="grains">The grain caller.</param>
    /// <param name="name">The name of the workflow.</param>
    /// <param name="filter">The conditions. An empty filter selects all instances that have ended.</param>
    /// <param name="dryRun">Whether to only count the instances.</param>
    /// <param name="ct">Stops the purge. The instances that it has deleted stay deleted.</param>
    /// <returns>The number of instances that were deleted, or that a dry run has selected.</returns>
    /// <exception cref="ArgumentException">The name is invalid, or the filter has the status of an instance that has not ended.</exception>
    /// <exception cref="Protocol.RequestFailedException">A call has failed. Call the method again to delete the remaining instances.</exception>
    public static async Task<long> PurgeWorkflowsAsync(
        this IGrainCaller grains, string name, WorkflowFilter filter, bool dryRun = false, CancellationToken ct = default)
    {
        if (filter.Status < WorkflowStatus.Completed)
        {
            throw new ArgumentException(
                $"Cannot purge instances with the status {filter.Status}; expected Completed, Failed, Canceled or Terminated.", nameof(filter));
        }

        var ended = filter.QueryOf(grains, name);
        if (filter.Status is null) ended = ended.Where(state => state.Status >= Status.Completed);
        if (filter is { Status: null, Version: { } version }) ended = ended.Where(state => state.Version == version);
        if (dryRun) return await ended.CountAsync(ct);

        // A purged instance leaves the query's range, so it is safe to read one page at a time.
        var purged = 0L;
        await foreach (var batch in ended.Chunk(Concurrency).WithCancellation(ct))
            purged += (await Task.WhenAll(batch.Select(PurgeAsync))).Count(result => result.IsPurged);
        return purged;

        Task<PurgeResult> PurgeAsync(GrainEntry<InstanceState> found)
        {
            var request = new PurgeWorkflow { RunId = found.State.RunId, EndPosition = found.State.EndPosition };
            return grains.CallAsync(WorkflowMethods.Of<PurgeWorkflow, PurgeResult>(), WorkflowType.KindOf(name), found.Identity, request, ct);
        }
    }
}
