using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// A bounded cache that finds tables by name. Entries may be stale: partitions reject a request for a different version of the table, which triggers
/// a new lookup. Thread-safe.
/// </summary>
sealed class TableDirectory(TableCaller tables, TableAdmin admin)
{
    /// <summary>The number of cached tables at which the cache is cleared. No application uses that many at once.</summary>
    const int MostRemembered = 10_000;

    /// <summary>
    /// The maximum number of attempts. Tables change rarely, so after this many changes the failure is returned to the caller to retry.
    /// </summary>
    const int MostAttempts = 5;

    /// <summary>The initial delay between polls of an index that is being built.</summary>
    static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(20);

    static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    readonly ConcurrentDictionary<string, CatalogEntry> _known = new(StringComparer.Ordinal);

    /// <summary>Returns a table whose items can be read and written.</summary>
    /// <exception cref="TableCallException"><see cref="ErrorCode.NotFound"/>: the table does not exist.</exception>
    public ValueTask<CatalogEntry> FindAsync(string name, CancellationToken ct = default) =>
        _known.TryGetValue(name, out var entry) ? ValueTask.FromResult(entry) : new ValueTask<CatalogEntry>(LookUpAsync(name, ct));

    /// <summary>Returns a table and one of its indexes, waiting until the index is built.</summary>
    /// <param name="name">The table's name.</param>
    /// <param name="index">The index's name, or null for no index.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ArgumentException">The table has no such index.</exception>
    /// <exception cref="TableCallException">
    /// <see cref="ErrorCode.NotFound"/>: the table does not exist. <see cref="ErrorCode.DeadlineExceeded"/>: the index is not built yet.
    /// </exception>
    public async ValueTask<(TableDefinition Table, TableIndex? Index)> FindWithIndexAsync(string name, string? index, CancellationToken ct)
    {
        CancellationTokenSource? end = null;
        try
        {
            for (var pause = ShortestPause; ; pause *= 2)
            {
                var entry = await FindAsync(name, ct);
                if (index is null) return (entry.Definition, null);
                var found = entry.Definition.Indexes.FirstOrDefault(i => i.Name == index)
                    ?? throw new ArgumentException($"table '{name}' has no index '{index}'", nameof(index));
                if (!IsBuilding(entry, found)) return (entry.Definition, found);
                end ??= tables.InTime(ct);
                await Task.Delay(pause < LongestPause ? pause : LongestPause, tables.Time, end.Token);
            }
        }
        catch (OperationCanceledException) when (end is { IsCancellationRequested: true })
        {
            throw new TableCallException(Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"index '{index}' of table '{name}' is still being built"));
        }
        finally
        {
            end?.Dispose();
        }
    }

    /// <summary>Runs an operation on tables, and restarts it if one of the tables has changed.</summary>
    /// <param name="names">The tables that the operation looks up with <see cref="FindAsync"/>.</param>
    /// <param name="request">The operation, which calls partitions.</param>
    public async ValueTask<T> WithAsync<T>(IReadOnlyCollection<string> names, Func<ValueTask<T>> request)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await request();
            }
            catch (TableCallException e) when (attempt < MostAttempts
                && e.Failure is { Code: ErrorCode.TableChanged, Outcome: OutcomeKind.NotExecuted })
            {
                foreach (var name in names) Forget(name);
            }
            catch (MigrationRequiredException) when (attempt == 1)
            {
                // No partition has checked the cached definition, and another process may have migrated the table.
                foreach (var name in names) Forget(name);
            }
        }
    }

    /// <summary>Evicts a table that this process changed, so that the next request looks it up.</summary>
    public void Forget(string name) => _known.TryRemove(name, out _);

    async Task<CatalogEntry> LookUpAsync(string name, CancellationToken ct)
    {
        var entry = (await tables.ReadCatalogAsync(name, ct))?.Entry;
        if (IsBuilding(entry)) entry = (await admin.LookAsync(name, ct))?.Entry; // checks whether the build has finished
        if (entry is not { Status: TableStatus.Active or TableStatus.Updating })
            throw new TableCallException(Failures.NotExecuted(ErrorCode.NotFound, $"table '{name}' does not exist"));
        if (IsBuilding(entry)) return entry;
        if (_known.Count >= MostRemembered) _known.Clear();
        return _known[name] = entry;
    }

    static bool IsBuilding(CatalogEntry? entry, TableIndex? index = null) =>
        entry?.Settings?.Indexes.Any(i => i.IsBuilding && (index is null || i.Index == index.Id)) ?? false;
}
