using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;
using Spectre.Console;

namespace ActorCluster.Cli.Rendering;

/// <summary>Formats the cluster's state as tables.</summary>
public static class Reports
{
    public static FittingTable Of(Members members)
    {
        var table = New("Name", "State", "Address", "HTTP", "Uid", "Incarnation", "Zone", "Roles", "Replicas", "Leads", "Load", "Evidence");
        table.LeavesOut = ["Load", "Uid", "Roles", "Zone", "Incarnation", "HTTP", "Replicas", "Evidence", "Leads"];
        foreach (var m in members.Members_.OrderBy(m => m.Name, StringComparer.Ordinal))
        {
            var name = m.CoordinatorVoter ? m.Name + " *" : m.Name;
            var impaired = m.Impaired.Length > 0 ? $"impaired: {m.Impaired}" : "";
            var why = string.Join("; ", new[] { impaired, m.Evidence, m.Note }.Where(t => t.Length > 0));
            table.AddRow(Text(name), State(m.State), Text(m.Address), Text(m.HttpAddress), Text(new NodeUid(m.Uid).ToString()), Number(m.Incarnation),
                Text(m.Zone), Text(string.Join(", ", m.Roles)), Number(m.Replicas), Number(m.Leads), Text(LoadOf(m.Load)), Text(why));
        }

        table.Caption = new TableTitle(Markup.Escape(CaptionOf(members)));
        return table;
    }

    /// <summary>Returns a table of the members that are not Removed, unhealthy ones first, limited to one screen.</summary>
    public static FittingTable Short(Members members)
    {
        const int most = 16;
        var table = New("Name", "State", "Address", "HTTP", "Leads", "CPU", "Memory");
        table.LeavesOut = ["Memory", "CPU", "Leads", "HTTP"];
        var there = members.Members_.Where(m => m.State != MemberState.Removed).OrderBy(m => m is { State: MemberState.Up, Fitness: null })
            .ThenBy(m => m.Name, StringComparer.Ordinal).ToArray();
        foreach (var m in there.Take(most))
            table.AddRow(Text(m.Name), State(m.State), Text(m.Address), Text(m.HttpAddress), Number(m.Leads), Text(Percent(m.Load?.CpuPercent)), Text(
                Percent(m.Load?.MemoryPercent)));
        if (there.Length > most)
            table.Caption = new TableTitle(
                string.Create(CultureInfo.InvariantCulture, $"and {there.Length - most} more that are Up: actorctl members"));
        return table;
    }

    public static FittingTable Of(Groups groups)
    {
        var table = New("Group", "Role", "Term", "Leader", "Commit", "Applied", "First", "Last", "Log", "Snapshot", "Voters");
        table.LeavesOut = ["First", "Last", "Snapshot", "Voters", "Log", "Applied"];
        foreach (var g in groups.Groups_.OrderBy(g => g.Id))
        {
            table.AddRow(
                Text(g.Name), Role(g), Number(g.Term),
                Text(g.LeaderName.Length > 0 ? g.LeaderName : new NodeUid(g.Leader).ToString()), Number(g.CommitIndex), Number(g.AppliedIndex),
                Number(g.FirstIndex),
                Number(g.LastIndex),
                Bytes(g.LogBytes),
                Text(g.SnapshotIndex == 0 ? "-" : string.Create(CultureInfo.InvariantCulture, $"{g.SnapshotIndex} ({Size(g.SnapshotBytes)})")),
                Number((ulong)g.Voters.Count));
        }

        var divergences = groups.Groups_.Where(g => g.Divergence.Length > 0).OrderBy(g => g.Id).Select(
            g => $"\n{g.Name}: REPLICAS DIVERGED: {g.Divergence}");
        table.Caption = new TableTitle(Markup.Escape($"replicas on {groups.AnsweredBy}{string.Concat(divergences)}"));
        return table;
    }

    public static FittingTable Of(Partitions partitions)
    {
        var table = New(
            "Partition", "First hash", "Leader", "Address", "Term", "Generation", "Size", "Requests/s", "Written/s", "Replicas", "In progress");
        table.LeavesOut = ["Generation", "First hash", "Term", "Address", "Written/s", "Size", "Requests/s"];
        foreach (var p in partitions.Partitions_)
        {
            var leader = new NodeUid(p.Leader);
            table.AddRow(
                Number(p.Partition.Id),
                Text(p.Partition.FirstHash.ToString("x16", CultureInfo.InvariantCulture)),
                leader.IsNone ? new Markup("[red]none[/]") : Text(p.LeaderName),
                Text(p.LeaderAddress),
                Number(p.Term), Number(p.Partition.Generation), p.Bytes == 0 ? Text("") : Bytes(p.Bytes),
                p.Load is null ? Text("") : Number((ulong)Math.Round(p.Load.Requests)),
                p.Load is null ? Text("") : Bytes((ulong)p.Load.Bytes),
                Text(string.Join(", ", p.ReplicaNames)),
                Text(p.UnderWay));
        }

        table.Caption = new TableTitle(
            string.Create(CultureInfo.InvariantCulture, $"map version {partitions.Version}, replication factor {partitions.ReplicationFactor}"));
        return table;
    }

