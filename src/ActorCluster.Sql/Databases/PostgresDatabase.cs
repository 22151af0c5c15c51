using System.Data.Common;
using ActorCluster.Sql.Schema;
using Npgsql;
using NpgsqlTypes;

namespace ActorCluster.Sql.Databases;

/// <summary>The current schema of a PostgreSQL database.</summary>
sealed class PostgresDatabase(NpgsqlConnection connection, PostgresLock writerLock) : Database(connection)
{
    const string InSchema = "relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema())";
    const string IdOfName = $"SELECT oid FROM pg_class WHERE relname = $1 AND {InSchema}";

    /// <summary>A view depends on others through its rule of the type SELECT. It can be in any schema.</summary>
    const string Dependents = $"""
        WITH RECURSIVE reader (id) AS (
          {IdOfName}
          UNION
          SELECT ev_class FROM reader JOIN pg_depend ON refobjid = id JOIN pg_rewrite ON pg_rewrite.oid = objid
          WHERE refclassid = 'pg_class'::regclass AND classid = 'pg_rewrite'::regclass AND ev_type = '1')
        SELECT id::regclass::text, coalesce(pg_get_viewdef(id), '') FROM reader WHERE id <> ({IdOfName}) ORDER BY 1
        """;

    /// <summary>Describes the transactions that have used a view and are not about to end. Other users' start times are hidden.</summary>
    const string Blockers = $"""
        SELECT string_agg(DISTINCT format('process %s (%s, user %s)', pid, application_name, usename), ', ')
        FROM pg_locks JOIN pg_stat_activity USING (pid)
        WHERE relation = ({IdOfName}) AND datname = current_database()
          AND granted AND pid <> pg_backend_pid() AND coalesce(xact_start < clock_timestamp() - interval '500ms', $2)
        """;

    string _schema = "";

    public override SqlTypes Types { get; } = new("timestamptz", "jsonb", "bytea", "strpos", HasRichTypes: true);

    public override string StatusColumns => "to_timestamp(point_ms / 1000.0) AS point_time, to_timestamp(current_ms / 1000.0) AS current_at, "
        + "round(extract(epoch FROM clock_timestamp())::numeric - current_ms / 1000.0, 3) AS lag_seconds";

    /// <summary>
    /// The connection's defaults could make the transaction fail for a conflict with a reader, and a first load can take longer than any timeout.
    /// The settings are local, because a pooler would pass those of the session on to other clients.
    /// </summary>
    public override string Begin => $"BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL search_path = {_schema}; SET LOCAL statement_timeout = 0; "
        + "SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL jit = off";

    public override string ListIndexes =>
        "SELECT indexname::text, tablename::text FROM pg_indexes WHERE schemaname = current_schema() AND starts_with(indexname, $1)";

    protected override string ElementsOfJsonArray => "SELECT jsonb_array_elements_text($2::jsonb)";

    public override async Task<bool> TryOpenAsync(CancellationToken ct)
    {
        await connection.OpenAsync(ct);
        var settings = (await QueryAsync("SELECT current_schema()::text, current_setting('server_encoding')", [], ct))[0];
        if (settings[0] is not string schema) throw new SqlMirrorException("no schema of the connection's search path exists; create one");
        if (settings[1] is not "UTF8") throw new SqlMirrorException($"the database has the encoding {settings[1]}; expected UTF8");
        _schema = $"\"{schema.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
        return await writerLock.TryTakeAsync(this, ct);
    }

    public override async Task KeepLockAsync(CancellationToken ct)
    {
        if (!writerLock.HasLease || IsInTransaction) return;
        await BeginAsync(ct);
        await base.CommitAsync(ct);
    }

    public override async Task BeginAsync(CancellationToken ct)
    {
        await base.BeginAsync(ct);
        await writerLock.EnterAsync(this, ct);
    }

    /// <summary>A transaction can last longer than a lease.</summary>
    public override async Task CommitAsync(CancellationToken ct)
    {
        await writerLock.RenewAsync(this, ct);
        await base.CommitAsync(ct);
    }

    public override async Task PrepareAsync(CancellationToken ct)
    {
        const string functions = "SELECT proname::text FROM pg_proc JOIN pg_namespace ON pg_namespace.oid = pronamespace "
            + "WHERE nspname = current_schema() AND proname = ANY($1::name[])";
        var present = await QueryAsync(functions, [PostgresFunctions.All.Keys.ToArray()], ct);
        foreach (var name in PostgresFunctions.All.Keys.Except(present.Select(row => (string)row[0])))
            await ExecuteAsync(PostgresFunctions.All[name], [], ct);

        // A publication, such as one for all tables, rejects deletions from a table that has neither a key nor this setting.
        const string table = "mirror_rejected";
        if (await QueryAsync($"SELECT 1 FROM pg_class WHERE relname = $1 AND {InSchema} AND relreplident = 'd'", [table], ct) is [_])
            await TryAlterAsync(table, () => ExecuteAsync($"ALTER TABLE {table} REPLICA IDENTITY FULL", [], ct), ct);
    }

