using System.CommandLine;
using System.Globalization;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Membership;
using ActorCluster.Protocol.Space;
using Spectre.Console;

namespace ActorCluster.Cli.Health;

/// <summary><c>actorctl space</c> shows how full each node is, when it will be full, and what uses the space.</summary>
sealed class SpaceCommand
{
    readonly ActorCtl _ctl;

    public SpaceCommand(ActorCtl ctl)
    {
        _ctl = ctl;
        Root = ctl.Command("space", "shows what uses memory and disk space, by purpose and grain kind, and when they will run out", ShowAsync);
    }

    public Command Root { get; }

    async Task<int> ShowAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var members = (await client.Admin.MembersAsync(ct)).Members_.Where(member => member.State != MemberState.Removed);
        var results = await Task.WhenAll(members.OrderBy(member => member.Name, StringComparer.Ordinal).Select(m => QueryAsync(client, m, ct)));
        var reports = results.Select(result => result.Report).OfType<SpaceReport>().ToList();
        if (_ctl.IsJson(parsed)) await _ctl.Output.WriteLineAsync(ProtobufJson.ToText(new SpaceReports { Nodes = { reports } }, indented: true));
        else
        {
            _ctl.Console.Write(NodesTable(reports));
            _ctl.Console.Write(UsesTable(reports));
        }

        foreach (var gap in results.Select(result => result.Gap).OfType<string>()) await _ctl.Errors.WriteLineAsync(gap);
        return reports.Count > 0 ? ActorCtl.Done : ActorCtl.Failed;
    }

    /// <summary>Returns a member's report, and a sentence about what the report lacks.</summary>
    static async Task<(SpaceReport? Report, string? Gap)> QueryAsync(ActorClusterClient client, Member member, CancellationToken ct)
    {
        if (member.State is not (MemberState.Up or MemberState.Leaving)) return (null, $"{member.Name} is not included: it is {member.State}.");
        try
        {
            var report = await client.Admin.SpaceAsync(member.Address, ct);
            var missing = string.Join(", ", report.MissingPartitions);
            return (report, missing.Length == 0 ? null : $"{member.Name} could not read these partitions in time: {missing}.");
        }
        catch (NotExecutedException e) when (!ct.IsCancellationRequested)
        {
            return (null, $"{member.Name} is not included: {e.Message}");
        }
    }

    static FittingTable NodesTable(List<SpaceReport> reports)
    {
        var table = new FittingTable(["Node", "Memory", "Memory full in", "Disk", "Disk full in"]);
        foreach (var report in reports)
            table.AddRow(new Text(report.Node), Used(report.Memory), TimeLeft(report.Memory), Used(report.Disk), TimeLeft(report.Disk));
        return table;
    }

    static FittingTable UsesTable(List<SpaceReport> reports)
    {
        var table = new FittingTable(["Purpose", "Kind", "Memory", "Disk"]) { Caption = new TableTitle("estimates, for all replicas") };
        var uses = reports.SelectMany(report => report.Uses).GroupBy(use => (use.Purpose, use.Kind))
            .Select(same => (same.Key, Memory: same.Sum(use => use.MemoryBytes), Disk: same.Sum(use => use.DiskBytes)));
        foreach (var ((purpose, kind), memory, disk) in uses.OrderByDescending(use => use.Memory + use.Disk))
            table.AddRow(new Text(purpose), new Text(kind.Length == 0 ? "-" : kind), new Text(Size(memory)), new Text(Size(disk)));
        return table;
    }

    static Text Used(ResourceUse use) => new(use.LimitBytes == 0
        ? Size(use.UsedBytes)
        : string.Create(CultureInfo.InvariantCulture, $"{Size(use.UsedBytes)} of {Size(use.LimitBytes)} ({use.UsedBytes * 100 / use.LimitBytes}%)"));

    static Text TimeLeft(ResourceUse use) => new(use switch
    {
        { HasSecondsLeft: false } => "-",
        { SecondsLeft: < 2 * 3600 } => string.Create(CultureInfo.InvariantCulture, $"{use.SecondsLeft / 60} min"),
        { SecondsLeft: < 2 * 86_400 } => string.Create(CultureInfo.InvariantCulture, $"{use.SecondsLeft / 3600} hours"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{use.SecondsLeft / 86_400} days"),
    });

    static string Size(long bytes) => Reports.Size((ulong)bytes);
}
