using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Calls;

/// <summary>A table as it is now.</summary>
/// <param name="Entry">What the catalog says of it.</param>
/// <param name="Indexes">How much there is of its items (index 0) and of its indexes.</param>
public sealed record TableView(CatalogEntry Entry, IReadOnlyList<IndexState> Indexes);

/// <summary>
/// Creates, changes and removes tables. The catalog's entry of a name is the truth, and it changes in one step. What follows at the partitions, such
/// as building an index, is never in one
/// caller's hands: whoever looks at the table next goes on with it. Safe to call from any thread.
/// </summary>
public sealed class TableAdmin(TableCaller tables, TimeProvider time)
{
    ulong NowMs => (ulong)time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Creates a table, which can be used at once.</summary>
    /// <param name="entry">Its name, keys, indexes and settings. With the status Creating nobody uses it before it is made Active.</param>
    /// <param name="ct">Ends it.</param>
    /// <returns>The table; null: there is one of that name.</returns>
    public async Task<CatalogEntry?> CreateAsync(CatalogEntry entry, CancellationToken ct)
    {
        var created = entry.Clone();
        created.Definition.Id = tables.DrawNumber() | 1; // 0 is none
        created.Definition.Version = 1;
        created.Settings ??= new TableSettings();
        created.Settings.LastIndex = created.Definition.Indexes.Select(i => i.Id).Append(created.Settings.LastIndex).Max();
        if (created.Status != TableStatus.Creating) created.Status = TableStatus.Active;
        created.CreatedMs = created.ChangedMs = NowMs;
        while (true)
        {
            var read = await tables.ChangeCatalogAsync(new CatalogChange { Name = created.Name, Entry = created }, ct);
            if (!read.Conflict) return created;
            if (read.Entries.FirstOrDefault() is { } found && !await TryRemoveAsync(found, ct)) return null;
        }
    }

    /// <summary>A table, or null. Finishes what somebody left half done.</summary>
    public async Task<TableView?> LookAsync(string name, CancellationToken ct)
    {
        while (true)
        {
            if (await FindAsync(name, ct) is not { Entry: var entry }) return null;
            IReadOnlyList<IndexState> indexes;
            try
            {
                indexes = await tables.LookAsync(entry.Definition, ct);
            }
            catch (TableCallException e) when (e.Failure is { Code: ErrorCode.TableChanged })
            {
                continue;
            }

            var built = entry.Settings?.Indexes.Where(i => i.IsBuilding && !indexes.Any(s => s.Index == i.Index && s.IsBuilding)).Select(i => i.Index).ToArray() ?? [];
            if (built.Length == 0) return new TableView(entry, indexes);
            await ChangeAsync(name, now =>
            {
                if (now.Definition.Id != entry.Definition.Id) return;
                foreach (var index in now.Settings.Indexes.Where(i => built.Contains(i.Index))) index.IsBuilding = false;
                now.Status = TableStatus.Active;
            }, ct);
        }
    }

    /// <summary>Changes a table.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="change">
    /// Changes its entry, or throws. May be called more than once. A new version of the definition reaches the partitions.
    /// </param>
    /// <param name="ct">Ends it.</param>
    /// <returns>The table after it; null: there is none of that name.</returns>
    public async Task<CatalogEntry?> ChangeAsync(string name, Action<CatalogEntry> change, CancellationToken ct)
    {
        while (await FindAsync(name, ct) is { } found)
        {
            var entry = found.Entry.Clone();
            entry.Settings ??= new TableSettings();
            change(entry);
            var isDefinedAnew = !entry.Definition.Equals(found.Entry.Definition);
            if (isDefinedAnew) entry.Definition.Version++;
            entry.ChangedMs = NowMs;
            if ((await tables.ChangeCatalogAsync(new CatalogChange { Name = name, ExpectedVersion = found.Version, Entry = entry }, ct)).Conflict) continue;
            if (isDefinedAnew) await TellAsync(entry.Definition, ct);
            return entry;
        }

        return null;
    }

    /// <summary>Removes a table: from then on nothing of it can be read or written, and its name is free.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="check">Throws when it must stay.</param>
    /// <param name="ct">Ends it.</param>
    /// <returns>The table as it was; null: there is none of that name.</returns>
    public async Task<CatalogEntry?> DeleteAsync(string name, Action<CatalogEntry> check, CancellationToken ct)
    {
        while (await FindAsync(name, ct) is { } found)
        {
            check(found.Entry);
            var going = found.Entry.Clone();
            going.Status = TableStatus.Deleting;
            var read = await tables.ChangeCatalogAsync(new CatalogChange { Name = name, ExpectedVersion = found.Version, Entry = going }, ct);
            if (read.Conflict) continue;
            await TryRemoveAsync(read.Entries[0], ct);
            return found.Entry;
        }

        return null;
    }

    /// <summary>The entry of a table that is not to go.</summary>
    async Task<CatalogFound?> FindAsync(string name, CancellationToken ct) =>
        await tables.ReadCatalogAsync(name, ct) is { } found && !await TryRemoveAsync(found, ct) ? found : null;

    /// <summary>Goes on with removing a table, if it is to go.</summary>
    /// <returns>Whether it is: then nobody uses it any more, or soon nobody will.</returns>
    async Task<bool> TryRemoveAsync(CatalogFound found, CancellationToken ct)
    {
        if (found.Entry.Status != TableStatus.Deleting) return false;
        await tables.DropAsync(found.Entry.Definition, ct);
        // Conflict: somebody else was quicker.
        await tables.ChangeCatalogAsync(new CatalogChange { Name = found.Entry.Name, ExpectedVersion = found.Version }, ct);
        return true;
    }

    /// <summary>Has all partitions hear of a new version, so that they begin with what it asks of them.</summary>
    async Task TellAsync(TableDefinition table, CancellationToken ct)
    {
        try
        {
            await tables.LookAsync(table, ct);
        }
        catch (TableCallException)
        {
            // The change is made. Who cannot be reached now hears of it from whoever uses the table next.
        }
    }
}