    public static FittingTable Of(Where asked, WhereReply reply)
    {
        var table = New("Kind", "Identity", "Partition", "Node", "Address", "Epoch", "Active");
        var at = reply.Located;
        var epoch = at.Epoch is { Activation: > 0 } e ? string.Create(CultureInfo.InvariantCulture, $"{e.Generation}.{e.Term}.{e.Activation}") : "-";
        table.AddRow(Text(asked.Kind), Text(asked.Identity), Number(at.Partition), Text(at.Node), Text(at.Address), Text(epoch), Text(
            at.Active ? "yes" : "no"));
        return table;
    }

    /// <summary>Returns a table of the decisions about a node, oldest first.</summary>
    public static FittingTable Of(WhyReply why, TimeZoneInfo zone)
    {
        var table = New("When", "View", "Node", "Change", "Leader", "In contact", "Why");
        table.LeavesOut = ["View", "In contact", "Leader"];
        foreach (var d in why.Decisions)
        {
            var change = d.From == d.To ? d.To.ToString() : d.From == MemberState.Unspecified ? $"-> {d.To}" : $"{d.From} -> {d.To}";
            table.AddRow(
                Text(d.Basis is null ? "" : PointInTime.Format(d.Basis.UnixMs, zone)),
                Number(d.View),
                Text(string.Create(CultureInfo.InvariantCulture, $"{new NodeUid(d.Subject)} i{d.Incarnation}")),
                Text(d.Refused ? change + " rejected" : change), Text(d.Basis?.LeaderName ?? ""),
                Text(d.Basis is null ? "" : string.Create(CultureInfo.InvariantCulture, $"{d.Basis.Contact} of {d.Basis.Standing}")), Text(d.Reason));
        }

        table.Caption = new TableTitle(Markup.Escape(
            why.DecisionsBy.Length == 0 ? "no node with the decision history could be reached" : $"decisions reported by {why.DecisionsBy}"));
        return table;
    }

    public static FittingTable Of(Quarantine quarantine)
    {
        var table = New("Address", "Seconds left", "Reason");
        foreach (var node in quarantine.Nodes) table.AddRow(Text(node.Address), Number(node.RemainingMs / 1000), Text(node.Reason));
        table.Caption = new TableTitle(Markup.Escape($"quarantined by {quarantine.AnsweredBy}; each node has its own list"));
        return table;
    }

    /// <summary>Formats a membership change or another event as one line.</summary>
    public static string LineOf(IMessage happened, TimeZoneInfo zone) => happened switch
    {
        MembershipChanged change => LineOf(change, zone),
        MembershipEvent e => $"{At(e.UnixMs, zone)}{e.SeenBy}: {e.Event} "
            + $"{string.Join(", ", e.Fields.OrderBy(f => f.Key, StringComparer.Ordinal).Select(f => $"{f.Key}={f.Value}"))}",
        _ => throw new ArgumentException($"{happened.Descriptor.FullName} is not a membership event", nameof(happened)),
    };

    static string At(ulong unixMs, TimeZoneInfo zone) => unixMs == 0 ? "" : $"{PointInTime.Format(unixMs, zone, hasMilliseconds: true)} ";

    static string LineOf(MembershipChanged c, TimeZoneInfo zone)
    {
        var at = At(c.UnixMs, zone);
        var from = c.Previous == MemberState.Unspecified ? "" : $"{c.Previous} -> ";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{at}{c.Name} {from}{c.Current} (incarnation {c.Incarnation}, view {c.View}) {c.Evidence}")
            .TrimEnd();
    }

    static string LoadOf(NodeLoad? load) =>
        load is null
            ? ""
            : string.Create(CultureInfo.InvariantCulture, $"cpu {load.CpuPercent} %, memory {load.MemoryPercent} %, {load.Actors} actors");

    internal static string Percent(uint? share) => share is { } known ? string.Create(CultureInfo.InvariantCulture, $"{known} %") : "";

    static string CaptionOf(Members members)
    {
        if (!members.Formed)
            return $"forming, waiting for {(members.WaitingFor.Count == 0 ? "the nodes to agree" : string.Join(", ", members.WaitingFor))}; "
                + $"reported by {members.AnsweredBy}";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"cluster {members.ClusterId}, view {members.View}, capability level {members.Capability}, removal {members.Removal}, "
                + $"reported by {members.AnsweredBy}; * votes in the coordinator group");
    }

    static FittingTable New(params string[] columns) => new(columns);

    static Text Role(Group group) => Text(group switch
    {
        { Diverged: true } => group.Role + " (diverged)",
        { Suspicion.Length: > 0 } => group.Role + " (suspect)",
        { Asleep: true } => group.Role + " (asleep)",
        _ => group.Role,
    });

    static Text Text(string text) => new(text.Length == 0 ? "-" : text);

    internal static Text Number(ulong number) => new(number.ToString(CultureInfo.InvariantCulture));

    static Text Bytes(ulong bytes) => new(Size(bytes));

    internal static string Size(ulong bytes) => bytes switch
    {
        < 1024 => string.Create(CultureInfo.InvariantCulture, $"{bytes} B"),
        < 1024 * 1024 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1024.0:0.0} KiB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1048576.0:0.0} MiB"),
    };

    internal static Markup State(MemberState state) => state switch
    {
        MemberState.Up => new Markup("[green]Up[/]"),
        MemberState.Unreachable => new Markup("[red]Unreachable[/]"),
        MemberState.Removed => new Markup("[grey]Removed[/]"),
        _ => new Markup($"[yellow]{state}[/]"),
    };
}
