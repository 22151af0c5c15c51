using System.Globalization;
using System.Text;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using CsvHelper;
using CsvHelper.Configuration;

namespace ActorCluster.Cli.Import;

/// <summary>How the cells of a CSV file are interpreted.</summary>
/// <param name="Types">The types that the user declared, by column name.</param>
/// <param name="DecimalSeparator">The separator that the user declared, or null.</param>
sealed record CsvOptions(Dictionary<string, CellType> Types, char? DecimalSeparator);

/// <summary>Reads the records of a CSV file (RFC 4180) as items.</summary>
static class CsvRows
{
    const int MaxCellChars = 1024 * 1024;

    /// <summary>The comma is last and loses a tie, because it is the most likely one to occur in the name of a column.</summary>
    static readonly string[] Delimiters = ["\t", ";", "|", ","];

    /// <param name="text">The file in UTF-8.</param>
    /// <param name="sample">The beginning of the file.</param>
    /// <param name="table">The table, whose keys have declared types.</param>
    /// <param name="options">The user's choices.</param>
    /// <exception cref="FormatException">A record is invalid. The message names its first line.</exception>
    public static async IAsyncEnumerable<ImportRow> ReadAsync(Stream text, string sample, TableDefinition table, CsvOptions options)
    {
        // Excel reads the delimiter from a first line such as "sep=;".
        var declared = sample is ['s', 'e', 'p', '=', var named, '\r' or '\n', ..] ? named.ToString() : null;
        var delimiter = declared ?? DelimiterOf(sample);
        using var parser = new CsvParser(ImportText.ReaderOf(text), ConfigurationOf(delimiter));
        if (declared is not null) await parser.ReadAsync();
        CsvColumns? columns = null;
        while (true)
        {
            var line = parser.RawRow + 1;
            Item? item = null;
            try
            {
                if (!await parser.ReadAsync()) yield break;
                var cells = parser.Record ?? [];
                if (cells.All(string.IsNullOrWhiteSpace)) continue;
                if (columns is null) columns = new CsvColumns(cells, table, options, delimiter);
                else item = columns.ItemOf(cells);
            }
            catch (Exception e) when (e is FormatException or CsvHelperException)
            {
                throw new FormatException($"line {line}: {ReasonOf(e)}", e);
            }
            catch (DecoderFallbackException e)
            {
                // The reader decodes ahead of the parser.
                throw new FormatException($"line {line} or a later one cannot be decoded: {e.Message}", e);
            }

            if (item is not null) yield return new ImportRow(line, item);
        }
    }

    /// <summary>Only the header counts. Given all lines, CsvHelper chooses the comma if each has one, as with decimal commas.</summary>
    static string DelimiterOf(string sample)
    {
        var header = sample.Split('\r', '\n').FirstOrDefault(line => !string.IsNullOrWhiteSpace(line), "");
        return ConfigurationFunctions.GetDelimiter(new(header, ConfigurationOf(",") with { DetectDelimiterValues = Delimiters }));
    }

    static CsvConfiguration ConfigurationOf(string delimiter) =>
        new(CultureInfo.InvariantCulture) { Delimiter = delimiter, IgnoreBlankLines = false, MaxFieldSize = MaxCellChars };

    static string ReasonOf(Exception error) => error switch
    {
        BadDataException => "a quote is misplaced or not closed; enclose the whole cell in quotes, and double the quotes inside it",
        MaxFieldSizeException => $"a cell is longer than {MaxCellChars} characters, or a quote is not closed",
        _ => error.Message,
    };
}
