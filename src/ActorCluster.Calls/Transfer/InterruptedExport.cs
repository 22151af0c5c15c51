namespace ActorCluster.Calls.Transfer;

/// <summary>Finds where an interrupted export continues. The file is its own checkpoint, because its grains are in order.</summary>
static class InterruptedExport
{
    static ReadOnlySpan<byte> LineStart => "{\"kind\":"u8;

    /// <summary>Truncates a file after its last complete grain.</summary>
    /// <returns>The identity of that grain, or an empty string if there is none.</returns>
    /// <exception cref="FormatException">The file is not an export of the kind.</exception>
    public static async Task<string> TrimAsync(string kind, Stream file, CancellationToken ct)
    {
        file.Position = 0;
        var (values, last, end, next) = (new JsonValueReader(file), "", 0L, 0L);
        try
        {
            while (await values.ReadAsync(ct).ConfigureAwait(false) is { IsEmpty: false } text)
            {
                var line = GrainLineReader.Parse(values.Line, text, kind);
                if (!text.Span.StartsWith(LineStart) || values.Offset != next + text.Length || string.CompareOrdinal(line.Grain.Identity, last) <= 0)
                    throw new FormatException("the file is not an export, or it was edited");
                next = values.Offset + 1;
                if (!line.HasMore) (last, end) = (line.Grain.Identity, values.Offset);
            }
        }
        catch (FormatException e)
        {
            var rest = values.Unfinished.Span;
            if (rest.IsEmpty || !(rest.StartsWith(LineStart) || LineStart.StartsWith(rest)))
                throw new FormatException($"The export cannot be resumed, because of line {values.Line}: {e.Message}", e);
        }

        file.SetLength(file.Position = end);
        if (end > 0) file.WriteByte((byte)'\n');
        return last;
    }
}
