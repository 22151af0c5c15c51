using System.Text.Json;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Sql.Databases;
using ActorCluster.Sql.Values;
using Google.Protobuf;

namespace ActorCluster.Sql.Schema;

/// <summary>Creates the tables of kinds, and stores the names and columns of views. It is invalid after a transaction has failed.</summary>
/// <param name="database">The database.</param>
sealed class Catalog(Database database)
{
    /// <summary>A grain can derive the names of its collections from data, so a kind can have any number of them.</summary>
    const int MaxCollectionViews = 50;

    static readonly string[] ReservedPrefixes = ["mirror_", "sqlite_", "pg_"];

    readonly Dictionary<string, MirroredKind> _kinds = new(StringComparer.Ordinal);
    readonly Dictionary<string, KindSchema> _schemas = new(StringComparer.Ordinal);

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
            kind.MayHaveOtherVersions = kind.Notes.Contains(SchemaNotes.OtherVersions);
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

        var views = Kinds.SelectMany(kind => kind.Views).ToDictionary(view => view.Name, StringComparer.Ordinal);
        foreach (var row in await database.QueryAsync("SELECT name, query_hash, noted_fields FROM mirror_views", [], ct))
        {
            var view = views[(string)row[0]];
            view.NotedFields.AddRange(JsonSerializer.Deserialize<NotedField[]>((string)row[2])!);
            view.Stored = ((string)row[1], view.NotedFields.Count);
        }

