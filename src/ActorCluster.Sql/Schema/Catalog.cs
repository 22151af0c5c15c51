using System.Text.Json;
using ActorCluster.Sql.Databases;

namespace ActorCluster.Sql.Schema;

/// <summary>Creates the tables and views of kinds, and keeps their names in the database. It is invalid after a transaction has failed.</summary>
sealed class Catalog(Database database)
{
    /// <summary>A grain can derive the names of its collections from data, so a kind can have any number of them.</summary>
    const int MaxCollectionViews = 50;

    static readonly string[] ReservedPrefixes = ["mirror_", "sqlite_", "pg_"];

    readonly Dictionary<string, MirroredKind> _kinds = new(StringComparer.Ordinal);
    readonly List<(MirroredKind Kind, View View)> _blocked = [];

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
            kind.States.WasCreated = kind.HasGrains;
            _kinds[kind.Kind] = kind;
        }

        const string columns = "SELECT kind, collection, view_name, name, source, member, type FROM mirror_columns ORDER BY ordinal";
        foreach (var row in await database.QueryAsync(columns, [], ct))
        {
            var kind = _kinds[(string)row[0]];
            var view = kind.States;
            if (row[1] is string collection && !kind.Collections.TryGetValue(collection, out view))
                kind.Collections[collection] = view = new View((string)row[2], collection) { WasCreated = true };
            view.Columns.Add(new((string)row[3], new ValueSource((string)row[4], row[5] as string), Enum.Parse<ColumnType>((string)row[6])));
        }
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

    /// <summary>Returns the view of a collection, or null if the kind has too many. No name of a kind has two underscores between words.</summary>
    public View? ViewOf(MirroredKind kind, string collection)
    {
        if (kind.Collections.TryGetValue(collection, out var known)) return known;
        if (kind.Collections.Count < MaxCollectionViews)
        {
            var name = SqlNames.Unique([$"{kind.Name}__{SqlNames.Of(collection)}"], $"{kind.Kind}/{collection}", SqlNames.MaxBytes, IsTaken);
            return kind.Collections[collection] = new View(name, collection);
        }

        kind.Note($"some collections have no view, because there are more than {MaxCollectionViews}; {kind.Entries} has their entries");
        return null;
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
            identity text NOT NULL, collection text NOT NULL, key_text text, position bigint, value_json {types.Json},
            entry_id {types.Bytes} NOT NULL, PRIMARY KEY (identity, entry_id)
            """, ct);
        kind.HasEntries = true;
    }

    /// <summary>
    /// Extends the views, creates those that are missing, and stores what has changed. Replacing a view blocks its readers, so this is the last
    /// step of a point. A view that a reader keeps locked is left to <see cref="CompleteViewsAsync"/>, so that the rows need not wait.
    /// </summary>
    public async Task SaveAsync(CancellationToken ct)
    {
        var status = $"SELECT cluster_id, point, {database.StatusColumns}, rejected_rows, error FROM mirror_state";
        if (!await database.ExistsAsync("mirror_status", ct)) await database.TryReplaceViewAsync("mirror_status", status, ct);
        _blocked.Clear();
        foreach (var kind in _kinds.Values)
        {
            if (kind.HasGrains) await SaveViewAsync(kind, kind.States, ct);
            foreach (var view in kind.Collections.Values) await SaveViewAsync(kind, view, ct);
            var current = (kind.HasGrains, kind.HasEntries, Notes: string.Join('\n', kind.Notes));
            if (kind.Stored == current) continue;
            await database.ExecuteAsync(
                "INSERT INTO mirror_kinds VALUES ($1, $2, nullif($3, ''), nullif($4, ''), $5) ON CONFLICT (kind) DO UPDATE "
                    + "SET grains_table = excluded.grains_table, entries_table = excluded.entries_table, notes = excluded.notes",
                [kind.Kind, kind.Name, kind.HasGrains ? kind.Grains : "", kind.HasEntries ? kind.Entries : "", current.Notes], ct);
            kind.Stored = current;
        }
    }

    /// <summary>Retries the views that lack columns, each in a transaction of its own, so that one cannot delay the readers of another.</summary>
    /// <returns>Null, or what still prevents it.</returns>
    public async Task<string?> CompleteViewsAsync(CancellationToken ct)
    {
        List<string> problems = [];
        foreach (var (kind, view) in _blocked.ToList())
        {
            await database.ExecuteAsync(database.Begin, [], ct);
            var blockers = await database.TryReplaceViewAsync(view.Name, QueryOf(kind, view), ct);
            await database.ExecuteAsync("COMMIT", [], ct);
            if (blockers is null) _blocked.Remove((kind, view));
            else problems.Add($"the view {view.Name} gets its new columns when these transactions end: {blockers}");
        }

        return problems.Count > 0 ? string.Join("; ", problems) : null;
    }

    async Task SaveViewAsync(MirroredKind kind, View view, CancellationToken ct)
    {
        var added = view.Extend(database.Types.HasRichTypes);
        if (view.IsIncomplete)
            kind.Note($"some members have no column in {view.Name}, because there are more than {View.MaxColumns} or their names are too long");
        foreach (var mixed in view.Mixed)
        {
            var names = string.Join(", ", mixed.Select(column => column.Name));
            kind.Note($"the member {JsonSerializer.Serialize(mixed.Key.Name)} has several types, in the columns {names} of {view.Name}");
        }

        foreach (var column in added)
        {
            object?[] values =
            [
                kind.Kind, view.Collection, view.Name, (long)view.Columns.IndexOf(column), column.Name, column.Source.Column, column.Source.Member,
                column.Type.ToString(),
            ];
            await database.ExecuteAsync("INSERT INTO mirror_columns VALUES ($1, $2, $3, $4, $5, $6, $7, $8)", values, ct);
        }

        if (!view.WasCreated) await database.RequireFreeAsync(view.Name, ct);
        view.WasCreated = true;
        var present = await database.CountColumnsAsync(view.Name, ct);
        if (added.Count == 0 && present >= view.FixedColumns.Length + view.Columns.Count) return;

        // Each wait also blocks the readers of the views that this transaction has replaced, so it waits in vain only once.
        var isHopeless = present > 0 && _blocked.Count > 0;
        if (isHopeless || await database.TryReplaceViewAsync(view.Name, QueryOf(kind, view), ct) is not null) _blocked.Add((kind, view));
    }

    string QueryOf(MirroredKind kind, View view)
    {
        var columns = view.Columns.Select(column => column.Source.Column == ValueSource.Position
            ? $",\n  position AS {SqlNames.Quote(column.Name)}"
            : $",\n  {database.ExpressionOf(column)} AS {SqlNames.Quote(column.Name)}");
        var rows = view.Collection is null
            ? SqlNames.Quote(kind.Grains)
            : $"{SqlNames.Quote(kind.Entries)} WHERE collection = {database.LiteralOf(view.Collection)}";
        return $"SELECT {string.Join(", ", view.FixedColumns)}{string.Concat(columns)}\nFROM {rows}";
    }

    bool IsTaken(string name)
    {
        string[] names = [name, name + MirroredKind.GrainsSuffix, name + MirroredKind.EntriesSuffix];
        return _kinds.Values.Any(kind => names.Intersect([kind.Name, kind.Grains, kind.Entries], StringComparer.Ordinal).Any()
            || kind.Collections.Values.Any(view => names.Contains(view.Name, StringComparer.Ordinal)));
    }
}
