using System.CommandLine;
using System.CommandLine.Parsing;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Web.Workflows;
using static System.FormattableString;

namespace ActorCluster.Cli.Workflows;

/// <summary>The arguments with which a command selects one instance or many to change, and the line that it prints for each.</summary>
sealed class WorkflowSelection(ActorCtl ctl, BatchAction action)
{
    const int MaxListed = 20;

    readonly WorkflowFilterOptions _filter = new();
    readonly Option<bool> _all = new("--all") { Description = $"all instances that are {string.Join(" or ", action.Statuses)}" };
    readonly Option<bool> _yes = new("--yes") { Description = "change the selected instances without confirmation" };
    readonly Lock _printing = new();

    public Argument<string> Name { get; } = new("name") { Description = "name of the workflow" };

    public Argument<string?> Id { get; } =
        new("id") { Description = "ID of the instance; omit it to use a filter", Arity = ArgumentArity.ZeroOrOne };

    public Option<bool> DryRun { get; } = new("--dry-run") { Description = "only list the instances that the filter or --all selects" };

    public Command Build(string description, Func<ActorClusterClient, ParseResult, CancellationToken, Task<int>> run, params Option[] options)
    {
        var command = ctl.Command(action.Name, description, run, [Name, Id, .. options, .. _filter.All, _all, DryRun, _yes]);
        command.Validators.Add(Validate);
        return command;
    }

    /// <summary>Returns the query for the instances that the filter or <c>--all</c> selects, with their states.</summary>
    public GrainQuery QueryOf(ActorClusterClient client, ParseResult parsed) =>
        action.Select(client.ListGrains(WorkflowKinds.KindOf(parsed.GetRequiredValue(Name))), _filter.Read(parsed)).WithState();

    /// <summary>Returns whether the user confirms a selection. A script is not prompted.</summary>
    public bool NeedsConfirmation(ParseResult parsed) => ctl.CanPrompt && !parsed.GetValue(_yes);

    /// <summary>Lists the selected instances, and returns whether the user has confirmed them.</summary>
    public async Task<bool> ConfirmAsync(IReadOnlyCollection<string> ids, CancellationToken ct)
    {
        if (ids.Count == 0) return true;
        foreach (var id in ids.Take(MaxListed)) await ctl.Errors.WriteLineAsync($"  {Printable.Of(id)}");
        if (ids.Count > MaxListed) await ctl.Errors.WriteLineAsync(Invariant($"  and {ids.Count - MaxListed} more, which --dry-run lists"));
        await ctl.Errors.WriteAsync(Invariant($"Type 'yes' to {action.Name} these {ids.Count} instance(s): "));

        // A read from the console blocks and ignores cancellation.
        var reply = await Task.Run(ctl.Input!.ReadLine, ct).WaitAsync(ct);
        if (string.Equals(reply?.Trim(), "yes", StringComparison.OrdinalIgnoreCase)) return true;
        await ctl.Errors.WriteLineAsync("Nothing was changed.");
        return false;
    }

    /// <summary>Prints an ID, with its result or its error if it has one. Any thread may call it.</summary>
    public void Print(ParseResult parsed, string id, string? result = null, string? error = null)
    {
        var isJson = ctl.IsJson(parsed);
        var writer = isJson || error is null ? ctl.Output : ctl.Errors;
        var text = (error ?? result) is { } outcome ? $"{id}: {outcome}" : id;
        lock (_printing) writer.WriteLine(Printable.Of(isJson ? JsonText.Of(new Report(id, result, error), indented: false) : text));
    }

    void Validate(CommandResult result)
    {
        var hasId = result.GetResult(Id) is { Tokens.Count: > 0 };
        var conditions = _filter.All.Select(result.GetResult).OfType<OptionResult>().ToList();
        bool[] selections = [hasId, conditions.Count > 0, result.GetValue(_all)];
        if (selections.Count(isGiven => isGiven) != 1) result.AddError("Specify either an ID, a filter such as --status, or --all.");
        else if (hasId && result.GetValue(DryRun)) result.AddError("--dry-run needs a filter or --all instead of an ID.");
        else if (conditions.Find(condition => condition.Tokens is [{ Value: "" }]) is { } empty)
            result.AddError($"{empty.Option.Name} is empty. Give it a value, or omit it.");
    }

    sealed record Report(string Id, string? Result, string? Error);
}
