using ActorCluster.Sql.Databases;

namespace ActorCluster.Sql.Following;

/// <summary>The row of mirror_state, which changes in the same transaction as the rows that it describes.</summary>
/// <param name="ClusterId">The cluster whose archive the database mirrors.</param>
/// <param name="Point">The number of the point that the tables hold, or 0.</param>
/// <param name="PointHash">Identifies that point.</param>
/// <param name="Settings">Identifies the settings with which the rows were written.</param>
/// <param name="PointMs">The time of that point, or 0.</param>
/// <param name="CurrentMs">The last time at which the tables were known to hold the newest point, or 0.</param>
/// <param name="RejectedRows">The number of rows in mirror_rejected.</param>
sealed record MirrorState(string ClusterId, long Point, string PointHash, string Settings, long PointMs, long CurrentMs, long RejectedRows)
{
    /// <summary>A database of the earlier format gets the current one with the point that converts its views.</summary>
    const long Format = 3, StoredViewsFormat = 2;

    /// <summary>Reads the row. In a new database, it first creates the mirror's own tables.</summary>
    /// <exception cref="SqlMirrorException">Another program or a later release has created them.</exception>
    public static async Task<MirrorState> OpenAsync(Database database, CancellationToken ct)
    {
        if (!await database.ExistsAsync("mirror_state", ct)) await CreateAsync(database, ct);
        await database.RequireOwnTableAsync("mirror_state", ct);
        if (await database.QueryAsync("SELECT format FROM mirror_state", [], ct) is not [[Format or StoredViewsFormat]])
            throw new SqlMirrorException("mirror_state does not have one row of a known format; use a newer version, or an empty database");
        foreach (var table in (string[])["mirror_kinds", "mirror_columns", "mirror_rejected"]) await database.RequireOwnTableAsync(table, ct);
        await database.BeginAsync(ct);
        await EnsureTableAsync(database, "mirror_schemas", $"kind text NOT NULL PRIMARY KEY, definition {database.Types.Bytes} NOT NULL", ct);
        await EnsureTableAsync(database, "mirror_views", "name text NOT NULL PRIMARY KEY, query_hash text NOT NULL, noted_fields text NOT NULL", ct);
        await database.PrepareAsync(ct);
        await database.CommitAsync(ct);
        return await ReadAsync(database, ct);
    }

    /// <summary>Reads the row that another follower writes, or returns null if that one has not created it yet.</summary>
    public static async Task<MirrorState?> PeekAsync(Database database, CancellationToken ct) =>
        await database.ExistsAsync("mirror_state", ct) ? await ReadAsync(database, ct) : null;

    /// <summary>Replaces the row, and clears its error. The condition stops a writer that has lost its lock and not noticed yet.</summary>
    /// <exception cref="IOException">Another follower has changed the row.</exception>
    public async Task SaveAsync(Database database, MirrorState before, CancellationToken ct)
    {
        var changed = await database.ExecuteAsync("""
            UPDATE mirror_state
            SET cluster_id = $1, point = $2, point_hash = $3, settings = $4, point_ms = $5, current_ms = $6, rejected_rows = $7, error = NULL,
              format = $10
            WHERE point_hash = $8 AND settings = $9
            """, [ClusterId, Point, PointHash, Settings, PointMs, CurrentMs, RejectedRows, before.PointHash, before.Settings, Format], ct);
        if (changed != 1) throw new IOException("another follower has written to the database");
    }

    static async Task<MirrorState> ReadAsync(Database database, CancellationToken ct)
    {
        const string columns = "cluster_id, point, point_hash, settings, coalesce(point_ms, 0), coalesce(current_ms, 0), rejected_rows";
        var row = (await database.QueryAsync($"SELECT {columns} FROM mirror_state", [], ct))[0];
        return new((string)row[0], (long)row[1], (string)row[2], (string)row[3], (long)row[4], (long)row[5], (long)row[6]);
    }

    /// <summary>Creates a table that a database of release 0.6.0 lacks.</summary>
    static async Task EnsureTableAsync(Database database, string name, string columns, CancellationToken ct)
    {
        if (await database.ExistsAsync(name, ct)) await database.RequireOwnTableAsync(name, ct);
        else await database.CreateTableAsync(name, columns, ct);
    }

    static async Task CreateAsync(Database database, CancellationToken ct)
    {
        await database.BeginAsync(ct);
        await database.CreateTableAsync("mirror_state", """
            format bigint NOT NULL PRIMARY KEY, cluster_id text NOT NULL, point bigint NOT NULL, point_hash text NOT NULL, settings text NOT NULL,
            point_ms bigint, current_ms bigint, rejected_rows bigint NOT NULL, error text
            """, ct);
        await database.CreateTableAsync(
            "mirror_kinds", "kind text NOT NULL PRIMARY KEY, name text NOT NULL, grains_table text, entries_table text, notes text NOT NULL", ct);
        await database.CreateTableAsync("mirror_columns", """
            kind text NOT NULL, collection text, view_name text NOT NULL, ordinal bigint NOT NULL, name text NOT NULL, source text NOT NULL,
            member text, type text NOT NULL, PRIMARY KEY (view_name, ordinal)
            """, ct);

        // It has no index, because a row can be rejected for a key that is too long for one.
        await database.CreateTableAsync("mirror_rejected", $"""
            kind text NOT NULL, identity text NOT NULL, collection text, key text, reason text NOT NULL, entry_id {database.Types.Bytes} NOT NULL
            """, ct);
        await database.ExecuteAsync("INSERT INTO mirror_state VALUES ($1, '', 0, '', '', NULL, NULL, 0, NULL)", [Format], ct);
        await database.RequireFreeAsync("mirror_status", ct);
        await database.CommitAsync(ct);
    }
}
