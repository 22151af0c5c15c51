using System.CommandLine;
using System.Text.Json;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Web.Workflows;
using static System.FormattableString;

namespace ActorCluster.Cli.Workflows;

/// <summary><c>actorctl workflow list</c> counts or lists instances without activating them.</summary>
sealed class WorkflowListCommand
{
    readonly ActorCtl _ctl;
    readonly Argument<string?> _name = new("name") { Description = "name of the workflow", Arity = ArgumentArity.ZeroOrOne };
    readonly WorkflowFilterOptions _filter = new();
    readonly Option<int?> _limit = new("--limit") { Description = "maximum number of instances; 100 unless --all is specified", HelpName = "COUNT" };
    readonly Option<bool> _all = new("--all") { Description = "continue to the end" };
    readonly Option<string?> _after = new("--after") { Description = "continue an earlier list", HelpName = "TOKEN" };

    public WorkflowListCommand(ActorCtl ctl)
    {
        _ctl = ctl;
        Root = ctl.Command(
            "list", "lists a workflow's instances, or counts those of all workflows by status", RunAsync,
            [_name, .. _filter.All, _limit, _all, _after]);
        Root.Validators.Add(result =>
        {
            if (result.GetResult(_limit)?.Tokens is [{ Value: ['-', ..] or "0" }]) result.AddError("--limit must be at least 1");
            if (result.GetResult(_name) is not { Tokens.Count: > 0 } && (result.GetResult(_limit) ?? result.GetResult(_after)) is not null)
                result.AddError("--limit and --after need the name of a workflow");
        });
    }

    public Command Root { get; }

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var filter = _filter.Read(parsed);
        if (parsed.GetValue(_name) is { } name) await ListAsync(filter.Select(client.ListGrains(WorkflowKinds.KindOf(name))), parsed, ct);
        else await CountAsync(client, filter, parsed, ct);
        return ActorCtl.Done;
    }

    async Task ListAsync(GrainQuery query, ParseResult parsed, CancellationToken ct)
    {
        var limit = parsed.GetValue(_limit) ?? (parsed.GetValue(_all) ? long.MaxValue : GrainQuery.DefaultPageSize);
        var after = parsed.GetValue(_after);
        var listed = 0L;
        do
        {
            var page = await WorkflowPageView.ReadAsync(query, (int)Math.Min(limit - listed, GrainQuery.MaxPageSize), after, ct);
            foreach (var instance in page.Instances)
            {
                var line = _ctl.IsJson(parsed) ? JsonSerializer.Serialize(instance, WorkflowView.Json) : WorkflowText.LineOf(instance);
                await _ctl.Output.WriteLineAsync(Printable.Of(line));
            }

            listed += page.Instances.Count;
            after = page.Next;
        }
        while (after is not null && listed < limit);

        if (after is not null) await _ctl.Errors.WriteLineAsync($"More instances may follow. Use --all, or continue with --after {after}");
        else if (listed == 0) await _ctl.Errors.WriteLineAsync("No instances were found.");
    }

    async Task CountAsync(ActorClusterClient client, WorkflowFilter filter, ParseResult parsed, CancellationToken ct)
    {
        var statuses = filter.Status is { } only ? [only] : Enum.GetValues<InstanceStatus>();
        var names = WorkflowKinds.NamesIn(await client.Admin.DeploymentAsync(ct: ct)).ToList();
        if (names.Count == 0) await _ctl.Errors.WriteLineAsync("No workflows were found.");
        foreach (var workflow in names)
        {
            var counts = new OrderedDictionary<string, long>(StringComparer.Ordinal);
            var all = client.ListGrains(WorkflowKinds.KindOf(workflow));
            foreach (var status in statuses) counts[status.ToString()] = await (filter with { Status = status }).Select(all).CountAsync(ct);
            var found = counts.Where(count => count.Value > 0).Select(count => Invariant($"{count.Value} {count.Key}"));
            await _ctl.Output.WriteLineAsync(_ctl.IsJson(parsed)
                ? JsonText.Of(new { workflow, counts }, indented: false)
                : $"{workflow}: {string.Join(", ", found.DefaultIfEmpty("no instances"))}");
        }
    }
}
