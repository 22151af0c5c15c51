using System.Data.Common;
using System.Globalization;
using System.Text;
using ActorCluster.Files;
using ActorCluster.Sql.Schema;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Sql.Databases;

/// <summary>A SQLite file. Its write-ahead log lets queries read the last point while the next one is written.</summary>
sealed class SqliteDatabase(SqliteConnection connection, string path) : Database(connection)
{
    const int InvalidSql = 1, TooBig = 18, Constraint = 19;

    /// <summary>How long a statement waits for another writer. A follower then reports the lock, and retries.</summary>
    const int LockedSeconds = 3;

    /// <summary>SQLite compares times as text, so they have the format of datetime(), and a fraction without trailing zeros.</summary>
    const string TimeFormat = "yyyy-MM-dd HH:mm:ss.FFF";

    const string UserViews = """
        SELECT name, sql FROM sqlite_master
        WHERE type = 'view' AND name NOT IN (SELECT name FROM mirror_kinds WHERE grains_table IS NOT NULL UNION SELECT view_name FROM mirror_columns)
        ORDER BY name
        """;

    /// <summary>The errors with which Linux, macOS and Windows report that a file is locked.</summary>
    static readonly int[] SharingViolations = [11, 35, unchecked((int)0x80070020)];

    FileStream? _lock;
    bool _hasLostFile;
    ulong _vacuumedPoint;

    public override SqlTypes Types { get; } = new("text", "text", "blob", "instr", HasRichTypes: false);

    public override string StatusColumns => $"{TimeOfMs("point_ms")} AS point_time, {TimeOfMs("current_ms")} AS current_at, "
        + "round((julianday('now') - 2440587.5) * 86400 - current_ms / 1000.0, 3) AS lag_seconds";

    public override string Begin => "BEGIN IMMEDIATE";

    public override string ListIndexes => "SELECT name, tbl_name FROM sqlite_master WHERE type = 'index' AND instr(name, $1) = 1";

    protected override string ElementsOfJsonArray => "SELECT value FROM json_each($2)";

    public override bool WouldCreateFiles => !File.Exists(path);

    public static SqliteDatabase Of(string path)
    {
        var settings = new SqliteConnectionStringBuilder { DataSource = path, Pooling = false, DefaultTimeout = LockedSeconds };
        return new(new SqliteConnection(settings.ConnectionString), path);
    }