    public override async Task<bool> ExistsAsync(string name, CancellationToken ct) =>
        (await QueryAsync($"SELECT 1 FROM pg_class WHERE relname = $1 AND {InSchema}", [name], ct)).Count > 0;

    public override async Task<List<string>> ColumnsOfAsync(string name, CancellationToken ct)
    {
        const string columns = $"SELECT attname::text FROM pg_attribute WHERE attrelid = ({IdOfName}) AND attnum > 0 ORDER BY attnum";
        return (await QueryAsync(columns, [name], ct)).ConvertAll(row => (string)row[0]);
    }

    public override async Task<List<UserView>> DependentsOfAsync(string name, CancellationToken ct) =>
        (await QueryAsync(Dependents, [name], ct)).ConvertAll(row => new UserView((string)row[0], (string)row[1]));

    /// <summary>New queries of a table or a view wait behind a statement that waits to change it, so an attempt is short or skipped.</summary>
    public override async Task<string?> TryAlterAsync(string name, Func<Task> alter, CancellationToken ct)
    {
        if (await BlockersOfAsync(name, includesHidden: false, ct) is { } blockers) return blockers;
        await ExecuteAsync("SAVEPOINT altering; SET LOCAL lock_timeout = '500ms'", [], ct);
        try
        {
            await alter();
            await ExecuteAsync("SET LOCAL lock_timeout = DEFAULT; RELEASE altering", [], ct);
            return null;
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected)
        {
            await ExecuteAsync("ROLLBACK TO altering; RELEASE altering", [], ct);
            return await BlockersOfAsync(name, includesHidden: true, ct) ?? "queries that have ended since";
        }
    }

    public override string ExpressionOf(ViewColumn column)
    {
        var (source, member) = column.Source;
        if (source is ValueSource.Key or ValueSource.Identity) return ExpressionOf(column.Type, "'string'", source, source);
        if (member is null) return ExpressionOf(column.Type, source);
        var json = MemberOf(source, member);
        return ExpressionOf(column.Type, $"jsonb_typeof({json})", $"({source} ->> {LiteralOf(member)})", json);
    }

    public override string ExpressionOf(ColumnType type, string json) =>
        ExpressionOf(type, $"jsonb_typeof({json})", TextOf(json), json);

    public override string MemberOf(string column, string member) => $"({column} -> {LiteralOf(member)})";

    public override string TextOf(string json) => $"({json} #>> '{{}}')";

    public override string LiteralOf(string text) =>
        SqlNames.IsPlain(text) ? $"'{text}'" : $"E'{string.Concat(text.EnumerateRunes().Select(rune => $"\\U{rune.Value:X8}"))}'";

    public override async Task InsertAsync(string table, ArraySegment<Row> rows, CancellationToken ct)
    {
        var columns = rows[0] is GrainRow ? GrainRow.Columns : EntryRow.Columns;
        await using var copy = await connection.BeginBinaryImportAsync($"COPY {SqlNames.Quote(table)} ({columns}) FROM STDIN (FORMAT BINARY)", ct);
        copy.Timeout = Timeout.InfiniteTimeSpan;
        foreach (var row in rows)
        {
            await copy.StartRowAsync(ct);
            await copy.WriteAsync(row.Identity, NpgsqlDbType.Text, ct);
            if (row is GrainRow grain)
            {
                await (grain.ChangedAt is { } time ? copy.WriteAsync(time.UtcDateTime, NpgsqlDbType.TimestampTz, ct) : copy.WriteNullAsync(ct));
                await copy.WriteAsync(grain.Version, NpgsqlDbType.Bigint, ct);
                await copy.WriteAsync(grain.StateVersion, NpgsqlDbType.Bigint, ct);
            }
            else if (row is EntryRow entry)
            {
                await copy.WriteAsync(entry.Collection, NpgsqlDbType.Text, ct);
                await (entry.Key is { } key ? copy.WriteAsync(key, NpgsqlDbType.Text, ct) : copy.WriteNullAsync(ct));
                await (entry.Position is { } position ? copy.WriteAsync(position, NpgsqlDbType.Bigint, ct) : copy.WriteNullAsync(ct));
            }

            await (row.Json.IsEmpty ? copy.WriteNullAsync(ct) : copy.WriteAsync(row.Json, NpgsqlDbType.Jsonb, ct));
            if (row is EntryRow) await copy.WriteAsync(row.EntryId, NpgsqlDbType.Bytea, ct);
        }

        await copy.CompleteAsync(ct);
    }

