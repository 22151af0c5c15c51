using System.CommandLine;
using System.Text.Json;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Web.Queries;
using Spectre.Console;
using static System.FormattableString;

namespace ActorCluster.Cli.Queries;

/// <summary><c>actorctl grain list</c>, <c>count</c> and <c>indexes</c> read stored grains without activating them.</summary>
sealed class QueryCommands(ActorCtl ctl)
{
    /// <summary>Without <c>--all</c>, a list stops after the page with which it has examined this many rows.</summary>
    const int MaxExamined = 100_000;

    readonly Argument<string> _kind = new("kind") { Description = "kind of the grains, e.g. counter" };
    readonly Option<string?> _prefix = new("--prefix") { Description = "only identities that start with this text", HelpName = "TEXT" };
    readonly Option<string?> _filter = new("--filter") { Description = "conditions, e.g. \"status = Open and total >= 100\"", HelpName = "FILTER" };
    readonly Option<string?> _by = new("--changed-by") { Description = "only grains that this application version changed", HelpName = "VERSION" };
    readonly Option<string?> _since = new("--changed-since") { Description = $"only changes since {PointInTime.Description}", HelpName = "TIME" };
    readonly Option<bool> _scan = new("--scan") { Description = "read every state if the filter can use no index" };
    readonly Option<string?> _order = new("--order-by") { Description = "indexed properties, separated by commas", HelpName = "PROPERTIES" };
    readonly Option<bool> _reverse = new("--reverse") { Description = "descending order" };
    readonly Option<bool> _state = new("--state") { Description = "also print each state as JSON" };
    readonly Option<int?> _limit = new("--limit") { Description = "maximum number of grains; 100 unless --all is specified", HelpName = "COUNT" };
    readonly Option<bool> _all = new("--all") { Description = "continue to the end, however many grains that reads" };
    readonly Option<string?> _after = new("--after") { Description = "continue an earlier list", HelpName = "TOKEN" };

    public void AddTo(Command grain)
    {
        _limit.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: ['-', ..] or "0" }]) result.AddError("--limit must be at least 1");
        });
        grain.Add(ctl.Command(
            "list", "lists or queries the stored grains of a kind, one per line", ListAsync,
            _kind, _prefix, _filter, _by, _since, _scan, _order, _reverse, _state, _limit, _all, _after));
        grain.Add(ctl.Command("count", "counts the stored grains of a kind", CountAsync, _kind, _prefix, _filter, _by, _since, _scan));
        grain.Add(ctl.Command("indexes", "lists the indexes of a kind, and how far each one is built", ListIndexesAsync, _kind));
    }

    async Task<int> ListAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var query = Filtered(client, parsed).OrderBy(parsed.GetValue(_order) ?? "").Descending(parsed.GetValue(_reverse))
            .WithState(parsed.GetValue(_state));
        var (all, after, listed, examined) = (parsed.GetValue(_all), parsed.GetValue(_after), 0L, 0L);
        var limit = parsed.GetValue(_limit) ?? (all ? long.MaxValue : GrainQuery.DefaultPageSize);
        do
        {
            var page = await query.ToPageAsync((int)Math.Min(limit - listed, GrainQuery.MaxPageSize), after, ct);
            foreach (var grain in page.Items.Select(ListedGrainView.Of))
                await ctl.Output.WriteLineAsync(Printable.Of(ctl.IsJson(parsed) ? JsonOf(grain) : TextOf(grain)));
            (after, listed, examined) = (page.Next, listed + page.Items.Count, examined + page.Examined);
        }
        while (after is not null && listed < limit && (all || examined < MaxExamined));

        if (after is not null) await ctl.Errors.WriteLineAsync($"More grains may follow. Use --all, or continue with --after {after}");
        else if (listed == 0) await ctl.Errors.WriteLineAsync("No grains were found.");
        return ActorCtl.Done;
    }

    async Task<int> CountAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var count = await Filtered(client, parsed).CountAsync(ct);
        await ctl.Output.WriteLineAsync(ctl.IsJson(parsed) ? JsonOf(new { count }) : Invariant($"{count}"));
        return ActorCtl.Done;
    }

    async Task<int> ListIndexesAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var view = GrainIndexesView.Of(await client.ListGrains(parsed.GetRequiredValue(_kind)).GetIndexesAsync(ct));
        if (ctl.IsJson(parsed)) await ctl.Output.WriteLineAsync(JsonText.Of(view));
        else if (view.Indexes.Count == 0) await ctl.Output.WriteLineAsync("The kind has no indexes.");
        else ctl.Console.Write(TableOf(view));
        return ActorCtl.Done;
    }

    GrainQuery Filtered(ActorClusterClient client, ParseResult parsed)
    {
        var query = client.ListGrains(parsed.GetRequiredValue(_kind)).WithPrefix(parsed.GetValue(_prefix) ?? "");
        if (parsed.GetValue(_by) is { } version) query = query.ChangedBy(version);
        if (parsed.GetValue(_since) is { } time) query = query.ChangedSince(PointInTime.Parse(time, TimeProvider.System.GetUtcNow(), _since.Name));
        return query.Where(parsed.GetValue(_filter) ?? "").AllowScan(parsed.GetValue(_scan));
    }

    static FittingTable TableOf(GrainIndexesView view)
    {
        var table = new FittingTable(["Index", "Phase", "Partitions ready", "Grains remaining"]);
        foreach (var index in view.Indexes)
        {
            var partitions = Invariant($"{index.ReadyPartitions} of {index.Partitions}");
            table.AddRow(new Text(index.Name), new Text(index.Phase), new Text(partitions), new Text(Invariant($"{index.RemainingGrains:N0}")));
        }

        return table;
    }

    static string TextOf(ListedGrainView grain) =>
        grain.StateError is { } error ? $"{grain.Identity}  (unreadable: {error})"
        : grain.State is { } state ? $"{grain.Identity}  {JsonOf(state)}"
        : grain.Identity;

    static string JsonOf<T>(T value) => JsonSerializer.Serialize(value, ListedGrainView.Json);
}
