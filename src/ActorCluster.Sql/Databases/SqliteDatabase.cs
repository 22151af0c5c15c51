using System.Data.Common;
using System.Text;
using ActorCluster.Client.Backups;
using ActorCluster.Sql.Schema;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Sql.Databases;

/// <summary>A SQLite file. Its write-ahead log lets queries read the last point while the next one is written.</summary>
sealed class SqliteDatabase(SqliteConnection connection, string path) : Database(connection)
{
    const int TooBig = 18, Constraint = 19;
    const string TimeFormat = "'%Y-%m-%dT%H:%M:%fZ'";

    /// <summary>The errors with which Linux, macOS and Windows report that a file is locked.</summary>
    static readonly int[] SharingViolations = [11, 35, unchecked((int)0x80070020)];

    FileStream? _lock;

    public override SqlTypes Types { get; } = new("text", "text", "blob", HasDecimals: false);

    public override string StatusColumns => $"strftime({TimeFormat}, point_ms / 1000.0, 'unixepoch') AS point_time, "
        + $"strftime({TimeFormat}, current_ms / 1000.0, 'unixepoch') AS current_at, "
        + "round((julianday('now') - 2440587.5) * 86400 - current_ms / 1000.0, 3) AS lag_seconds";

    public override string Begin => "BEGIN IMMEDIATE";

    protected override string ElementsOfJsonArray => "SELECT value FROM json_each($2)";

    public static SqliteDatabase Of(string path) =>
        new(new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ConnectionString), path);

    public override async Task<bool> TryOpenAsync(CancellationToken ct)
    {
        try
        {
            _lock = new FileStream($"{path}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e) when (SharingViolations.Contains(e.HResult))
        {
            return false;
        }

        await connection.OpenAsync(ct);

        // A power failure can lose the last points, but never a part of one. The follower then applies them again.
        await ExecuteAsync("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA journal_size_limit = 67108864", [], ct);
        await ExecuteAsync("PRAGMA cache_size = -32768", [], ct);
        return true;
    }

    public override async Task<bool> ExistsAsync(string name, CancellationToken ct) =>
        (await QueryAsync("SELECT 1 FROM sqlite_master WHERE name = $1 COLLATE NOCASE", [name], ct)).Count > 0;

    public override Task ReplaceViewAsync(string name, string query, CancellationToken ct) =>
        ExecuteAsync($"DROP VIEW IF EXISTS {SqlNames.Quote(name)}; CREATE VIEW {SqlNames.Quote(name)} AS {query}", [], ct);

    public override string ExpressionOf(ViewColumn column)
    {
        if (SqlNames.IsPlain(column.Member))
        {
            var member = $"'$.{column.Member}'";
            return ExpressionOf(column.Type, $"json_type(state, {member})", $"json_extract(state, {member})", member);
        }

        // A JSON path cannot express every name.
        var name = $"CAST(x'{Convert.ToHexString(Encoding.UTF8.GetBytes(column.Member))}' AS TEXT)";
        return $"(SELECT {ExpressionOf(column.Type, "type", "value", "fullkey")} FROM json_each(state) WHERE key = {name})";
    }

    public override async Task InsertAsync(string table, ArraySegment<Row> rows, CancellationToken ct)
    {
        var columns = rows[0] is GrainRow
            ? $"({GrainRow.Columns}) VALUES ($1, $2, $3, $4, $5)"
            : $"({EntryRow.Columns}) VALUES ($1, $2, $3, $4, $5, $6)";
        await RepeatAsync($"INSERT INTO {SqlNames.Quote(table)} {columns}", rows.Select(ValuesOf), ct);
    }

    public override Task DeleteAsync(string table, List<RowRange> ranges, bool hasEntryIds, string? kind, CancellationToken ct) => RepeatAsync(
        $"DELETE FROM {SqlNames.Quote(table)} WHERE identity = $1{(hasEntryIds ? " AND entry_id >= $2 AND entry_id < $3" : "")}"
            + (kind is null ? "" : " AND kind = $4"),
        ranges.Select(range => new object?[] { range.Identity, range.From, range.To, kind }), ct);

    public override string? RejectionOf(DbException error) =>
        error is SqliteException { SqliteErrorCode: TooBig or Constraint } ? error.Message : null;

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (_lock is not null) await _lock.DisposeAsync();
    }

    protected override async Task<bool> IsMarkedAsync(string table, CancellationToken ct) =>
        (await QueryAsync("SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = $1 AND instr(sql, $2)", [table, Mark], ct)).Count > 0;

    protected override DbParameter ParameterOf(int number, object value) => new SqliteParameter($"${number}", value);

    static string ExpressionOf(ColumnType column, string type, string value, string path) => column switch
    {
        // SQLite has no NaN, and reads a number that is too large as an infinity.
        ColumnType.Number =>
            $"CASE WHEN {type} IN ('integer', 'real') THEN {value} WHEN {value} = 'Infinity' THEN 9e999 WHEN {value} = '-Infinity' THEN -9e999 END",
        ColumnType.Exact => $"CASE WHEN {type} IN ('integer', 'real') THEN state -> {path} END",
        ColumnType.Text => $"CASE WHEN {type} = 'text' THEN {value} END",
        ColumnType.Time => $"CASE WHEN {value} GLOB '????-??-??T??:??:??*[Z+-]*' "
            + $"OR {value} IN ('{ViewColumns.FirstTime}', '{ViewColumns.LastTime}') "
            + $"THEN strftime({TimeFormat}, {TruncatedToMilliseconds(value)}) END",
        ColumnType.Boolean => $"CASE WHEN {type} IN ('true', 'false') THEN {value} END",
        _ => $"CASE WHEN {type} IN ('object', 'array') THEN {value} END",
    };

    /// <summary>SQLite would round a time, and has no result beyond the year 9999.</summary>
    static string TruncatedToMilliseconds(string time) =>
        $"iif(substr({time}, 20, 4) GLOB '.[0-9][0-9][0-9]', substr({time}, 1, 23) || ltrim(substr({time}, 24), '0123456789'), {time})";

    static object?[] ValuesOf(Row row)
    {
        var json = row.Json.IsEmpty ? null : Encoding.UTF8.GetString(row.Json.Span);
        if (row is EntryRow entry) return [row.Identity, entry.Collection, entry.Key, entry.Position, json, entry.EntryId];
        var grain = (GrainRow)row;
        return [row.Identity, grain.ChangedAt is { } time ? BackupPoint.Format(time) : null, grain.Version, grain.StateVersion, json];
    }

    /// <summary>Executes one prepared statement for each set of values.</summary>
    async Task RepeatAsync(string sql, IEnumerable<object?[]> rows, CancellationToken ct)
    {
        await using var command = CommandOf(sql, []);
        foreach (var values in rows)
        {
            for (var i = 0; i < values.Length; i++)
            {
                if (i == command.Parameters.Count) command.Parameters.Add(ParameterOf(i + 1, DBNull.Value));
                command.Parameters[i].Value = values[i] ?? DBNull.Value;
            }

            await command.ExecuteNonQueryAsync(ct);
        }
    }
}
