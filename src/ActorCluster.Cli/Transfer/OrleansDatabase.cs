using System.Runtime.CompilerServices;
using Npgsql;

namespace ActorCluster.Cli.Transfer;

/// <summary>Reads the tables of Orleans' ADO.NET providers in PostgreSQL. It never writes.</summary>
sealed class OrleansDatabase(string connectionString) : IAsyncDisposable
{
    readonly NpgsqlDataSource _source = Open(connectionString);

    /// <summary>Streams the rows that have a state, from one snapshot. Rows with the same key are adjacent.</summary>
    public async IAsyncEnumerable<OrleansRow> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        // Tables from before Orleans 7 have a column for each format. ClearStateAsync leaves a row without any payload.
        var hasTextColumns = await CountAsync(
            "pg_attribute WHERE attrelid = to_regclass('orleansstorage') AND attname IN ('payloadjson', 'payloadxml')", ct) == 2;
        var payload = hasTextColumns ? "coalesce(payloadbinary, convert_to(coalesce(payloadjson::text, payloadxml::text), 'UTF8'))" : "payloadbinary";
        await using var select = _source.CreateCommand(
            $"SELECT serviceid, graintypestring, grainidn0, grainidn1, grainidextensionstring, {payload} FROM orleansstorage "
            + $"WHERE length({payload}) > 0 ORDER BY 3, 4, 5");
        select.CommandTimeout = 0; // Sorting a large table takes longer than the default.
        await using var rows = await select.ExecuteReaderAsync(ct);
        while (await rows.ReadAsync(ct))
            yield return new OrleansRow(rows.GetString(0), rows.GetString(1), rows.GetInt64(2), rows.GetInt64(3), rows[4] as string, (byte[])rows[5]);
    }

    public async Task<long> CountRemindersAsync(CancellationToken ct) =>
        await CountAsync("pg_class WHERE oid = to_regclass('orleansreminderstable') AND has_table_privilege(oid, 'SELECT')", ct) == 0
            ? 0
            : await CountAsync("orleansreminderstable", ct);

    public ValueTask DisposeAsync() => _source.DisposeAsync();

    static NpgsqlDataSource Open(string connectionString)
    {
        try
        {
            return NpgsqlDataSource.Create(connectionString);
        }
        catch (ArgumentException e)
        {
            // Npgsql's message can quote the password.
            throw new FormatException("The connection string is invalid; expected Host=...;Database=...;Username=...;Password=...", e);
        }
    }

    async Task<long> CountAsync(string from, CancellationToken ct)
    {
        await using var count = _source.CreateCommand($"SELECT count(*) FROM {from}");
        return (long)(await count.ExecuteScalarAsync(ct))!;
    }
}
