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
        var lines = sample.Split('\r', '\n').Skip(declared is null ? 0 : 1);
        var configuration = ConfigurationOf(lines.FirstOrDefault(line => !string.IsNullOrWhiteSpace(line), ""), declared);
        using var reader = new RowLimitReader(ImportText.ReaderOf(text));
        using var parser = new CsvParser(reader, configuration);
        if (declared is not null) await parser.ReadAsync();
        CsvColumns? columns = null;
        while (true)
        {
            var line = parser.RawRow + 1;
            Item? item = null;
            reader.StartRow();
            try
            {
                if (!await parser.ReadAsync()) yield break;
                var cells = parser.Record ?? [];
                if (cells.All(string.IsNullOrWhiteSpace)) continue;
                if (columns is null) columns = new CsvColumns(cells, table, options, configuration.Delimiter);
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

    static CsvConfiguration ConfigurationOf(string header, string? delimiter)
    {
        var configuration = new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            DetectDelimiterValues = Delimiters,
            IgnoreBlankLines = false,
        };
        // Only the header counts. Given all lines, CsvHelper chooses the comma if each has one, as with decimal commas.
        configuration.Delimiter = delimiter ?? ConfigurationFunctions.GetDelimiter(new(header, configuration));
        // A header such as "id, name" shows that the spaces around cells are layout. In any other file, they belong to the values.
        if (header.Split(configuration.Delimiter) is [_, _, ..] names && names.Skip(1).All(name => name.StartsWith(' ')))
            configuration.TrimOptions = TrimOptions.Trim;
        return configuration;
    }

    static string ReasonOf(Exception error) => error switch
    {
        BadDataException => "a quote is misplaced or not closed; enclose the whole cell in quotes, and double the quotes inside it",
        _ => error.Message,
    };
}
