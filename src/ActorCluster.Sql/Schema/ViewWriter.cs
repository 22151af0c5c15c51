using System.Text.Json;
using ActorCluster.Sql.Databases;

namespace ActorCluster.Sql.Schema;

/// <summary>
/// Brings the views of the database to the definitions that the catalog gives them. Replacing a view blocks its readers, so this is the last step
/// of a point. It is invalid after a transaction has failed.
/// </summary>
sealed class ViewWriter(Database database)
{
    readonly ViewQueries _queries = new(database);

    /// <summary>The views that lack some last columns, because their readers have prevented those.</summary>
    readonly List<(MirroredKind Kind, View View)> _blocked = [];

    /// <summary>
    /// Creates and replaces views in the current transaction. An outdated definition of a column would misread the point's rows, and views with
    /// different spellings of a key would not join. So all views with such a column are replaced, or none. A view that only lacks new columns is
    /// still right, and is left to <see cref="CompleteAsync"/> if a reader keeps it locked.
    /// </summary>
    /// <returns>Null, or which readers have prevented it. The transaction must then not be committed before another call has succeeded.</returns>
    /// <exception cref="SqlMirrorException">A user's object is in the way.</exception>
    public async Task<string?> TryUpdateAsync(IEnumerable<MirroredKind> kinds, CancellationToken ct)
    {
        List<(MirroredKind Kind, View View)> missing = [], redefined = [], extended = [];
        foreach (var (kind, view) in kinds.SelectMany(kind => kind.Views, (kind, view) => (kind, view)))
        {
            if (!view.WasCreated) await database.RequireFreeAsync(view.Name, ct);
            view.WasCreated = true;
            if (view.NotedFields.Count != view.Stored.NotedFields) await StoreAsync(view, view.Stored.QueryHash, ct);
            var (present, needed) = (await database.ColumnsOfAsync(view.Name, ct), view.ColumnNames.ToList());
            if (present.Count >= needed.Count && IsDefinedUpTo(needed.Count, kind, view)) continue;
            if (present.Where((name, i) => i >= needed.Count || name != needed[i]).FirstOrDefault() is { } foreign)
            {
                throw new SqlMirrorException($"the view {view.Name} needs a new definition, but has the column {foreign}, which the mirror did not "
                    + "create; drop or rename that view, and define the column in a view of your own");
            }

            (present.Count == 0 ? missing : IsDefinedUpTo(present.Count, kind, view) ? extended : redefined).Add((kind, view));
        }

        if (redefined.Count > 0 && await TryRedefineAsync(redefined, ct) is { } reason) return reason;
        var status = $"SELECT cluster_id, point, {database.StatusColumns}, rejected_rows, error FROM mirror_state";
        if (!await database.ExistsAsync("mirror_status", ct)) await database.TryReplaceViewAsync("mirror_status", status, ct);
        _blocked.Clear();
        foreach (var (kind, view) in missing)
        {
            if (await TryReplaceAsync(kind, view, ct) is not null) _blocked.Add((kind, view));
        }

        foreach (var (kind, view) in extended)
        {
            // Each wait also blocks the readers of the views that this transaction has replaced, so it waits in vain only once.
            if (_blocked.Count > 0 || await TryReplaceAsync(kind, view, ct) is not null) _blocked.Add((kind, view));
        }

        return null;
    }

    /// <summary>Retries the views that lack columns, each in a transaction of its own, so that one cannot delay the readers of another.</summary>
    /// <returns>Null, or what still prevents it.</returns>
    public async Task<string?> CompleteAsync(CancellationToken ct)
    {
        List<string> problems = [];
        foreach (var (kind, view) in _blocked.ToList())
        {
            await database.BeginAsync(ct);
            var blockers = await TryReplaceAsync(kind, view, ct);
            await database.CommitAsync(ct);
            if (blockers is null) _blocked.Remove((kind, view));
            else problems.Add($"the view {view.Name} gets its new columns when these transactions end: {blockers}");
        }

        return problems.Count > 0 ? string.Join("; ", problems) : null;
    }

    /// <summary>Returns whether the definition in the database is the current one of the first columns.</summary>
    bool IsDefinedUpTo(int columns, MirroredKind kind, View view) =>
        view.Stored.QueryHash == ViewQueries.HashOf(_queries.QueryOf(kind, view, columns));

    async Task<string?> TryRedefineAsync(List<(MirroredKind Kind, View View)> views, CancellationToken ct)
    {
        var queries = views.ConvertAll(each => (each.View, Query: _queries.QueryOf(each.Kind, each.View)));
        await database.ExecuteAsync("SAVEPOINT redefining", [], ct);
        foreach (var (view, query) in queries)
        {
            if (await database.TryReplaceViewAsync(view.Name, query, ct) is not { } blockers) continue;

            // This also releases the locks of the views that were replaced, so their readers continue.
            await database.ExecuteAsync("ROLLBACK TO redefining; RELEASE redefining", [], ct);
            return $"the view {view.Name} gets its new definition when these transactions end: {blockers}";
        }

        await database.ExecuteAsync("RELEASE redefining", [], ct);
        foreach (var (view, query) in queries) await StoreAsync(view, ViewQueries.HashOf(query), ct);
        return null;
    }

    async Task<string?> TryReplaceAsync(MirroredKind kind, View view, CancellationToken ct)
    {
        var query = _queries.QueryOf(kind, view);
        var blockers = await database.TryReplaceViewAsync(view.Name, query, ct);
        if (blockers is null) await StoreAsync(view, ViewQueries.HashOf(query), ct);
        return blockers;
    }

    async Task StoreAsync(View view, string queryHash, CancellationToken ct)
    {
        await database.ExecuteAsync("""
            INSERT INTO mirror_views VALUES ($1, $2, $3)
            ON CONFLICT (name) DO UPDATE SET query_hash = excluded.query_hash, noted_fields = excluded.noted_fields
            """, [view.Name, queryHash, JsonSerializer.Serialize(view.NotedFields)], ct);
        view.Stored = (queryHash, view.NotedFields.Count);
    }
}
