using System.Data.Common;
using System.Text.Json;
using ActorCluster.Sql.Schema;

namespace ActorCluster.Sql.Databases;

/// <summary>The names in which the databases differ, and whether a database has decimals and intervals.</summary>
/// <param name="Time">The type of times.</param>
/// <param name="Json">The type of JSON.</param>
/// <param name="Bytes">The type of bytes.</param>
/// <param name="Find">The function that returns the position of its second text in its first one.</param>
/// <param name="HasRichTypes">Whether it has decimals and intervals.</param>
sealed record SqlTypes(string Time, string Json, string Bytes, string Find, bool HasRichTypes);

/// <summary>One connection, with what differs between the databases. It has one caller at a time. Parameters are named $1, $2 and so on.</summary>
abstract class Database(DbConnection connection) : IAsyncDisposable
{
    /// <summary>The name of a constraint that marks the mirror's tables. Unlike an ID, it survives a dump and a restore.</summary>
    protected const string Mark = "actorcluster_mirror";

    /// <summary>The longest time for which an idle writer may go without <see cref="KeepLockAsync"/>.</summary>
    public static readonly TimeSpan KeepLockInterval = TimeSpan.FromSeconds(10);

    public abstract SqlTypes Types { get; }

    /// <summary>Gets the columns point_time, current_at and lag_seconds of the status view.</summary>
    public abstract string StatusColumns { get; }

    /// <summary>Gets the statement that begins a transaction which writes.</summary>
    public abstract string Begin { get; }

    public bool IsInTransaction { get; private set; }

    /// <summary>Gets a query for the name and the table of each index whose name begins with $1.</summary>
    public abstract string ListIndexes { get; }

    /// <summary>Gets whether <see cref="TryOpenAsync"/> would create the database's files.</summary>
    public virtual bool WouldCreateFiles => false;

    /// <summary>Gets a query for the strings of the JSON array in $2.</summary>
    protected abstract string ElementsOfJsonArray { get; }

    /// <summary>Connects, and takes the lock that the only writer holds until it is disposed or loses it.</summary>
    /// <returns>False if another follower has the lock. The database can then still be read.</returns>
    public abstract Task<bool> TryOpenAsync(CancellationToken ct);

    /// <summary>Fails if the lock has been lost.</summary>
    public virtual Task KeepLockAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>Begins a transaction. Every write needs one, because only a transaction is certain to have the lock.</summary>
    public virtual async Task BeginAsync(CancellationToken ct)
    {
        // A statement that is canceled may have begun it.
        IsInTransaction = true;
        await ExecuteAsync(Begin, [], ct);
    }

    public virtual Task CommitAsync(CancellationToken ct) => EndAsync("COMMIT", ct);

    /// <summary>Rolls back the current transaction, if there is one.</summary>
    public Task RollBackAsync(CancellationToken ct) => IsInTransaction ? EndAsync("ROLLBACK", ct) : Task.CompletedTask;

    /// <summary>Creates what the database needs in addition to the mirror's tables, in the current transaction.</summary>
    public virtual Task PrepareAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>Returns the last point whose erasures have left the files. A database whose files the mirror cannot rewrite never has work.</summary>
    public virtual Task<ulong> PurgedPointAsync(CancellationToken ct) => Task.FromResult(ulong.MaxValue);

    /// <summary>Removes deleted rows from the files, outside a transaction. Returns false if a reader prevents that.</summary>
    public virtual Task<bool> TryPurgeAsync(ulong point, CancellationToken ct) => Task.FromResult(true);

    /// <summary>Returns whether a table, a view or an index has a name.</summary>
    public abstract Task<bool> ExistsAsync(string name, CancellationToken ct);

    /// <summary>Returns the names of a view's columns in their order, or none if it is missing.</summary>
    public abstract Task<List<string>> ColumnsOfAsync(string name, CancellationToken ct);

    /// <summary>Returns the views that read a view, directly or through others, in the order of their names.</summary>
    public abstract Task<List<UserView>> DependentsOfAsync(string name, CancellationToken ct);

    /// <summary>Returns the error of each view that cannot be queried, in a database that lets a change of one view break another.</summary>
    public virtual Task<Dictionary<string, string>> FindBrokenViewsAsync(CancellationToken ct) =>
        Task.FromResult(new Dictionary<string, string>(StringComparer.Ordinal));

    /// <summary>Changes a table or a view in the current transaction, which then blocks its readers.</summary>
    /// <returns>Null, or a description of the readers that have prevented it.</returns>
    public virtual async Task<string?> TryAlterAsync(string name, Func<Task> alter, CancellationToken ct)
    {
        await alter();
        return null;
    }

