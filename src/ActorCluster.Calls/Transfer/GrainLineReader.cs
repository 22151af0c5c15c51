using System.Text.Json;
using System.Text.Unicode;

namespace ActorCluster.Calls.Transfer;

/// <summary>Reads the lines of an import, and verifies that the parts of each large grain are complete and in order.</summary>
sealed class GrainLineReader(JsonValueReader values, string kind)
{
    /// <summary>The part that must come next, if the last line announced one.</summary>
    (string Identity, uint Part)? _expected;

    bool _hasFailed, _isMalformed;

    /// <summary>Gets the number of the last line, even if it was invalid.</summary>
    public long Line => values.Line;

    /// <summary>Returns the next line, or null at the end.</summary>
    /// <exception cref="FormatException">The line is invalid. The next call continues with the next grain if it can find one.</exception>
    public async ValueTask<GrainLine?> ReadAsync(CancellationToken ct)
    {
        var (expected, skipsParts) = (_expected, _hasFailed);
        (_expected, _hasFailed) = (null, true);
        var line = await ParseAsync(ct).ConfigureAwait(false);
        while (skipsParts && line is { Part: > 1 }) line = await ParseAsync(ct).ConfigureAwait(false);
        if (expected is var (identity, part) && (line?.Grain.Identity != identity || line.Part != part))
            throw new FormatException($"part {part} of grain '{identity}' is missing; keep the lines of a grain together and in order");
        if (expected is null && line is { Part: not 1 })
            throw new FormatException($"part {line.Part} of grain '{line.Grain.Identity}' does not follow its previous part");
        (_expected, _hasFailed) = (line is { HasMore: true } ? (line.Grain.Identity, line.Part + 1) : null, false);
        return line;
    }

    async ValueTask<GrainLine?> ParseAsync(CancellationToken ct)
    {
        if (_isMalformed) return null;
        _isMalformed = true;
        var text = await values.ReadAsync(ct).ConfigureAwait(false);
        _isMalformed = false;
        return text.IsEmpty ? null : Parse(Line, text, kind);
    }

    /// <exception cref="FormatException">The text is not a valid line.</exception>
    public static GrainLine Parse(long number, ReadOnlyMemory<byte> text, string kind)
    {
        if (!Utf8.IsValid(text.Span)) throw new FormatException("the text is not valid UTF-8; save the file as UTF-8");
        try
        {
            using var document = JsonDocument.Parse(text, JsonLineText.LineOptions);
            return GrainLine.Parse(number, document.RootElement, kind);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new FormatException($"invalid JSON: {e.Message}", e);
        }
    }
}
