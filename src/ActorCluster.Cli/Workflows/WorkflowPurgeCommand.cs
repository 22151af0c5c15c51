using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Web.Workflows;
using ActorCluster.Workflows.Wire;
using static System.FormattableString;

namespace ActorCluster.Cli.Workflows;

/// <summary><c>actorctl workflow purge</c> deletes instances that have ended, before their retention expires.</summary>
sealed class WorkflowPurgeCommand
{
    const string Warning = "Warning: A purged ID can start again, so a duplicate start runs its workflow a second time.";
    const string Purged = "Purged the instance.";
    const string Kept = "Kept the instance, because it has changed meanwhile or is still stopping its children.";

    static readonly BatchAction Purge = new(
        "purge", nameof(PurgeWorkflow), InstanceStatus.Completed, InstanceStatus.Failed, InstanceStatus.Canceled, InstanceStatus.Terminated);

    readonly ActorCtl _ctl;
    readonly WorkflowSelection _selection;

    public WorkflowPurgeCommand(ActorCtl ctl)
    {
        _ctl = ctl;
        _selection = new WorkflowSelection(ctl, Purge);
        Root = _selection.Build("permanently deletes instances that have ended; their IDs can then start again", RunAsync);
    }

    public Command Root { get; }

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        await _ctl.Errors.WriteLineAsync(Warning);
        var name = parsed.GetRequiredValue(_selection.Name);
        if (parsed.GetValue(_selection.Id) is { } id) return await PurgeOneAsync(new(client.Grains, name, id), parsed, ct);
        var query = _selection.QueryOf(client, parsed);
        if (parsed.GetValue(_selection.DryRun))
        {
            await ListAsync(query, parsed, ct);
            return ActorCtl.Done;
        }

        var ended = query.Select(grain => (grain.Identity, End: EndOf(grain)));
        if (_selection.NeedsConfirmation(parsed))
        {
            var selected = await ended.ToListAsync(ct);
            if (!await _selection.ConfirmAsync(selected.ConvertAll(instance => instance.Identity), ct)) return ActorCtl.Failed;
            ended = selected.ToAsyncEnumerable();
        }

        await PurgeManyAsync(ended, found => new(client.Grains, name, found), parsed, ct);
        return ActorCtl.Done;
    }

    async Task<int> PurgeOneAsync(WorkflowInstance instance, ParseResult parsed, CancellationToken ct)
    {
        var state = await instance.ExistingStateAsync(ct);
        var hasEnded = state.Status >= Status.Completed;
        if (hasEnded && await instance.PurgeAsync(state.RunId, state.EndPosition, ct)) return _ctl.Say(parsed, Purged);
        await _ctl.Errors.WriteLineAsync(hasEnded ? Kept : $"The instance has the status {state.Status}; terminate it before you purge it.");
        return ActorCtl.Failed;
    }

    async Task ListAsync(GrainQuery query, ParseResult parsed, CancellationToken ct)
    {
        var count = 0L;
        await foreach (var grain in query.WithState(false).WithCancellation(ct))
        {
            _selection.Print(parsed, grain.Identity);
            count++;
        }

        await _ctl.Errors.WriteLineAsync(Invariant($"The command would purge {count} instance(s). Nothing was changed."));
    }

    /// <summary>
    /// The instances can arrive one page at a time, because a purged one leaves the query's range. The first failure ends the command, because a
    /// missing right would fail each of millions of calls.
    /// </summary>
    async Task PurgeManyAsync(
        IAsyncEnumerable<(string Identity, End End)> ended, Func<string, WorkflowInstance> instanceOf, ParseResult parsed, CancellationToken ct)
    {
        var (purged, kept) = (0L, 0L);
        var options = new ParallelOptions { MaxDegreeOfParallelism = BatchAction.Concurrency, CancellationToken = ct };
        try
        {
            await Parallel.ForEachAsync(ended, options, async (grain, _) =>
            {
                // Another call's failure does not cancel this one, so that the output names every deleted instance.
                var isPurged = await instanceOf(grain.Identity).PurgeAsync(grain.End.RunId, grain.End.EndPosition, ct);
                Interlocked.Increment(ref isPurged ? ref purged : ref kept);
                _selection.Print(parsed, grain.Identity, isPurged ? Purged : Kept);
            });
        }
        finally
        {
            await _ctl.Errors.WriteLineAsync(Invariant($"Purged {purged} instance(s), and kept {kept}."));
        }
    }

    static End EndOf(GrainEntry grain) => grain.StateJson is { } state
        ? JsonSerializer.Deserialize<End>(state, WorkflowView.Json)!
        : throw new FormatException($"The instance '{grain.Identity}' cannot be read: {grain.StateError}");

    sealed record End(int EndPosition, string RunId = "");
}
