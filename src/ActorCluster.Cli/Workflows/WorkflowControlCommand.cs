using System.CommandLine;
using System.CommandLine.Parsing;
using ActorCluster.Cli.Rendering;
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
    readonly Argument<string> _name = new("name") { Description = "name of the workflow" };
    readonly Argument<string?> _id = new("id") { Description = "ID of the instance; omit it to use a filter", Arity = ArgumentArity.ZeroOrOne };
    readonly WorkflowFilterOptions _filter = new();
    readonly Option<bool> _all = new("--all") { Description = $"all instances that are {string.Join(" or ", action.Statuses)}" };
    readonly Option<bool> _dryRun = new("--dry-run") { Description = "only list the instances that the filter or --all selects" };
    readonly Lock _printing = new();

    public Command Build(string description, params Option[] options)
    {
        var command = ctl.Command(action.Name, description, RunAsync, [_name, _id, .. options, .. _filter.All, _all, _dryRun]);
        command.Validators.Add(Validate);
        return command;
    }

    void Validate(CommandResult result)
    {
        var hasId = result.GetResult(_id) is { Tokens.Count: > 0 };
        var conditions = _filter.All.Select(result.GetResult).OfType<OptionResult>().ToList();
        bool[] selections = [hasId, conditions.Count > 0, result.GetValue(_all)];
        if (selections.Count(isGiven => isGiven) != 1) result.AddError("Specify either an ID, a filter such as --status, or --all.");
        else if (hasId && result.GetValue(_dryRun)) result.AddError("--dry-run needs a filter or --all instead of an ID.");
        else if (conditions.Find(condition => condition.Tokens is [{ Value: "" }]) is { } empty)
            result.AddError($"{empty.Option.Name} is empty. Give it a value, or omit it.");
    }

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        if (parsed.GetValue(_id) is not { } id) return await ChangeManyAsync(client, parsed, ct);
        if (await change(new(client.Grains, parsed.GetRequiredValue(_name), id), parsed, ct) is not { } problem) return ctl.Say(parsed, done);
        await ctl.Errors.WriteLineAsync(Printable.Of(problem));
        return ActorCtl.Failed;
    }

    /// <summary>Prints each result immediately, so that an interrupted run shows its progress.</summary>
    async Task<int> ChangeManyAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var name = parsed.GetRequiredValue(_name);
        var ids = await SelectAsync(action.Select(client.ListGrains(WorkflowKinds.KindOf(name)), _filter.Read(parsed)), ct);
        if (parsed.GetValue(_dryRun))
        {
            foreach (var id in ids) Print(parsed, new(id), id);
            await ctl.Errors.WriteLineAsync(Invariant($"The command would {action.Name} {ids.Count} instance(s). Nothing was changed."));
            return ActorCtl.Done;
        }

        var failed = 0;
        var options = new ParallelOptions { MaxDegreeOfParallelism = BatchAction.Concurrency, CancellationToken = ct };
        await Parallel.ForEachAsync(ids, options, async (id, stopping) =>
        {
            var problem = await TryChangeAsync(new(client.Grains, name, id), parsed, stopping);
            if (problem is not null) Interlocked.Increment(ref failed);
            Print(parsed, problem is null ? new(id, Result: done) : new(id, Error: problem), $"{id}: {problem ?? done}");
        });
        await ctl.Errors.WriteLineAsync(Invariant($"Selected {ids.Count} instance(s): {ids.Count - failed} succeeded, and {failed} failed."));
        return failed == 0 ? ActorCtl.Done : ActorCtl.Failed;
    }

    /// <summary>Reads all IDs before any instance changes, because a change moves it within the index.</summary>
    static async Task<SortedSet<string>> SelectAsync(GrainQuery query, CancellationToken ct)
    {
        var ids = new SortedSet<string>(StringComparer.Ordinal);
        await foreach (var grain in query.WithState().WithCancellation(ct))
        {
            if (WorkflowView.Of(grain).Exists) ids.Add(grain.Identity);
        }

        return ids;
    }

    async Task<string?> TryChangeAsync(WorkflowInstance instance, ParseResult parsed, CancellationToken ct)
    {
        try
        {
            return await change(instance, parsed, ct);
        }
        catch (RequestFailedException e)
        {
            return $"{e.Error} ({(e.Outcome == OutcomeKind.Unknown ? "it may have been executed" : "it was not executed")}): {e.Message}";
        }
    }

    void Print(ParseResult parsed, Report report, string text)
    {
        var isJson = ctl.IsJson(parsed);
        var writer = isJson || report.Error is null ? ctl.Output : ctl.Errors;
        lock (_printing) writer.WriteLine(Printable.Of(isJson ? JsonText.Of(report, indented: false) : text));
    }

    sealed record Report(string Id, string? Result = null, string? Error = null);
}
