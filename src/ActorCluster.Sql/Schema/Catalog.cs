using System.Text.Json;
using ActorCluster.Sql.Databases;

namespace ActorCluster.Sql.Schema;

/// <summary>Creates the tables and views of kinds, and keeps their names in the database. It is invalid after a transaction has failed.</summary>
sealed class Catalog(Database database)
{
    static readonly string[] ReservedPrefixes = ["mirror_", "sqlite_", "pg_"];

    readonly Dictionary<string, MirroredKind> _kinds = new(StringComparer.Ordinal);

    public IEnumerable<MirroredKind> Kinds => _kinds.Values;

    /// <exception cref="SqlMirrorException">A table has been dropped or replaced.</exception>
    public async Task LoadAsync(CancellationToken ct)
    {
        foreach (var row in await database.QueryAsync("SELECT kind, name, grains_table, entries_table, notes FROM mirror_kinds", [], ct))
        {
            var kind = new MirroredKind((string)row[0], (string)row[1]) { HasGrains = row[2] is string, HasEntries = row[3] is string };
            kind.Notes.UnionWith(((string)row[4]).Split('\n', StringSplitOptions.RemoveEmptyEntries));
            kind.Stored = (kind.HasGrains, kind.HasEntries, (string)row[4]);
            if (kind.HasGrains) await database.RequireOwnTableAsync(kind.Grains, ct);
            if (kind.HasEntries) await database.RequireOwnTableAsync(kind.Entries, ct);
            kind.HasView = kind.HasGrains && await database.ExistsAsync(kind.Name, ct);
            _kinds[kind.Kind] = kind;
        }

        foreach (var row in await database.QueryAsync("SELECT kind, name, member, type FROM mirror_columns ORDER BY ordinal", [], ct))
            _kinds[(string)row[0]].Columns.All.Add(new ViewColumn((string)row[1], (string)row[2], Enum.Parse<ColumnType>((string)row[3])));
    }

    /// <summary>Returns a kind, and gives it a name if it is new.</summary>
    public MirroredKind Of(string kind)
    {
        if (_kinds.TryGetValue(kind, out var known)) return known;
        var stem = SqlNames.Of(kind);
        if (char.IsDigit(stem[0]) || ReservedPrefixes.Any(prefix => $"{stem}_".StartsWith(prefix, StringComparison.Ordinal))) stem = $"kind_{stem}";
        var name = SqlNames.Unique([stem], kind, SqlNames.MaxBytes - MirroredKind.EntriesSuffix.Length, IsTaken);
        return _kinds[kind] = new MirroredKind(kind, name);
    }

    public async Task EnsureTableAsync(MirroredKind kind, bool isEntries, CancellationToken ct)
    {
        var types = database.Types;
        if (!kind.HasGrains)
        {
            await database.CreateTableAsync(kind.Grains, $"""
                identity text NOT NULL PRIMARY KEY, changed_at {types.Time}, version bigint NOT NULL, state_version bigint NOT NULL,
                state {types.Json}
                """, ct);
            kind.HasGrains = true;
        }

        if (!isEntries || kind.HasEntries) return;
        await database.CreateTableAsync(kind.Entries, $"""
            identity text NOT NULL, collection text NOT NULL, key text, position bigint, value {types.Json}, entry_id {types.Bytes} NOT NULL,
            PRIMARY KEY (identity, entry_id)
            """, ct);
        kind.HasEntries = true;
    }

    /// <summary>Extends the views, and stores what has changed. Replacing a view blocks its readers, so this is the last step of a point.</summary>
    public async Task SaveAsync(CancellationToken ct)
    {
        foreach (var kind in _kinds.Values)
        {
            var added = kind.Columns.Extend(database.Types.HasDecimals);
            if (kind.Columns.IsIncomplete)
                kind.Note($"some members have no column, because there are more than {ViewColumns.MaxColumns} or their names are too long");
            foreach (var names in kind.Columns.Mixed)
                kind.Note($"the member {JsonSerializer.Serialize(names.Key)} has several types, in the columns {string.Join(", ", names)}");
            foreach (var column in added)
            {
                object[] values = [kind.Kind, (long)kind.Columns.All.IndexOf(column), column.Name, column.Member, column.Type.ToString()];
                await database.ExecuteAsync("INSERT INTO mirror_columns VALUES ($1, $2, $3, $4, $5)", values, ct);
            }

            if (kind.HasGrains && (added.Count > 0 || !kind.HasView)) await WriteViewAsync(kind, ct);
            var current = (kind.HasGrains, kind.HasEntries, Notes: string.Join('\n', kind.Notes));
            if (kind.Stored == current) continue;
            await database.ExecuteAsync(
                "INSERT INTO mirror_kinds VALUES ($1, $2, nullif($3, ''), nullif($4, ''), $5) ON CONFLICT (kind) DO UPDATE "
                    + "SET grains_table = excluded.grains_table, entries_table = excluded.entries_table, notes = excluded.notes",
                [kind.Kind, kind.Name, kind.HasGrains ? kind.Grains : "", kind.HasEntries ? kind.Entries : "", current.Notes], ct);
            kind.Stored = current;
        }
    }

    async Task WriteViewAsync(MirroredKind kind, CancellationToken ct)
    {
        if (!kind.HasView) await database.RequireFreeAsync(kind.Name, ct);
        var columns = kind.Columns.All.Select(column => $",\n  {database.ExpressionOf(column)} AS {SqlNames.Quote(column.Name)}");
        var query = $"SELECT identity, changed_at, state_version{string.Concat(columns)}\nFROM {SqlNames.Quote(kind.Grains)}";
        await database.ReplaceViewAsync(kind.Name, query, ct);
        kind.HasView = true;
    }

    bool IsTaken(string name)
    {
        string[] names = [name, name + MirroredKind.GrainsSuffix, name + MirroredKind.EntriesSuffix];
        return _kinds.Values.Any(kind => names.Intersect([kind.Name, kind.Grains, kind.Entries], StringComparer.Ordinal).Any());
    }
}
