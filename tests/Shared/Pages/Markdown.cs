namespace ActorCluster.Testing.Pages;

/// <summary>Writes tables.</summary>
public static class Markdown
{
    public static string Table(IEnumerable<string> heads, IEnumerable<IEnumerable<string>> rows)
    {
        var columns = heads.ToList();
        return string.Join('\n', [Row(columns), "|" + string.Concat(Enumerable.Repeat("---|", columns.Count)), .. rows.Select(Row)]) + "\n";
    }

    public static string Code(string text) => text.Length > 0 ? $"`{text}`" : "";

    static string Row(IEnumerable<string> cells) =>
        $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", "\\|", StringComparison.Ordinal)))} |";
}
