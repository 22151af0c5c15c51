namespace ActorCluster.Cli.Import;

/// <summary>
/// Limits the text that a CSV parser reads for one row, which it would otherwise buffer whole. The parser reads only after it has consumed its
/// buffer, so everything that it has read since the start of a row belongs to that row.
/// </summary>
sealed class RowLimitReader(TextReader text) : TextReader
{
    /// <summary>The row of the largest item has fewer characters, even if all of them are doubled quotes.</summary>
    public const int MaxRowChars = 1024 * 1024;

    int _rowChars;

    public void StartRow() => _rowChars = 0;

    /// <exception cref="FormatException">The row is too long.</exception>
    public override async Task<int> ReadAsync(char[] buffer, int index, int count)
    {
        if (_rowChars > MaxRowChars) throw new FormatException($"the row is longer than {MaxRowChars} characters, or a quote is not closed");
        var read = await text.ReadAsync(buffer.AsMemory(index, count));
        _rowChars += read;
        return read;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing) text.Dispose();
        base.Dispose(disposing);
    }
}
