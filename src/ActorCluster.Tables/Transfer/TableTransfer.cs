using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using ActorCluster.Calls.Transfer;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Json;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// Exports a table's items as JSON lines and imports them, in the format that Amazon DynamoDB uses: <c>{"Item":{"name":{"S":"Ann"}}}</c>. Each item
/// is exported as of the time it is read; use a backup for a single point in time.
/// </summary>
sealed class TableTransfer(TableCaller tables)
{
    /// <summary>Gets the receiver of progress reports, which give the number of items read so far.</summary>
    public IProgress<long>? Progress { get; init; }

    /// <summary>Exports all items of a table.</summary>
    /// <returns>The number of items exported.</returns>
    /// <exception cref="KeyNotFoundException">The table does not exist.</exception>
    /// <exception cref="TableCallException">The table could not be read.</exception>
    public async Task<long> ExportAsync(string table, Stream to, CancellationToken ct)
    {
        var (ranges, definition, request, count) = (new TableRanges(tables), await FindAsync(table, ct), new PageRequest(), 0L);
        var lines = new ArrayBufferWriter<byte>();
        await using var json = new Utf8JsonWriter(lines);
        while (true)
        {
            var page = await ranges.ScanAsync(definition, null, 0, 1, request, ct);
            foreach (var item in page.Items) json.WriteLine(lines, item);
            await to.WriteAsync(lines.WrittenMemory, ct);
            lines.ResetWrittenCount();
            count += page.Items.Count;
            Progress?.Report(count);
            if (page.Last is null) return count;
            request = request with { After = page.Last };
        }
    }

    /// <summary>
    /// Imports lines of JSON in UTF-8 or with a byte order mark, optionally compressed with gzip. Each item replaces the item with the same key.
    /// </summary>
    /// <inheritdoc cref="ImportRowsAsync" path="/*[self::returns or self::exception]"/>
    public Task<long> ImportAsync(string table, Stream from, CancellationToken ct) => ImportRowsAsync(table, _ => ReadLinesAsync(from, ct), ct);

    /// <summary>Imports the items that a parser produces. Each item replaces the item with the same key.</summary>
    /// <param name="table">The name of the table.</param>
    /// <param name="read">Parses the source for the given table. It reports a bad line with a <see cref="FormatException"/>.</param>
    /// <param name="ct">Cancels the import.</param>
    /// <returns>The number of items that were read.</returns>
    /// <exception cref="KeyNotFoundException">The table does not exist.</exception>
    /// <exception cref="FormatException">A line is invalid. The message names it. Exactly the items before it were imported.</exception>
    /// <exception cref="TableCallException">A write failed. The message says how many items were imported.</exception>
    public async Task<long> ImportRowsAsync(string table, Func<TableDefinition, IAsyncEnumerable<ImportRow>> read, CancellationToken ct)
    {
        var loader = new ItemLoader(tables, end => FindAsync(table, end));
        await using var rows = read(await loader.TableAsync(ct)).GetAsyncEnumerator(ct);
        var (count, written, writtenLine) = (0L, 0L, 0L);
        Exception? invalid = null;
        try
        {
            try
            {
                while (await rows.MoveNextAsync())
                {
                    var (line, item) = rows.Current;
                    if (ItemLines.Check(await loader.TableAsync(ct), item) is { } problem) throw new FormatException($"line {line}: {problem}");
                    await loader.AddAsync(item, ct);
                    count++;
                    if (loader.IsFlushed) (written, writtenLine) = (count, line);
                    Progress?.Report(count);
                }
            }
            catch (Exception e) when (e is FormatException or InvalidDataException or DecoderFallbackException)
            {
                invalid = e;
            }

            await loader.CompleteAsync(ct);
        }
        catch (TableCallException e)
        {
            var failure = e.Failure.Clone();
            failure.Message += $"; {written} item(s), up to line {writtenLine}, were imported, and some later ones may have been";
            failure.Outcome = OutcomeKind.Unknown; // A batch spans partitions, so a part of it may be stored.
            throw new TableCallException(failure);
        }

        if (invalid is null) return count;
        var imported = count == 0 ? "Nothing was imported from this input." : $"The {count} item(s) before it were imported.";
        throw new FormatException($"{invalid.Message.TrimEnd('.')}. {imported}", invalid);
    }

    async Task<TableDefinition> FindAsync(string table, CancellationToken ct) =>
        (await tables.ReadCatalogAsync(table, ct))?.Entry is { Status: TableStatus.Active or TableStatus.Updating } entry
            ? entry.Definition
            : throw new KeyNotFoundException($"table '{table}' does not exist");

    /// <summary>Parses lines of JSON as <see cref="ImportAsync"/> does, for a caller that passes them to <see cref="ImportRowsAsync"/>.</summary>
    /// <exception cref="FormatException">A line is invalid. The message names it.</exception>
    public static async IAsyncEnumerable<ImportRow> ReadLinesAsync(Stream from, [EnumeratorCancellation] CancellationToken ct)
    {
        var text = await ImportText.OpenAsync(from, null, ct);
        await using var owned = text == from ? null : text;
        var values = new JsonValueReader(text) { Format = ItemLines.Format };
        while (await NextAsync(values, ct) is { } item) yield return new ImportRow(values.Line, item);
    }

    static async ValueTask<Item?> NextAsync(JsonValueReader values, CancellationToken ct)
    {
        try
        {
            return await values.ReadAsync(ct) is { IsEmpty: false } json ? ItemLines.Unwrap(json.Span) : null;
        }
        catch (FormatException e)
        {
            throw new FormatException($"line {values.Line}: {e.Message}", e);
        }
    }
}
