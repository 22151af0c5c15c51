using ActorCluster.Protocol;

namespace ActorCluster.Sql.Schema;

/// <summary>An index on some columns of a view.</summary>
sealed record IndexSetting(string View, string[] Columns)
{
    /// <exception cref="SqlMirrorException">The text is invalid.</exception>
    public static IndexSetting Parse(string text) =>
        text.Split('=', StringSplitOptions.TrimEntries) is [{ Length: > 0 } view, var list]
        && list.Split(',', StringSplitOptions.TrimEntries) is var columns && !columns.Contains("", StringComparer.Ordinal)
            ? new(view, columns)
            : throw new SqlMirrorException($"the index '{Printable.Of(text)}' is invalid; expected VIEW=COLUMN or VIEW=COLUMN,COLUMN");

    public override string ToString() => $"{View}={string.Join(',', Columns)}";
}