    public override async Task<bool> TryOpenAsync(CancellationToken ct)
    {
        try
        {
            _lock = new FileStream(PrivateFiles.CreateFile($"{path}.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e) when (SharingViolations.Contains(e.HResult))
        {
            await connection.OpenAsync(ct);
            return false;
        }
        catch (DirectoryNotFoundException)
        {
            throw new SqlMirrorException($"the folder {Path.GetDirectoryName(path)} does not exist; create it, or specify another database");
        }

        PrivateFiles.CreateFile(path);
        await connection.OpenAsync(ct);

        // A power failure can lose the last points, but never a part of one. The follower then applies them again.
        await ExecuteAsync("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA journal_size_limit = 67108864", [], ct);
        await ExecuteAsync("PRAGMA cache_size = -32768", [], ct);

        // The query creates the side files, which on Windows get the rights of the folder. An earlier release may have created any of them.
        await QueryAsync("SELECT count(*) FROM sqlite_master", [], ct);
        foreach (var file in SqliteFiles.All(connection, path)) PrivateFiles.TryRestrict(file);
        return true;
    }

    /// <summary>The follower then opens the database again, and loads what it lacks.</summary>
    public override Task KeepLockAsync(CancellationToken ct)
    {
        if (SqliteFiles.FindLost(connection, path) is not { } file) return Task.CompletedTask;
        _hasLostFile = true;
        return Task.FromException(new IOException($"{file} was deleted or replaced while the mirror had it open; the mirror opens it again"));
    }

    public override async Task<ulong> PurgedPointAsync(CancellationToken ct) => await ExistsAsync("mirror_erasures", ct)
        ? (ulong)(long)(await QueryAsync("SELECT coalesce(max(point), 0) FROM mirror_erasures", [], ct))[0][0]
        : 0;

    /// <summary>Deleted content stays in free pages, in the gaps of used ones, and in the write-ahead log.</summary>
    public override async Task<bool> TryPurgeAsync(ulong point, CancellationToken ct)
    {
        if (_vacuumedPoint != point) await ExecuteAsync("VACUUM", [], ct);
        _vacuumedPoint = point;
        if ((await QueryAsync("PRAGMA wal_checkpoint(TRUNCATE)", [], ct))[0][0] is not 0L) return false;
        await ExecuteAsync("CREATE TABLE IF NOT EXISTS mirror_erasures (point integer NOT NULL); DELETE FROM mirror_erasures", [], ct);
        await ExecuteAsync("INSERT INTO mirror_erasures VALUES ($1)", [(long)point], ct);
        return true;
    }

    public override async Task<bool> ExistsAsync(string name, CancellationToken ct) =>
        (await QueryAsync("SELECT 1 FROM sqlite_master WHERE name = $1 COLLATE NOCASE", [name], ct)).Count > 0;

    public override async Task<List<string>> ColumnsOfAsync(string name, CancellationToken ct) =>
        (await QueryAsync("SELECT name FROM pragma_table_info($1) ORDER BY cid", [name], ct)).ConvertAll(row => (string)row[0]);

    /// <summary>SQLite records no dependencies, so only the definitions show them.</summary>
    public override async Task<List<UserView>> DependentsOfAsync(string name, CancellationToken ct)
    {
        var views = await ListUserViewsAsync(ct);
        List<string> readers = [name];
        for (var i = 0; i < readers.Count; i++)
            readers.AddRange([.. views.Where(view => !readers.Contains(view.Name) && view.Reads(readers[i])).Select(view => view.Name)]);
        return views.FindAll(view => readers.IndexOf(view.Name) > 0);
    }

    /// <summary>SQLite resolves the names in a view with each query, so a new column can make one ambiguous.</summary>
    public override async Task<Dictionary<string, string>> FindBrokenViewsAsync(CancellationToken ct)
    {
        var broken = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var view in await ListUserViewsAsync(ct))
        {
            try
            {
                await QueryAsync($"EXPLAIN SELECT * FROM {SqlNames.Quote(view.Name)}", [], ct);
            }
            catch (SqliteException e) when (e.SqliteErrorCode == InvalidSql)
            {
                broken[view.Name] = e.Message;
            }
        }

        return broken;
    }

    public override string ExpressionOf(ViewColumn column)
    {
        var (source, member) = column.Source;
        if (source is ValueSource.Key or ValueSource.Identity) return ExpressionOf(column.Type, "'text'", source, source);
        if (member is null || SqlNames.IsPlain(member))
        {
            var path = member is null ? "'$'" : $"'$.{member}'";
            return ExpressionOf(column.Type, $"json_type({source}, {path})", $"json_extract({source}, {path})", $"{source} -> {path}");
        }

        // A JSON path cannot express every name.
        var expression = ExpressionOf(column.Type, "type", "value", $"{source} -> fullkey");
        return $"(SELECT {expression} FROM json_each({source}) WHERE key = {LiteralOf(member)})";
    }

    public override string ExpressionOf(ColumnType type, string json) =>
        ExpressionOf(type, $"json_type({json})", $"json_extract({json}, '$')", json);

    public override string MemberOf(string column, string member)
    {
        // No encoder escapes these characters, so every version of SQLite finds the name by a path. Only a path keeps the digits of a number.
        if (member.Length > 0 && member.All(c => char.IsAsciiLetterOrDigit(c) || "_-.$~ ".Contains(c, StringComparison.Ordinal)))
            return $"({column} -> '$.\"{member}\"')";
        var json = member.Length > 0 && member.All(c => char.IsLetterOrDigit(c) || c == '_')
            ? $"{column} -> fullkey"
            : "CASE WHEN type IN ('true', 'false', 'null') THEN type WHEN type IN ('object', 'array') THEN value ELSE json_quote(value) END";
        return $"(SELECT {json} FROM json_each({column}) WHERE key = {LiteralOf(member)})";
    }

    public override string TextOf(string json) => $"CAST(json_extract({json}, '$') AS TEXT)";

    public override string LiteralOf(string text) =>
        SqlNames.IsPlain(text) ? $"'{text}'" : $"CAST(x'{Convert.ToHexString(Encoding.UTF8.GetBytes(text))}' AS TEXT)";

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
        try
        {
            // SQLite would leave the log of a replaced file behind, and then apply it to the new file.
            if (_hasLostFile) await ExecuteAsync("PRAGMA wal_checkpoint(TRUNCATE)", [], CancellationToken.None);
        }
        finally
        {
            await base.DisposeAsync();
            if (_lock is not null) await _lock.DisposeAsync();
        }
    }

    protected override async Task ReplaceViewAsync(string name, string query, CancellationToken ct)
    {
        // Dropping a view also drops the triggers that users have put on it.
        var triggers = await QueryAsync("SELECT sql FROM sqlite_master WHERE type = 'trigger' AND tbl_name = $1 COLLATE NOCASE", [name], ct);
        await ExecuteAsync($"DROP VIEW IF EXISTS {SqlNames.Quote(name)}; CREATE VIEW {SqlNames.Quote(name)} AS {query}", [], ct);
        foreach (var trigger in triggers) await ExecuteAsync((string)trigger[0], [], ct);
    }

    protected override async Task<bool> IsMarkedAsync(string table, CancellationToken ct) =>
        (await QueryAsync("SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = $1 AND instr(sql, $2)", [table, Mark], ct)).Count > 0;

    protected override DbParameter ParameterOf(int number, object value) => new SqliteParameter($"${number}", value);

    static string ExpressionOf(ColumnType column, string type, string value, string json) => column switch
    {
        // SQLite has no NaN, and reads a number that is too large as an infinity.
        ColumnType.Number =>
            $"CASE WHEN {type} IN ('integer', 'real') THEN {value} WHEN {value} = 'Infinity' THEN 9e999 WHEN {value} = '-Infinity' THEN -9e999 END",
        ColumnType.Exact => $"CASE WHEN {type} IN ('integer', 'real') THEN {json} END",
        ColumnType.Integer => $"CASE WHEN ({value} GLOB '0' OR {value} GLOB '[1-9]*' OR {value} GLOB '-[1-9]*') "
            + $"AND substr({value}, 2) NOT GLOB '*[^0-9]*' THEN CAST({value} AS NUMERIC) END",

        // The cast makes zip = 10115 true for the text '10115', as in a column of a table.
        ColumnType.Text or ColumnType.Verbatim => $"CAST(CASE WHEN {type} = 'text' THEN {value} END AS TEXT)",
        ColumnType.Time => $"CASE WHEN {value} GLOB '????-??-??T??:??:??*' THEN {UtcOf(value)} END",
        ColumnType.Date => $"CASE WHEN {value} GLOB '????-??-??' THEN date({value}) END",
        ColumnType.Seconds => $"CASE WHEN {value} GLOB '*??:??:??*' AND {value} NOT GLOB '*[^0-9:.-]*' THEN {SecondsOf(value)} END",
        ColumnType.Boolean => $"CASE WHEN {type} IN ('true', 'false') THEN {value} END",
        _ => $"CASE WHEN {type} IN ('object', 'array') THEN {value} END",
    };

    static string TimeOfMs(string unixMs) => Trimmed($"strftime('%Y-%m-%d %H:%M:%f', {unixMs} / 1000.0, 'unixepoch')");

    static string Trimmed(string fraction) => $"rtrim(rtrim({fraction}, '0'), '.')";

    /// <summary>The fraction bypasses datetime(), which would round it.</summary>
    static string UtcOf(string time)
    {
        var offset = $"ltrim(substr({time}, 20), '.0123456789')";
        var fraction = $"replace(substr({time}, 20), {offset}, '')";
        return $"datetime(substr({time}, 1, 19) || {offset}) || {Trimmed(fraction)}";
    }

    /// <summary>Converts [-][d.]hh:mm:ss[.fffffff]. The fraction is appended as text, so that the result equals the same literal.</summary>
    static string SecondsOf(string span)
    {
        var colon = $"instr({span}, ':')";
        var days = $"abs(CAST(substr({span}, 1, {colon} - 3) AS INTEGER))";
        var whole = $"{days} * 86400 + substr({span}, {colon} - 2, 2) * 3600 + substr({span}, {colon} + 1, 2) * 60 + substr({span}, {colon} + 4, 2)";
        return $"iif({span} GLOB '-*', -1, 1) * CAST(({whole}) || substr({span}, {colon} + 6) AS REAL)";
    }

    static object?[] ValuesOf(Row row)
    {
        var json = row.Json.IsEmpty ? null : Encoding.UTF8.GetString(row.Json.Span);
        if (row is EntryRow entry) return [row.Identity, entry.Collection, entry.Key, entry.Position, json, entry.EntryId];
        var grain = (GrainRow)row;
        var changedAt = grain.ChangedAt?.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);
        return [row.Identity, changedAt, grain.Version, grain.StateVersion, json];
    }

    async Task<List<UserView>> ListUserViewsAsync(CancellationToken ct) =>
        (await QueryAsync(UserViews, [], ct)).ConvertAll(row => new UserView((string)row[0], (string)row[1]));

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