        foreach (var row in await database.QueryAsync("SELECT kind, definition FROM mirror_schemas", [], ct))
            _schemas[(string)row[0]] = KindSchema.Parser.ParseFrom((byte[])row[1]);
        foreach (var kind in Kinds) Describe(kind);
    }

    /// <summary>Stores the schema of a kind, which holds until a point has another. Its views exist from then on, even without rows.</summary>
    public async Task DeclareAsync(KindSchema schema, CancellationToken ct)
    {
        var name = StorableText.Of(schema.Kind);
        if (_schemas.GetValueOrDefault(name) is var before && !schema.Equals(before))
        {
            const string store = "INSERT INTO mirror_schemas VALUES ($1, $2) ON CONFLICT (kind) DO UPDATE SET definition = excluded.definition";
            await database.ExecuteAsync(store, [name, schema.ToByteArray()], ct);
            _schemas[name] = schema;
            if (_kinds.TryGetValue(name, out var known))
            {
                Describe(known);
                known.MayHaveOtherVersions |= known.HasGrains && before?.StateVersion != schema.StateVersion;
            }
        }

        if (schema is { State: null, Collections.Count: 0 }) return;
        var kind = Of(name);
        await EnsureTableAsync(kind, isEntries: schema.Collections.Count > 0, ct);
        foreach (var values in schema.Collections) ViewOf(kind, StorableText.Of(values.Collection));
    }

    /// <summary>Returns a kind, and gives it a name if it is new.</summary>
    public MirroredKind Of(string kind)
    {
        if (_kinds.TryGetValue(kind, out var known)) return known;
        var stem = SqlNames.Of(kind);
        if (char.IsDigit(stem[0]) || ReservedPrefixes.Any(prefix => $"{stem}_".StartsWith(prefix, StringComparison.Ordinal))) stem = $"kind_{stem}";
        var name = SqlNames.Unique([stem], kind, SqlNames.MaxBytes - MirroredKind.EntriesSuffix.Length, IsTaken);
        Describe(_kinds[kind] = new MirroredKind(kind, name));
        return _kinds[kind];
    }

    /// <summary>Returns the view of a collection, or null if the kind has too many. No name of a kind has two underscores between words.</summary>
    public View? ViewOf(MirroredKind kind, string collection)
    {
        if (kind.Collections.TryGetValue(collection, out var known)) return known;
        if (kind.Collections.Count < MaxCollectionViews)
        {
            var name = SqlNames.Unique([$"{kind.Name}__{SqlNames.Of(collection)}"], $"{kind.Kind}/{collection}", SqlNames.MaxBytes, IsTaken);
            Describe(kind, kind.Collections[collection] = new View(name, collection));
            return kind.Collections[collection];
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

    /// <summary>Extends the columns of the views, and stores what has changed. <see cref="ViewWriter"/> then changes the views themselves.</summary>
    /// <returns>The existing views whose identities get hyphens, each with the users' views that depend on it.</returns>
    /// <exception cref="SqlMirrorException">One of those would silently give other results.</exception>
    public async Task<List<(View View, List<UserView> Dependents)>> SaveAsync(CancellationToken ct)
    {
        List<(View, List<UserView>)> hyphenated = [];
        var notes = new SchemaNotes(database);
        foreach (var kind in _kinds.Values)
        {
            foreach (var view in kind.Views)
            {
                // A view gets the column with the tables' spelling together with the hyphens.
                var changed = await SaveColumnsAsync(kind, view, ct);
                if (view.WasCreated && changed.Exists(column => column is { Source.Column: ValueSource.Identity, Type: ColumnType.Verbatim }))
                    hyphenated.Add((view, await RequireDependentsAcceptHyphensAsync(kind, view, ct)));
            }

            await notes.NoteGapsAsync(kind, ct);
            var current = (kind.HasGrains, kind.HasEntries, Notes: string.Join('\n', kind.Notes));
            if (kind.Stored == current) continue;
            await database.ExecuteAsync(
                "INSERT INTO mirror_kinds VALUES ($1, $2, nullif($3, ''), nullif($4, ''), $5) ON CONFLICT (kind) DO UPDATE "
                    + "SET grains_table = excluded.grains_table, entries_table = excluded.entries_table, notes = excluded.notes",
                [kind.Kind, kind.Name, kind.HasGrains ? kind.Grains : "", kind.HasEntries ? kind.Entries : "", current.Notes], ct);
            kind.Stored = current;
        }

        return hyphenated;
    }

    void Describe(MirroredKind kind)
    {
        foreach (var view in kind.Collections.Values.Prepend(kind.States)) Describe(kind, view);
    }

    void Describe(MirroredKind kind, View view)
    {
        if (_schemas.TryGetValue(kind.Kind, out var schema)) view.Declare(schema);
    }

    async Task<List<ViewColumn>> SaveColumnsAsync(MirroredKind kind, View view, CancellationToken ct)
    {
        var changed = view.Extend(database.Types.HasRichTypes);
        if (view.IsIncomplete)
            kind.Note($"some members have no column in {view.Name}, because there are more than {View.MaxColumns} or their names are too long");
        foreach (var mixed in view.Mixed)
        {
            var names = string.Join(", ", mixed.Select(column => column.Name));
            kind.Note($"the member {JsonSerializer.Serialize(mixed.Key.Name)} has several types, in the columns {names} of {view.Name}");
        }

        foreach (var column in changed)
        {
            object?[] values =
            [
                kind.Kind, view.Collection, view.Name, (long)view.Columns.IndexOf(column), column.Name, column.Source.Column, column.Source.Member,
                column.Type.ToString(),
            ];
            await database.ExecuteAsync("""
                INSERT INTO mirror_columns VALUES ($1, $2, $3, $4, $5, $6, $7, $8)
                ON CONFLICT (view_name, ordinal) DO UPDATE SET member = excluded.member
                """, values, ct);
        }

        return changed;
    }

    async Task<List<UserView>> RequireDependentsAcceptHyphensAsync(MirroredKind kind, View view, CancellationToken ct)
    {
        var dependents = await database.DependentsOfAsync(view.Name, ct);
        var affected = dependents.FindAll(dependent => dependent.ExpectsKeysWithoutHyphens(kind));
        return affected.Count == 0 ? dependents : throw new SqlMirrorException(
            $"{view.Name}.identity must get the hyphens of a Guid, but these views expect it without them, and would give wrong results: "
            + $"{string.Join(", ", affected.Select(dependent => dependent.Name))}. Nothing was changed. "
            + "Write replace(identity, '-', '') for identity in them, or drop them and create them with identity_text after the conversion");
    }

    bool IsTaken(string name)
    {
        string[] names = [name, name + MirroredKind.GrainsSuffix, name + MirroredKind.EntriesSuffix];
        return _kinds.Values.Any(kind => names.Intersect([kind.Name, kind.Grains, kind.Entries], StringComparer.Ordinal).Any()
            || kind.Collections.Values.Any(view => names.Contains(view.Name, StringComparer.Ordinal)));
    }
}
