using System.Data.Common;
using ActorCluster.Sql.Databases;

namespace ActorCluster.Sql.Schema;

/// <summary>
/// Indexes the columns of views. The mirror owns these indexes, because a deployment can change the expression of a column, which would leave a
/// user's own index unused. The name of each is the hash of its definition.
/// </summary>
sealed class ViewIndexes(Database database, IndexSetting[] indexes)
{
    public const string Prefix = "mirror_index_";

    readonly ViewQueries _queries = new(database);

    /// <summary>The reasons for which the database has rejected indexes, by name. They are tried again at the next start.</summary>
    readonly Dictionary<string, string> _rejected = new(StringComparer.Ordinal);

    /// <summary>Creates the missing indexes and drops the outdated ones, each in a transaction of its own.</summary>
    /// <param name="kinds">The kinds, whose views must be up to date.</param>
    /// <param name="report">Receives the text of each index that cannot be created, and the reason.</param>
    /// <param name="ct">Cancels the statements.</param>
    /// <returns>False if a reader keeps an index from being dropped.</returns>
    public async Task<bool> UpdateAsync(IEnumerable<MirroredKind> kinds, Action<string, string> report, CancellationToken ct)
    {
        var views = kinds.SelectMany(kind => kind.Views, (kind, view) => (Table: kind.TableOf(view), View: view))
            .ToDictionary(found => found.View.Name, StringComparer.Ordinal);
        var unused = (await database.QueryAsync(database.ListIndexes, [Prefix], ct)).ToDictionary(row => (string)row[0], row => (string)row[1]);
        var existing = unused.Keys.ToHashSet(StringComparer.Ordinal);

        // The primary key has the identities without hyphens.
        var keys = views.Values.Where(found => found.View.Schema is { HasGuidKey: true })
            .Select(found => new IndexSetting(found.View.Name, [ValueSource.Identity]));
        foreach (var index in keys.Concat(indexes))
        {
            var (table, view) = views.GetValueOrDefault(index.View);
            if (WhyImpossible(view, index) is { } reason)
            {
                report($"{index}", reason);
                continue;
            }

            var columns = index.Columns.Select(column => $"({_queries.ExpressionOf(view, column)})");
            var definition = $"{SqlNames.Quote(table)} ({string.Join(", ", columns)}){_queries.FilterOf(view)}";
            var name = Prefix + ViewQueries.HashOf(definition);
            unused.Remove(name);
            if (!_rejected.ContainsKey(name) && existing.Add(name)) await CreateAsync(name, table, definition, ct);
            if (_rejected.TryGetValue(name, out var rejection)) report($"{index}", rejection);
        }

        var isDone = true;
        foreach (var (name, table) in unused)
        {
            await database.BeginAsync(ct);
            isDone &= await database.TryAlterAsync(table, () => database.ExecuteAsync($"DROP INDEX {SqlNames.Quote(name)}", [], ct), ct) is null;
            await database.CommitAsync(ct);
        }

        return isDone;
    }

    string? WhyImpossible(View? view, IndexSetting index) => view is null ? "there is no such view yet" : index.Columns
        .Select(column => _queries.ExpressionOf(view, column) switch
        {
            null => $"the view has no column {column} yet",
            var sql when sql.Contains("(SELECT ", StringComparison.Ordinal) => $"SQLite cannot index {column}, because of the name of its member",
            _ => null,
        })
        .FirstOrDefault(reason => reason is not null);

    async Task CreateAsync(string name, string table, string definition, CancellationToken ct)
    {
        await database.BeginAsync(ct);
        try
        {
            await database.ExecuteAsync($"CREATE INDEX {name} ON {definition}", [], ct);

            // PostgreSQL has statistics of an expression only from the first analysis after its index was created.
            if (database.Types.HasRichTypes) await database.ExecuteAsync($"ANALYZE {SqlNames.Quote(table)}", [], ct);
            await database.CommitAsync(ct);
        }
        catch (DbException e) when (database.RejectionOf(e) is { } reason)
        {
            await database.RollBackAsync(ct);
            _rejected[name] = reason;
        }
    }
}
