using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>
/// The table definitions known to this partition, and their pending maintenance. The partition learns of a table from the first request that needs
/// it: each request names a version, and is rejected if that version is unknown or outdated. A dropped table leaves a tombstone, so that a late
/// request cannot recreate it.
/// </summary>
sealed class DefinedTables
{
    readonly IRowStore _rows;
    readonly SortedDictionary<(ulong Table, uint Index), TableChore> _chores = [];

    /// <summary>The definitions. The dictionary is replaced as a whole, so any thread may call <see cref="Find"/>.</summary>
    volatile Dictionary<ulong, TableDefinition> _tables = [];

    public DefinedTables(IRowStore rows)
    {
        _rows = rows;
        Oldest = new OldestRows(rows);
        foreach (var row in rows.Read(RowSpaces.AllDefinitions, KeyWriter.After(RowSpaces.AllDefinitions)))
        {
            var table = TableDefinition.Parser.ParseFrom(row.Value);
            _tables.Add(table.Id, table);
        }

        foreach (var row in rows.Read(RowSpaces.AllChores, KeyWriter.After(RowSpaces.AllChores)))
            _chores.Add(RowSpaces.ChoreOf(row.Key), TableChore.Parser.ParseFrom(row.Value));
    }

    /// <summary>Gets the oldest rows of the tables' histories and streams.</summary>
    public OldestRows Oldest { get; }

    /// <summary>The pending maintenance tasks, in order.</summary>
    public IReadOnlyDictionary<(ulong Table, uint Index), TableChore> Chores => _chores;

    /// <summary>The tables with item expiry, ordered by ID.</summary>
    public IEnumerable<TableDefinition> Expiring => _tables.Values.Where(t => t.Expiry is not null).OrderBy(t => t.Id);

    /// <summary>All definitions, those of dropped tables too.</summary>
    public IEnumerable<TableDefinition> All => _tables.Values;

    public TableDefinition? Find(ulong table) => _tables.GetValueOrDefault(table);

    public bool IsDropped(ulong table) => Find(table) is { Version: uint.MaxValue };

    /// <summary>Returns a <c>NotExecuted</c> failure if a request's table version or form is unknown or outdated; otherwise, null.</summary>
    public Failure? Check(TableRef table)
    {
        if (!_tables.TryGetValue(table.Id, out var known) || known.Version < table.Version) return Unknown(table);
        return known.Version > table.Version
            ? Failures.NotExecuted(ErrorCode.TableChanged, $"table {table.Id:x} has version {known.Version}, not {table.Version}")
            : CheckForm(known, table);
    }

    /// <summary>Returns a failure if the caller does not know the table's form. It would compute the wrong routes, ranges and comparisons.</summary>
    public static Failure? CheckForm(TableDefinition known, TableRef table) => known.Version == table.Version && known.Form > table.Form
        ? RequestChecks.Invalid("the table stores and orders times in a form that this client does not know; upgrade its ActorCluster packages")
        : null;

    /// <summary>Returns a failure if a defined table accepts no writes, because it is being migrated.</summary>
    public Failure? CheckWritable(TableRef table) => Find(table.Id) is { Successor: not null } or { Predecessor: not 0 }
        ? Failures.NotExecuted(
            ErrorCode.Restoring, "the table is read-only while it is being migrated; if that was interrupted, call Tables.MigrateAsync again")
        : null;

    /// <summary>Returns the failure after which a caller sends the table's definition and retries.</summary>
    public static Failure Unknown(TableRef table) =>
        Failures.NotExecuted(ErrorCode.TableUnknown, $"this partition does not know version {table.Version} of table {table.Id:x}");

    /// <summary>
    /// Returns whether an index covers the item at a row key. During a backfill, it covers only the keys before the position that the backfill has
    /// reached.
    /// </summary>
    public bool IsBuiltAt(ulong table, uint index, ReadOnlySpan<byte> place) =>
        _chores.Count == 0 || !_chores.TryGetValue((table, index), out var chore) || place.SequenceCompareTo(chore.BuiltTo.Span) < 0;

    /// <summary>
    /// Stores a definition if it is newer than the known one. New indexes are backfilled and deleted ones are removed incrementally.
    /// </summary>
    public void Define(TableDefinition table)
    {
        var known = Find(table.Id);
        if (known is not null && known.Version >= table.Version) return;
        Set(table);
        if (known is null) return; // a new table has no items yet
        var (before, after) = (IndexesOf(known), IndexesOf(table));
        foreach (var index in after.Except(before)) Set(table.Id, index, new TableChore());
        foreach (var index in before.Except(after)) Set(table.Id, index, new TableChore { Removes = true });
    }

    /// <summary>Drops a table. Only its ID remains, plus unreachable rows until maintenance removes them.</summary>
    public void Drop(ulong table)
    {
        if (IsDropped(table)) return;
        foreach (var (_, index) in _chores.Keys.Where(c => c.Table == table).ToArray()) Done(table, index);
        if (Find(table) is not null) Set(table, 0, new TableChore { Removes = true });
        Set(new TableDefinition { Id = table, Version = uint.MaxValue });
    }

    /// <summary>Records a maintenance task's progress.</summary>
    public void Set(ulong table, uint index, TableChore chore)
    {
        _chores[(table, index)] = chore;
        _rows.Set(RowSpaces.Chore(table, index), chore.ToByteString());
    }

    public void Done(ulong table, uint index)
    {
        _chores.Remove((table, index));
        _rows.Remove(RowSpaces.Chore(table, index));
    }

    void Set(TableDefinition table)
    {
        _tables = new(_tables) { [table.Id] = table };
        _rows.Set(RowSpaces.Definition(table.Id), table.ToByteString());
    }

    static IEnumerable<uint> IndexesOf(TableDefinition table) =>
        table.Indexes.Select(i => i.Id).Concat(table.Expiry is { } expiry ? [expiry.Id] : []);
}
