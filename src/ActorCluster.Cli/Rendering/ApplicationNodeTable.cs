using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using Spectre.Console;

namespace ActorCluster.Cli.Rendering;

/// <summary>Formats application nodes as a table that fits on one screen.</summary>
static class ApplicationNodeTable
{
    public const int MaxRows = 16;

    /// <summary>Returns a table of the nodes, ordered by name. Of too many nodes, it shows the impaired ones and the busiest.</summary>
    public static FittingTable Of(IReadOnlyList<DeployedNode> nodes)
    {
        var table = new FittingTable(["Application node", "State", "Application", "Version", "Activations", "CPU", "Memory"])
        {
            LeavesOut = ["Application", "Memory", "Activations"],
        };
        var busiest = nodes.OrderByDescending(node => (node.Impairment.Length > 0, Math.Max(node.CpuPercent, node.MemoryPercent))).Take(MaxRows);
        foreach (var node in busiest.OrderBy(node => node.Name, StringComparer.Ordinal))
        {
            table.AddRow(
                Cell(node.Name), new Markup(StateOf(node)), Cell(node.Application), Cell(node.Version),
                Reports.Number(node.Guests), Cell(Reports.Percent(node.CpuPercent)), Cell(Reports.Percent(node.MemoryPercent)));
        }

        if (nodes.Count > MaxRows)
            table.Caption = new TableTitle(string.Create(CultureInfo.InvariantCulture, $"the {MaxRows} busiest of {nodes.Count}; --json lists all"));
        return table;
    }

    static string StateOf(DeployedNode node) =>
        node.Impairment.Length > 0 ? "[yellow]Impaired[/]" : node.IsDraining ? "[yellow]Draining[/]" : "[green]Up[/]";

    static Text Cell(string text) => new(Printable.Of(text));
}
