using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Calls;

/// <summary>The current state of a table.</summary>
/// <param name="Entry">The table's catalog entry.</param>
/// <param name="Indexes">The item count and size of the table itself (index 0) and of each index.</param>
sealed record TableView(CatalogEntry Entry, IReadOnlyList<IndexState> Indexes);

/// <summary>
/// Creates, updates and deletes tables. A table's catalog entry is the source of truth and changes atomically. Follow-up work in the partitions, such
/// as building an index, does not depend on one caller: the next caller that reads the table's state resumes it. Thread-safe.
/// </summary>
sealed class TableAdmin(TableCaller tables, TimeProvider time)
{
    ulong NowMs => (ulong)time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Creates a table in the ordered form.</summary>
    /// <inheritdoc cref="CreateAsync" path="/*[self::param or self::returns]"/>
    public Task<CatalogEntry?> CreateInLatestFormAsync(CatalogEntry entry, CancellationToken ct)
    {
        var latest = entry.Clone();
        latest.Definition.Form = TableForm.Ordered;
        return CreateAsync(latest, ct);
    }

    /// <summary>Creates a table in the form that its definition names. It is usable immediately.</summary>
    /// <param name="entry">
    /// The table's name, keys, indexes and settings. With the status <c>Creating</c>, the table is unusable until it is set to <c>Active</c>.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>The new table, or null if a table with that name already exists.</returns>
    public async Task<CatalogEntry?> CreateAsync(CatalogEntry entry, CancellationToken ct)
    {
        var created = entry.Clone();
        created.Definition.Id = tables.DrawNumber() | 1; // 0 means no table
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

    /// <summary>Returns a table's current state, or null if it does not exist. Completes any operation that another caller left unfinished.</summary>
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

            var built = entry.Settings?.Indexes.Where(i => i.IsBuilding && !indexes.Any(s => s.Index == i.Index && s.IsBuilding)).Select(i => i.Index)
                .ToArray() ?? [];
            if (built.Length == 0) return new TableView(entry, indexes);
            await ChangeAsync(name, now =>
            {
                if (now.Definition.Id != entry.Definition.Id) return;
                foreach (var index in now.Settings.Indexes.Where(i => built.Contains(i.Index))) index.IsBuilding = false;
                now.Status = TableStatus.Active;
            }, ct);
        }
    }

    /// <summary>Updates a table.</summary>
    /// <param name="name">The table's name.</param>
    /// <param name="change">
    /// Modifies the catalog entry, or throws. It may be called more than once. A changed definition is sent to the partitions.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>The updated table, or null if it does not exist.</returns>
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
            if ((await tables.ChangeCatalogAsync(new CatalogChange { Name = name, ExpectedVersion = found.Version, Entry = entry }, ct)).Conflict)
                continue;
            if (isDefinedAnew) await BroadcastDefinitionAsync(entry.Definition, ct);
            return entry;
        }

        return null;
    }

    /// <summary>Deletes a table. Its items can no longer be read or written, and its name can be reused.</summary>
    /// <param name="name">The table's name.</param>
    /// <param name="check">Throws if the table must not be deleted.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>The table before deletion, or null if it does not exist.</returns>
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

    /// <summary>Returns a table's catalog entry, unless the table is being deleted.</summary>
    async Task<CatalogFound?> FindAsync(string name, CancellationToken ct) =>
        await tables.ReadCatalogAsync(name, ct) is { } found && !await TryRemoveAsync(found, ct) ? found : null;

    /// <summary>Resumes deleting a table if it is marked for deletion.</summary>
    /// <returns>Whether the table is marked for deletion, and so is or soon will be unusable.</returns>
    async Task<bool> TryRemoveAsync(CatalogFound found, CancellationToken ct)
    {
        if (found.Entry.Status != TableStatus.Deleting) return false;
        var table = found.Entry.Definition;
        await tables.DropAsync(table, ct);
        if ((table.Successor?.Id ?? table.Predecessor) is var other and not 0) await tables.DropAsync(new TableDefinition { Id = other }, ct);
        // A conflict means that another caller removed the entry first.
        await tables.ChangeCatalogAsync(new CatalogChange { Name = found.Entry.Name, ExpectedVersion = found.Version }, ct);
        return true;
    }

    /// <summary>Sends a new definition to all partitions, so that they start the work that it requires.</summary>
    async Task BroadcastDefinitionAsync(TableDefinition table, CancellationToken ct)
    {
        try
        {
            await tables.LookAsync(table, ct);
        }
        catch (TableCallException)
        {
            // The change is committed. An unreachable partition learns of it from the next request for the table.
        }
    }
}
