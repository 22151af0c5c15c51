using System.Text;
using ActorCluster.Calls.Transfer;
using ActorCluster.DynamoDb.Tasks;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Json;

namespace ActorCluster.DynamoDb.Transfers;

/// <summary>The result of importing one file.</summary>
/// <param name="Items">The number of items imported.</param>
/// <param name="Wrong">The number of invalid items.</param>
/// <param name="Bytes">The file's uncompressed size.</param>
/// <param name="FirstWrong">The location and reason of the first error, or empty if there was none.</param>
readonly record struct FileRead(ulong Items, ulong Wrong, ulong Bytes, string FirstWrong);

/// <summary>Imports the items in files into a table that is being created.</summary>
sealed class ImportReader(DynamoDbService service, TableTask task, string bucket, bool isPacked)
{
    /// <summary>The maximum number of attempts per file. An interrupted download restarts from the beginning.</summary>
    const int Attempts = 3;

    /// <exception cref="TaskFailedException">The file or the table does not exist.</exception>
    /// <exception cref="TableCallException">The items could not be written.</exception>
    public async Task<FileRead> ReadAsync(string file, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await using var packed = await service.Buckets.OpenAsync(bucket, file, ct);
                await using var unpacked = isPacked ? ImportText.Decompress(packed) : packed;
                return await ReadAsync(file, unpacked, ct);
            }
            catch (IOException e)
            {
                if (attempt == Attempts) throw new TaskFailedException("UNKNOWN", $"{file} cannot be read: {e.Message}");
            }
        }
    }

    async Task<FileRead> ReadAsync(string file, Stream from, CancellationToken ct)
    {
        var (loader, read) = (new ItemLoader(service.Tables, FindAsync), default(FileRead) with { FirstWrong = "" });
        try
        {
            await using var text = await ImportText.DecodeAsync(from, null, ct);
            var values = new JsonValueReader(text) { Format = ItemLines.Format };
            while (await NextAsync(values, await loader.TableAsync(ct), ct) is var (item, wrong))
            {
                if (item is null) Refuse(values.Line, wrong);
                else
                {
                    read = read with { Items = read.Items + 1 };
                    await loader.AddAsync(item, ct);
                }
            }

            read = read with { Bytes = (ulong)values.Offset };
        }
        catch (Exception e) when (e is InvalidDataException or FormatException or DecoderFallbackException)
        {
            Refuse(1, e.Message); // The compression does not match the request, or the file is not text.
        }

        await loader.CompleteAsync(ct);
        return read;

        void Refuse(long line, string why) => read = read with
        {
            Wrong = read.Wrong + 1,
            FirstWrong = read.FirstWrong.Length > 0 ? read.FirstWrong : $"{file}, line {line}: {why}",
        };
    }

    /// <summary>Returns the next item or the reason why it is invalid, or null at the end of the file.</summary>
    static async ValueTask<(Item? Item, string Wrong)?> NextAsync(JsonValueReader values, TableDefinition table, CancellationToken ct)
    {
        ReadOnlyMemory<byte> json = default;
        try
        {
            json = await values.ReadAsync(ct);
            return json.IsEmpty ? null : (ItemLines.ReadItem(table, json.Span), "");
        }
        catch (FormatException e)
        {
            // After a syntax error, the start of the next value on that line is unknown.
            if (json.IsEmpty) values.SkipLine();
            return (null, e.Message);
        }
    }

    async Task<TableDefinition> FindAsync(CancellationToken ct) =>
        (await service.Tables.ReadCatalogAsync(task.Name, ct))?.Entry is { Status: TableStatus.Creating } entry && entry.Definition.Id == task.Copy.Id
            ? entry.Definition
            : throw new TaskFailedException("TableNotFound", $"Table not found: {task.Name}");
}
