using System.Data;
using System.Runtime.CompilerServices;
using Npgsql;

namespace ActorCluster.Sql.Databases;

/// <summary>
/// Makes a follower the only writer of a schema. Invariant: each transaction that writes holds the schema's advisory lock. With a session of its
/// own, the follower keeps that lock until its process ends. A pooler's sessions outlive their clients, and it cannot pause during a transaction,
/// so behind one the lock ends with each transaction, and a lease in a table keeps other followers away in between.
/// </summary>
/// <param name="connection">The writer's connection.</param>
/// <param name="keepsSessions">Whether the connection comes from a pool in this process.</param>
/// <param name="owner">Identifies the follower, so that it need not wait for its own lease after losing a connection.</param>
sealed class PostgresLock(NpgsqlConnection connection, bool keepsSessions, string owner)
{
    const string Table = "mirror_lease";

    /// <summary>The keys of the lock: "ACmr" in ASCII, and the schema. Every release uses these, so they also exclude those without leases.</summary>
    const string Keys = "(x'41436d72'::int, oid::int) FROM pg_namespace WHERE nspname = current_schema()";

    /// <summary>Three times <see cref="Database.KeepLockInterval"/>.</summary>
    const int LeaseSeconds = 30;

    static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The probes make the server release the lock of a follower whose machine has vanished.</summary>
    static readonly string[] Probes = ["tcp_keepalives_idle = 20", "tcp_keepalives_interval = 5", "tcp_keepalives_count = 4"];

    bool _hasSessionLock;
    bool _isLost;

    public bool HasLease { get; private set; }

    /// <returns>False if another follower has the lock or the lease.</returns>
    public async Task<bool> TryTakeAsync(Database database, CancellationToken ct)
    {
        // A follower that waits must not take the lock between the transactions of the lease's owner.
        if (await IsLeasedAsync(database, ct)) return false;

        // A pooler invents the process ID that it reports to its clients.
        var isPooled = keepsSessions || (int)(await database.QueryAsync("SELECT pg_backend_pid()", [], ct))[0][0] != connection.ProcessID;
        await database.BeginAsync(ct);
        await database.ExecuteAsync(ProbesFor(isPooled ? "LOCAL" : "SESSION"), [], ct);
        var isLocked = await database.QueryAsync($"SELECT pg_try_advisory{(isPooled ? "_xact" : "")}_lock{Keys}", [], ct) is [[true]];
        _hasSessionLock = isLocked && !isPooled;
        var isTaken = isLocked && !await IsLeasedAsync(database, ct);
        if (isTaken) await ReplaceLeaseAsync(database, isPooled, ct);
        await database.CommitAsync(ct);
        return isTaken;
    }

    /// <summary>Takes the lock for the transaction that has just begun, unless the session has it.</summary>
    /// <exception cref="IOException">Another follower has the lock or the lease.</exception>
    public async Task EnterAsync(Database database, CancellationToken ct)
    {
        if (!HasLease) return;
        if (_isLost) throw Lose();
        try
        {
            // A follower that checks the lease holds the lock for a moment, and one on a direct connection for as long as it runs.
            var take = $"SET LOCAL lock_timeout = '2s'; SELECT pg_advisory_xact_lock{Keys}; SET LOCAL lock_timeout = DEFAULT";
            await database.ExecuteAsync($"{ProbesFor("LOCAL")}; {take}", [], ct);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            throw Lose();
        }

        await RenewAsync(database, ct);
    }

    /// <summary>Extends the lease in the current transaction. One that has expired is still valid until another follower has deleted it.</summary>
    /// <exception cref="IOException">Another follower has done that.</exception>
    public async Task RenewAsync(Database database, CancellationToken ct)
    {
        if (HasLease && await database.ExecuteAsync($"UPDATE {Table} SET renewed_at = clock_timestamp() WHERE owner = $1", [owner], ct) == 0)
            throw Lose();
    }

    /// <summary>Lets the next follower begin immediately. After a failure, the lock ends with the connection, and the lease expires.</summary>
    public async Task ReleaseAsync(Database database)
    {
        using var timeout = new CancellationTokenSource(ReleaseTimeout);
        if (connection.State == ConnectionState.Open && (HasLease || _hasSessionLock)) await TryAsync();

        // A lease outlasts its connection, which a canceled statement or a restart of the pooler can break.
        if (connection.State != ConnectionState.Open && HasLease) await TryAsync();

        ConfiguredTaskAwaitable TryAsync() => ReleaseAsync(database, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    static string ProbesFor(string scope) => string.Join("; ", Probes.Select(probe => $"SET {scope} {probe}"));

    /// <summary>The server's clock decides. A lease from its future expires too, because that clock can be set back.</summary>
    async Task<bool> IsLeasedAsync(Database database, CancellationToken ct)
    {
        if (!await database.ExistsAsync(Table, ct)) return false;
        await database.RequireOwnTableAsync(Table, ct);
        var leases = $"SELECT 1 FROM {Table} WHERE owner <> $1 AND abs(extract(epoch FROM clock_timestamp() - renewed_at)) < {LeaseSeconds}";
        return (await database.QueryAsync(leases, [owner], ct)).Count > 0;
    }

    async Task ReplaceLeaseAsync(Database database, bool isPooled, CancellationToken ct)
    {
        if (await database.ExistsAsync(Table, ct)) await database.ExecuteAsync($"DELETE FROM {Table}", [], ct);
        else if (isPooled) await database.CreateTableAsync(Table, "owner text NOT NULL PRIMARY KEY, renewed_at timestamptz NOT NULL", ct);
        if (!isPooled) return;
        await database.ExecuteAsync($"INSERT INTO {Table} VALUES ($1, clock_timestamp())", [owner], ct);
        HasLease = true;
    }

    IOException Lose()
    {
        _isLost = true;
        return new IOException("another follower has taken over the database; this one waits until that one stops");
    }

    async Task ReleaseAsync(Database database, CancellationToken ct)
    {
        if (connection.State == ConnectionState.Open) await database.RollBackAsync(ct);
        else await connection.OpenAsync(ct);
        var release = HasLease
            ? $"{database.Begin}; DELETE FROM {Table} WHERE owner = {database.LiteralOf(owner)}; COMMIT"
            : "SELECT pg_advisory_unlock_all()";
        await database.ExecuteAsync(release, [], ct);
    }
}
