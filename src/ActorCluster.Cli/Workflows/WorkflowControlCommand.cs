using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Web.Workflows;
using static System.FormattableString;

namespace ActorCluster.Cli.Workflows;

/// <summary>Cancels, terminates, resumes or retries one instance, or all that match a filter.</summary>
/// <param name="ctl">The tool.</param>
/// <param name="action">The action, which names the command.</param>
/// <param name="done">The sentence that reports a success.</param>
/// <param name="change">Changes an instance. It returns null, or why the change was accepted but did not last.</param>
sealed class WorkflowControlCommand(
    ActorCtl ctl, BatchAction action, string done, Func<WorkflowInstance, ParseResult, CancellationToken, Task<string?>> change)
{
    readonly WorkflowSelection _selection = new(ctl, action);

    public Command Build(string description, params Option[] options) => _selection.Build(description, RunAsync, options);

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        if (parsed.GetValue(_selection.Id) is not { } id) return await ChangeManyAsync(client, parsed, ct);
        var instance = new WorkflowInstance(client.Grains, parsed.GetRequiredValue(_selection.Name), id);
        if (await change(instance, parsed, ct) is not { } problem) return ctl.Say(parsed, done);
        await ctl.Errors.WriteLineAsync(Printable.Of(problem));
        return ActorCtl.Failed;
    }

    /// <summary>Prints each result immediately, so that an interrupted run shows its progress.</summary>
    async Task<int> ChangeManyAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var name = parsed.GetRequiredValue(_selection.Name);
        var selected = await SelectAsync(_selection.QueryOf(client, parsed), ct);
        var ids = selected.Keys;
        if (parsed.GetValue(_selection.DryRun))
        {
            foreach (var id in ids) _selection.Print(parsed, id);
            await ctl.Errors.WriteLineAsync(Invariant($"The command would {action.Name} {ids.Count} instance(s). Nothing was changed."));
            return ActorCtl.Done;
        }

        var isConfirmed = _selection.NeedsConfirmation(parsed);
        if (isConfirmed && !await _selection.ConfirmAsync(ids, ct)) return ActorCtl.Failed;
        var failed = 0;
        var options = new ParallelOptions { MaxDegreeOfParallelism = BatchAction.Concurrency, CancellationToken = ct };
        await Parallel.ForEachAsync(ids, options, async (id, stopping) =>
        {
            var problem = await TryChangeAsync(new(client.Grains, name, id), isConfirmed ? selected[id] : null, parsed, stopping);
            if (problem is not null) Interlocked.Increment(ref failed);
            _selection.Print(parsed, id, problem is null ? done : null, problem);
        });
        await ctl.Errors.WriteLineAsync(Invariant($"Selected {ids.Count} instance(s): {ids.Count - failed} succeeded, and {failed} failed."));
        return failed == 0 ? ActorCtl.Done : ActorCtl.Failed;
    }

    /// <summary>Reads all IDs before any instance changes, because a change moves it within the index.</summary>
    static async Task<SortedDictionary<string, SelectedWorkflowView>> SelectAsync(GrainQuery query, CancellationToken ct)
    {
        var selected = new SortedDictionary<string, SelectedWorkflowView>(StringComparer.Ordinal);
        await foreach (var grain in query.WithCancellation(ct))
        {
            if (WorkflowView.Of(grain) is { Exists: true } instance) selected[instance.Id] = SelectedWorkflowView.Of(instance);
        }

        return selected;
    }

    async Task<string?> TryChangeAsync(WorkflowInstance instance, SelectedWorkflowView? confirmed, ParseResult parsed, CancellationToken ct)
    {
        try
        {
            return confirmed?.DifferenceFrom(await instance.DescribeAsync(ct)) ?? await change(instance, parsed, ct);
        }
        catch (KeyNotFoundException e)
        {
            return e.Message;
        }
        catch (RequestFailedException e)
        {
            return $"{e.Error} ({(e.Outcome == OutcomeKind.Unknown ? "it may have been executed" : "it was not executed")}): {e.Message}";
        }
    }
}