    /// <summary>Creates or replaces a view, as <see cref="TryAlterAsync"/> does.</summary>
    public Task<string?> TryReplaceViewAsync(string name, string query, CancellationToken ct) =>
        TryAlterAsync(name, () => ReplaceViewAsync(name, query, ct), ct);

    /// <summary>Returns an expression over a key or a column of JSON, which never fails.</summary>
    public abstract string ExpressionOf(ViewColumn column);

    /// <summary>Returns such an expression over an expression for JSON.</summary>
    public abstract string ExpressionOf(ColumnType type, string json);

    /// <summary>Returns an expression for the JSON of a top-level member, which is NULL only if the member is missing.</summary>
    public abstract string MemberOf(string column, string member);

    /// <summary>Returns an expression for a JSON string or number as text.</summary>
    public abstract string TextOf(string json);

    /// <summary>Returns an expression for a text, which none of its characters can end. A view cannot have parameters.</summary>
    public abstract string LiteralOf(string text);

    /// <summary>Inserts rows of one type whose keys the table does not have.</summary>
    public abstract Task InsertAsync(string table, ArraySegment<Row> rows, CancellationToken ct);

    /// <param name="table">The table.</param>
    /// <param name="ranges">The rows to delete.</param>
    /// <param name="hasEntryIds">Whether the table has the column entry_id.</param>
    /// <param name="kind">The value of the table's column kind, or null if it has none.</param>
    /// <param name="ct">Cancels the statement.</param>
    public abstract Task DeleteAsync(string table, List<RowRange> ranges, bool hasEntryIds, string? kind, CancellationToken ct);

    /// <summary>Returns those of some grains of a kind that have a row in mirror_rejected.</summary>
    public async Task<HashSet<string>> FindRejectedAsync(string kind, string[] identities, CancellationToken ct)
    {
        var sql = $"SELECT DISTINCT identity FROM mirror_rejected WHERE kind = $1 AND identity IN ({ElementsOfJsonArray})";
        return [.. (await QueryAsync(sql, [kind, JsonSerializer.Serialize(identities)], ct)).Select(row => (string)row[0])];
    }

    /// <summary>Returns why an insert has failed if a row's values were the cause, and otherwise null.</summary>
    public abstract string? RejectionOf(DbException error);

    public async Task<int> ExecuteAsync(string sql, object?[] values, CancellationToken ct)
    {
        await using var command = CommandOf(sql, values);
        return await command.ExecuteNonQueryAsync(ct);
    }

    public async Task<List<object[]>> QueryAsync(string sql, object[] values, CancellationToken ct)
    {
        await using var command = CommandOf(sql, values);
        await using var reader = await command.ExecuteReaderAsync(ct);
        var rows = new List<object[]>();
        while (await reader.ReadAsync(ct))
        {
            rows.Add(new object[reader.FieldCount]);
            reader.GetValues(rows[^1]);
        }

        return rows;
    }

    /// <exception cref="SqlMirrorException">The name is taken.</exception>
    public async Task CreateTableAsync(string name, string columns, CancellationToken ct)
    {
        await RequireFreeAsync(name, ct);
        await ExecuteAsync($"CREATE TABLE {SqlNames.Quote(name)} ({columns}, CONSTRAINT {Mark} CHECK (1 = 1))", [], ct);
    }

    /// <exception cref="SqlMirrorException">The name is taken.</exception>
    public async Task RequireFreeAsync(string name, CancellationToken ct)
    {
        if (await ExistsAsync(name, ct))
            throw new SqlMirrorException($"the database has '{name}', which the mirror did not create; rename it, or use another database or schema");
    }

    /// <exception cref="SqlMirrorException">The table is missing, or the mirror did not create it.</exception>
    public async Task RequireOwnTableAsync(string name, CancellationToken ct)
    {
        if (!await IsMarkedAsync(name, ct))
            throw new SqlMirrorException($"table '{name}' is missing, or the mirror did not create it; use an empty database or schema");
    }

    public virtual ValueTask DisposeAsync() => connection.DisposeAsync();

    protected abstract Task ReplaceViewAsync(string name, string query, CancellationToken ct);

    protected abstract Task<bool> IsMarkedAsync(string table, CancellationToken ct);

    protected abstract DbParameter ParameterOf(int number, object value);

    protected virtual DbCommand CommandOf(string sql, object?[] values)
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (index, value) in values.Index()) command.Parameters.Add(ParameterOf(index + 1, value ?? DBNull.Value));
        return command;
    }

    async Task EndAsync(string statement, CancellationToken ct)
    {
        await ExecuteAsync(statement, [], ct);
        IsInTransaction = false;
    }
}