    public override async Task DeleteAsync(string table, List<RowRange> ranges, bool hasEntryIds, string? kind, CancellationToken ct)
    {
        var identities = ranges.Select(range => range.Identity).ToArray();
        if (!hasEntryIds)
        {
            await ExecuteAsync($"DELETE FROM {SqlNames.Quote(table)} WHERE identity = ANY($1)", [identities], ct);
            return;
        }

        // With a statement for each range, the planner cannot choose a join that compares every range with every entry of its grain.
        await using var batch = connection.CreateBatch();
        batch.Timeout = 0;
        var sql = $"DELETE FROM {SqlNames.Quote(table)} WHERE identity = $1 AND entry_id >= $2 AND entry_id < $3";
        if (kind is not null) sql += " AND kind = $4";
        foreach (var range in ranges)
        {
            var command = new NpgsqlBatchCommand(sql);
            object[] values = kind is null ? [range.Identity, range.From, range.To] : [range.Identity, range.From, range.To, kind];
            foreach (var value in values) command.Parameters.Add(new NpgsqlParameter { Value = value });
            batch.BatchCommands.Add(command);
        }

        await batch.ExecuteNonQueryAsync(ct);
    }

    /// <summary>The classes are data exceptions, constraint violations and program limits. The error's detail would quote the row.</summary>
    public override string? RejectionOf(DbException error) =>
        error is PostgresException { SqlState: ['2', '2' or '3', ..] or ['5', '4', ..] } rejected ? rejected.MessageText : null;

    public override async ValueTask DisposeAsync()
    {
        await writerLock.ReleaseAsync(this);
        await base.DisposeAsync();
    }

    protected override async Task ReplaceViewAsync(string name, string query, CancellationToken ct)
    {
        var view = SqlNames.Quote(name);
        if (await QueryAsync($"{IdOfName} AND NOT pg_has_role(relowner, 'USAGE')", [name], ct) is [_])
        {
            throw new SqlMirrorException(
                $"the view {name} needs a new definition, but belongs to another role; run ALTER VIEW {view} OWNER TO with the mirror's user");
        }

        // Replacing a view resets its options, such as security_invoker. The first statement only locks it, so that they cannot change.
        await ExecuteAsync($"ALTER VIEW IF EXISTS {view} ALTER identity DROP DEFAULT", [], ct);
        var options = await QueryAsync($"SELECT unnest(reloptions) FROM pg_class WHERE relname = $1 AND {InSchema}", [name], ct);
        var with = options.Count > 0 ? $"WITH ({string.Join(", ", options.Select(row => row[0]))})" : "";
        try
        {
            await ExecuteAsync($"CREATE OR REPLACE VIEW {view} {with} AS {query}", [], ct);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InvalidTableDefinition)
        {
            throw new SqlMirrorException($"the view {name} needs a new definition, but has been edited: {e.MessageText}; drop or rename that view");
        }
    }

    /// <summary>A first load can take longer than any timeout, such as that of a user's data source.</summary>
    protected override DbCommand CommandOf(string sql, object?[] values)
    {
        var command = base.CommandOf(sql, values);
        command.CommandTimeout = 0;
        return command;
    }

    protected override async Task<bool> IsMarkedAsync(string table, CancellationToken ct) => (await QueryAsync(
        $"SELECT 1 FROM pg_constraint JOIN pg_class ON pg_class.oid = conrelid WHERE conname = $1 AND relname = $2 AND {InSchema}",
        [Mark, table], ct)).Count > 0;

    protected override DbParameter ParameterOf(int number, object value) => new NpgsqlParameter { Value = value };

    static string ExpressionOf(ColumnType column, string type, string text, string json) => column switch
    {
        ColumnType.Number => $"CASE WHEN {type} = 'number' OR {text} IN ('NaN', 'Infinity', '-Infinity') THEN {text}::numeric END",
        ColumnType.Integer =>
            $"CASE WHEN {text} ~ '{ValueTypes.IntegerPattern}' AND length({text}) <= {ValueTypes.LongestBytes} THEN {text}::numeric END",
        ColumnType.Text or ColumnType.Verbatim => $"CASE WHEN {type} = 'string' THEN {text} END",
        ColumnType.Time => $"mirror_time({text}, true)",
        ColumnType.Date => $"mirror_date({text})",
        ColumnType.Interval => $"mirror_interval({text})",
        ColumnType.Seconds => $"extract(epoch FROM mirror_interval({text}))",
        ColumnType.Boolean => $"CASE WHEN {type} = 'boolean' THEN {text}::boolean END",
        _ => $"CASE WHEN {type} IN ('object', 'array') THEN {json} END",
    };

    async Task<string?> BlockersOfAsync(string view, bool includesHidden, CancellationToken ct)
    {
        // A transaction otherwise keeps its first view of pg_stat_activity.
        await ExecuteAsync("SELECT pg_stat_clear_snapshot()", [], ct);
        return (await QueryAsync(Blockers, [view, includesHidden], ct))[0][0] as string;
    }
}
