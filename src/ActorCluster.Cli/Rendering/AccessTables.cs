using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using Spectre.Console;

namespace ActorCluster.Cli.Rendering;

/// <summary>Formats tokens and the audit log as tables.</summary>
static class AccessTables
{
    public static FittingTable Of(IReadOnlyList<Token> tokens, TimeZoneInfo zone)
    {
        var table = new FittingTable(["Name", "Role", "Limited to", "Rate", "Expires", "Last used", "Created", "By"])
        {
            LeavesOut = ["By", "Created", "Rate", "Limited to"],
        };
        foreach (var t in tokens)
        {
            table.AddRow(
                Cell(t.Name), Cell(t.Role.ToString()), Cell(t.Limits is null ? "" : Caller.TextOf(t.Limits)), Cell(RateText.Of(t)),
                Cell(At(t.ExpiresMs, zone)), Cell(At(t.UsedMs, zone)), Cell(At(t.CreatedMs, zone)), Cell(t.CreatedBy));
        }

        table.Caption = new TableTitle("last used is accurate to one minute");
        return table;
    }

    public static FittingTable Of(IReadOnlyList<AuditEntry> audit, TimeZoneInfo zone)
    {
        var table = new FittingTable(["When", "Who", "From", "Node", "What", "Outcome"]) { LeavesOut = ["Node", "From"] };
        foreach (var d in audit)
            table.AddRow(Cell(At(d.AtMs, zone)), Cell(d.By), Cell(d.From), Cell(d.Node), Cell(Printable.Of(d.What)), Cell(
                d.Outcome.Length == 0 ? "done" : Printable.Of(d.Outcome)));
        return table;
    }

    static Text Cell(string text) => new(text.Length == 0 ? "-" : text);

    static string At(ulong unixMs, TimeZoneInfo zone) => unixMs == 0 ? "" : PointInTime.Format(unixMs, zone);
}
