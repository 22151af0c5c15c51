using ActorCluster.Client;
using ActorCluster.Protocol.Grains;
using ActorCluster.Workflows.Wire;

namespace ActorCluster.Cli.Rewinds;

/// <summary>Finds the instances whose rewind would leave a workflow waiting for a signal or a child's result that is not sent again.</summary>
sealed class WorkflowWaits(GrainClient grains, RewindRequest request, CancellationToken ct)
{
    /// <summary>Turns a planned write into a conflict if it would cause such a wait, unless the operator has allowed that.</summary>
    public async Task<RewindOutcome> CheckAsync(RewindOutcome planned, GrainState? earlier)
    {
        if (!request.IsWorkflow || !planned.Writes || await FindAsync(planned.Identity, earlier) is not { } wait) return planned;
        return request.AllowsWaiting
            ? planned with { Reason = planned.Reason.Length == 0 ? wait : $"{planned.Reason}; {wait}" }
            : planned with { Status = RewindStatus.Conflict, Reason = $"{wait}, and add --allow-waiting" };
    }

    static bool HasEnded(InstanceState state) => state.Status is not (Status.NotStarted or Status.Running or Status.Paused);

    async Task<string?> FindAsync(string identity, GrainState? earlier)
    {
        var then = earlier is null ? new InstanceState() : InstanceState.Parser.ParseFrom(earlier.State);
        if (HasEnded(then)) return null;
        var page = await ReadAsync(identity, then.Entries);
        var now = page.State;
        if (then.Status == Status.NotStarted)
            return now.Parent is { } parent && !HasEnded(now) ? $"its parent {parent.Workflow}/{parent.Id} awaits it; rewind that too" : null;
        if (now.LastSignal > then.LastSignal) return $"it would lose the {now.LastSignal - then.LastSignal} signal(s) since then; send them again";
        if (now.RunId != then.RunId || now.Entries < then.Entries)
            return "its history since then is gone, and may have had signals or children; send or rewind those too";
        for (; page.Entries.Count > 0; page = await ReadAsync(identity, page.Entries[^1].Position))
        {
            if (page.Entries.FirstOrDefault(entry => entry.Kind == OperationKind.Child) is { } child)
                return $"its child {child.Name} has started or ended since then, and reports its result only once; rewind that afterward";
        }

        return null;
    }

    Task<History> ReadAsync(string identity, int after) => grains.CallAsync<History>(request.Kind, identity, new ReadHistory { After = after }, ct);
}
