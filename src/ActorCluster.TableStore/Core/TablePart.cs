using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;
using ActorCluster.TableStore.Transactions;
using ActorCluster.Tables.Keys;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>
/// The table state of a partition: definitions, items, indexes, and the catalog entries whose names hash to it. Everything is stored as rows, so it
/// can be in memory or on disk. Invariant: an item and its index rows change in the same log entry.
/// </summary>
sealed class TablePart : IPartitionPart, ITransactionTables, IDatedPart, IArchivedPart
{
    /// <summary>All stored rows. <c>_rows</c> has only the visible ones.</summary>
    IRowStore _stored;
    IRowStore _rows;
    DefinedTables _tables;
    ItemLocks _locks;
    Decisions _decisions;
    Action<ulong>? _watch;
    HashRange _range = HashRange.All;

    /// <summary>The key at which <see cref="Tidy"/> resumes.</summary>
    byte[] _tidied = [];

    /// <param name="rows">An empty row store.</param>
    public TablePart(IRowStore rows)
    {
        _stored = _rows = rows;
        _tables = new DefinedTables(rows);
        _locks = new ItemLocks(rows);
        _decisions = new Decisions(rows);
    }

    public const string PartName = "tables";

    public string Name => PartName;

    public long Bytes => _rows.Bytes;

    /// <summary>Whether this partition has unfinished transactions. Any thread may read it.</summary>
    internal bool HasTransactions => _locks.Count > 0 || _decisions.UnfinishedCount > 0;

    /// <inheritdoc cref="Decisions.UnfinishedCount"/>
    internal int UnfinishedCommits => _decisions.UnfinishedCount;

    /// <inheritdoc cref="Decisions.ExpiryDueMs"/>
    internal ulong DecisionsDueMs => _decisions.ExpiryDueMs;

    public CommandReply Apply(ByteString payload, in ApplyContext context)
    {
        var command = WriteCommand.Parse(payload, _tables, out var puts);
        // A drop succeeds even if the table is unknown or has another version.
        if (command.CommandCase != TableCommand.CommandOneofCase.Drop && Check(command.Table, TablesOf(command.Prepare)) is { } wrong)
            return new CommandReply { Failure = wrong };
        if ((IsElsewhere(KeysOf(command)) ?? (HasAll(command.Resolve) ? null : Elsewhere())) is { } elsewhere)
            return new CommandReply { Failure = elsewhere };
        if (CheckWritable(command) is { } migrating) return new CommandReply { Failure = migrating };
        var reply = command.CommandCase switch
        {
            TableCommand.CommandOneofCase.Write => Write(_tables.Find(command.Table!.Id)!, command.Write, puts, context),
            TableCommand.CommandOneofCase.Define => Define(command, context),
            TableCommand.CommandOneofCase.Drop => Drop(command.Table!.Id),
            TableCommand.CommandOneofCase.Chores => new TableReply
            {
                Chores = new ChoresDone { NextMs = new TableMaintenance(_rows, _tables, _locks, context, command.Chores.NowMs).Do() },
            },
            TableCommand.CommandOneofCase.ChangeCatalog =>
                new TableReply { Catalog = new Catalog(_rows).Change(command.ChangeCatalog, context.Index) },
            TableCommand.CommandOneofCase.Prepare => Prepare(command, context),
            TableCommand.CommandOneofCase.Decide => Decide(command, context),
            TableCommand.CommandOneofCase.Resolve => Resolve(command.Resolve.Transactions, command.KeepsCommitTimes, context),
            TableCommand.CommandOneofCase.Finish => Finish(command.Finish),
            TableCommand.CommandOneofCase.ExpireDecisions => new TableReply
            {
                Chores = new ChoresDone { NextMs = _decisions.Expire(context.TimeMs) ? 0 : DecisionsDueMs },
            },
            TableCommand.CommandOneofCase.AdvanceClock => Advance(command.AdvanceClock, context),
            _ => throw new InvalidOperationException($"entry {context.Index} holds a table command that this version does not know"),
        };
        return new CommandReply { Version = context.Index, PartReply = reply.ToByteString() };
    }

    /// <summary>Serves a read from the current state. Call it only on the thread that applies entries.</summary>
    public TableReply Read(TableRequest request) => Read(request, admit: null);

    /// <summary>Serves a read whose items are counted by <paramref name="admit"/>, as <see cref="ItemReader"/> describes.</summary>
    internal TableReply Read(TableRequest request, Func<int, Failure?>? admit)
    {
        if (Check(request.Table, TablesOf(request.ReadTogether)) is { } wrong) return new TableReply { Failure = wrong };
        if (IsElsewhere(KeysOf(request)) is { } elsewhere) return new TableReply { Failure = elsewhere };
        return request.RequestCase switch
        {
            TableRequest.RequestOneofCase.Read => new ItemReader(_rows, _locks, admit).Read(_tables.Find(request.Table!.Id)!, request.Read),
            TableRequest.RequestOneofCase.ReadTogether =>
                new ItemReader(_rows, _locks, admit).Read(Find(request.ReadTogether.Tables), request.ReadTogether),
            TableRequest.RequestOneofCase.AskTransaction => new TableReply { Transaction = _decisions.Ask(request.AskTransaction) },
            TableRequest.RequestOneofCase.ReadCatalog => new TableReply { Catalog = new Catalog(_rows).Read(request.ReadCatalog) },
            TableRequest.RequestOneofCase.Look => new TableReply { State = Look(_tables.Find(request.Table!.Id)!) },
            _ => new TableReply { Failure = Failures.NotExecuted(ErrorCode.InvalidArgument, $"{request.RequestCase} is not a read request") },
        };
    }

    /// <summary>
    /// Subscribes <paramref name="watch"/> to maintenance: after each entry that creates work, it receives the due time in Unix milliseconds, or 0
    /// for now. It runs on the thread that applies entries and must not block. No replicated state depends on it.
    /// </summary>
    /// <returns>When the currently pending maintenance is due.</returns>
    internal ulong Watch(Action<ulong> watch)
    {
        _watch = watch;
        return TableMaintenance.NextMs(_rows, _tables, 0);
    }

    /// <summary>Captures the state for a longer read, which may run while more entries are applied.</summary>
    /// <returns>A range reader, or a failure if the caller's table version does not match.</returns>
    internal (RangeReader? Reader, Failure? Failure) Look(TableRef table) =>
        _tables.Check(table) is { } wrong ? (null, wrong) : (new RangeReader(_rows.Capture(), _tables.Find(table.Id)!, _locks.Count > 0), null);

    /// <summary>
    /// Returns the unfinished transactions, oldest first: those that hold locks here, and commits that participants may not have learned of yet.
    /// </summary>
    internal (IReadOnlyList<TransactionId> Prepared, IReadOnlyList<(TransactionId Transaction, UnfinishedTransaction Locks)> Unfinished) Transactions(
        int atMost) => ([.. _locks.Prepared.Take(atMost)], [.. _decisions.Unfinished.Take(atMost)]);

    /// <summary>Returns the time of the <see cref="HistoryClock"/>.</summary>
    internal ulong ClockMs(ulong partitionMs) => HistoryClock.NowMs(_rows, partitionMs);

    /// <summary>Whether one of these transactions has items here.</summary>
    internal bool HasItemsOf(ResolveTransactions request) => !HasAll(request) || request.Transactions.Any(t => _locks.Has(t.Transaction));

    IRowStore IPartitionPart.Rows => _stored;

    IEnumerable<ulong> IArchivedPart.Tables => TableErasure.TablesIn(_rows);

    public IEnumerable<ByteString> Capture() => Capture(_rows.Capture());

    /// <remarks>
    /// The result may be enumerated more than once, so the view is not disposed. It is released when the result is garbage-collected.
    /// </remarks>
    public IEnumerable<ByteString> Capture(IRowView rows)
    {
        // The view may be one of all stored rows.
        var range = ReferenceEquals(_rows, _stored) ? HashRange.All : _range;
        return Chunks(rows.Read([], null).Where(row => range.IsAll || SplitRowFilter.Belongs(row, range)));
    }

    public void Import(ByteString chunk, HashRange range, in ApplyContext context)
    {
        ImportedRows.Take(_rows, _tables, chunk, range, context);
        _watch?.Invoke(0);
    }

    bool IArchivedPart.Erase(Erasure erasure, int atMost)
    {
        var hasMore = TableErasure.Apply(_rows, erasure.DroppedTables, atMost);
        See(_rows);
        return hasMore;
    }

    void IArchivedPart.Track(ChangeJournal journal)
    {
        _stored = new JournaledRows(_stored, journal, static (space, _) => TableRecords.SectionOf(space));
        See(_stored);
    }

    IEnumerable<ArchiveRecord> IArchivedPart.CaptureRecords(CapturedLayer layer) => TableRecords.Of(layer, layer.View(_rows));

    public IPartRestore BeginRestore() => new Restore(this);

    Failure? ITransactionTables.CheckForm(TransactionItem item) => GrainTransactionItems.CheckForm(item);

    Failure? ITransactionTables.Validate(IReadOnlyList<TransactionItem> items) => GrainTransactionItems.Validate(this, _tables, items);

    Failure? ITransactionTables.Prepare(IReadOnlyList<TransactionItem> items, TransactionId? transaction, in ApplyContext context) =>
        GrainTransactionItems.FailureOf(Write(GrainTransactionItems.WritesOf(_tables, items), transaction, context).Written);

    ulong? ITransactionTables.Commit(TransactionId transaction, CommitPoint commit, in ApplyContext context)
    {
        if (commit.Routes.Count == 0 && !_locks.Has(transaction)) return _decisions.TryCommit(transaction, commit.Grains, context.TimeMs) ? 0 : null;
        var decide = new DecideTransaction { Transaction = transaction, Commit = true, Routes = { commit.Routes }, EarliestMs = commit.EarliestMs };
        var state = Decide(new TableCommand { Decide = decide, KeepsCommitTimes = true }, context, commit.Grains).Transaction;
        return state.Standing == TransactionStanding.Committed ? state.CommitMs : null;
    }

    void ITransactionTables.Resolve(ResolvedTransaction outcome, in ApplyContext context) => Resolve([outcome], keepsCommitTimes: true, context);

    ulong ITransactionTables.HistoryMs(ulong partitionMs) => ClockMs(partitionMs);

    ulong ITransactionTables.CoordinatorMs() => CoordinatorClock.Read(_rows).PassedMs;

    Failure? Check(TableRef? table, IEnumerable<TableRef>? more)
    {
        if (table is not null && _tables.Check(table) is { } wrong) return wrong;
        return more?.Select(_tables.Check).FirstOrDefault(w => w is not null);
    }

    Failure? CheckWritable(TableCommand command) => command.Write is not null
        ? _tables.CheckWritable(command.Table)
        : command.Prepare?.Tables.Select(_tables.CheckWritable).FirstOrDefault(failure => failure is not null);

    static IEnumerable<TableRef>? TablesOf(PrepareItems? request) => request?.Tables;

    static IEnumerable<TableRef>? TablesOf(ReadTogether? request) => request?.Tables;

    TableDefinition[] Find(IEnumerable<TableRef> tables) => [.. tables.Select(t => _tables.Find(t.Id)!)];

    TableReply Write(TableDefinition table, WriteItems request, List<SizedItem>? puts, in ApplyContext context) =>
        Write([.. request.Writes.Select(w => (table, w))], null, context, puts);

    TableReply Prepare(TableCommand command, in ApplyContext context)
    {
        var (request, tables) = (command.Prepare, Find(command.Prepare.Tables));
        var reply = Write([.. request.Writes.Select(w => (tables[w.Table], w.Write))], request.Transaction, context);
        if (command.KeepsCommitTimes) reply.Written.ClockMs = ClockMs(context.TimeMs);
        return reply;
    }

    TableReply Write(
        IReadOnlyList<(TableDefinition, ItemWrite)> writes, TransactionId? transaction, in ApplyContext context, List<SizedItem>? puts = null)
    {
        var items = new EntryRows(_rows, _tables, context);
        var written = new ItemWriter(_rows, _locks, items).Write(writes, transaction, puts);
        Complete(items);
        return new TableReply { Written = written };
    }

    void Complete(EntryRows items)
    {
        if (items.Complete() is var earliestMs and < ulong.MaxValue) _watch?.Invoke(earliestMs);
    }

    /// <summary>Decides a transaction. The coordinator immediately resolves the items that it holds itself.</summary>
    TableReply Decide(TableCommand command, in ApplyContext context, IEnumerable<string>? grains = null)
    {
        var request = command.Decide;
        var commitMs = command.KeepsCommitTimes ? Math.Max(request.EarliestMs, ClockMs(context.TimeMs)) : 0;
        var state = _decisions.Decide(request, context.TimeMs, commitMs, grains);
        var commits = state.Standing == TransactionStanding.Committed;
        Resolve([new ResolvedTransaction { Transaction = request.Transaction, Commit = commits, CommitMs = state.CommitMs }],
            keepsCommitTimes: true, context);
        return new TableReply { Transaction = state };
    }

    TableReply Resolve(IEnumerable<ResolvedTransaction> transactions, bool keepsCommitTimes, in ApplyContext context)
    {
        var items = new EntryRows(_rows, _tables, context);
        var writer = new ItemWriter(_rows, _locks, items);
        foreach (var resolved in transactions)
        {
            var commitMs = keepsCommitTimes && resolved.Commit ? resolved.CommitMs : 0;
            HistoryClock.Advance(_rows, context.TimeMs, commitMs);
            foreach (var (table, place, item) in _locks.Release(resolved.Transaction))
            {
                if (resolved.Commit && !_tables.IsDropped(table)) writer.Write(_tables.Find(table)!, place, item, commitMs);
            }
        }

        Complete(items);
        if (_locks.HasHeldBack) _watch?.Invoke(0);
        _locks.HasHeldBack = false;
        return new TableReply();
    }

    TableReply Advance(AdvanceClock request, in ApplyContext context)
    {
        HistoryClock.Advance(_rows, context.TimeMs, request.ToMs);
        return new TableReply();
    }

    TableReply Finish(FinishTransactions request)
    {
        foreach (var transaction in request.Transactions) _decisions.Finish(transaction);
        return new TableReply();
    }

    public IEnumerable<ByteString> Divide(Division division) => ((IPartitionPart)this).DivideRows(division).Chunks;

    DividedPart IPartitionPart.DivideRows(Division division)
    {
        var (rows, whole) = (_rows.Capture(), new HashRange(division.Kept.First, division.Gone.Last));
        var shards = division.ClosesShards ? StreamShards.Split(_rows, _tables, division) : [];
        SplitRowFilter.TakeShare(_rows, division.Gone, whole);
        SeeOnly(division.Kept);
        var upper = SplitRowFilter.Upper(rows, division.Gone, whole).Concat(shards);
        return new DividedPart(Chunks(upper), SplitRowFilter.PatchOf(rows, division.Gone, whole, shards));
    }

    void IPartitionPart.HideLeftovers(HashRange range)
    {
        Hold(range);
        SeeOnly(range);
    }

    void SeeOnly(HashRange range)
    {
        See(new SplitRowFilter(_stored, range));
        _tidied = [];
    }

    public IEnumerable<(ulong Hash, long Bytes)> Weigh() => Weigh(_rows.Capture());

    static IEnumerable<(ulong Hash, long Bytes)> Weigh(IRowView rows)
    {
        using (rows)
            foreach (var row in rows.Read([], null))
                if (RowSpaces.HashOf(row) is { } hash) yield return (hash, row.Key.Length + row.Value.Length);
    }

    /// <summary>Gets the reason why a merge is not possible: stream records remain, and readers address them by partition ID.</summary>
    public string? WhyNotMerged => ChangeLog.Oldest(_rows, RowSpaces.AllRecords) is null
        ? null
        : "the upper partition has records of changes in a table's stream, which can be read there for a day";

    public IEnumerable<ByteString> Unite(IEnumerable<ByteString> lower, IEnumerable<ByteString> upper, Union union) =>
        Chunks(MergedRows.Of(RowsOf(lower), RowsOf(upper), union));

    static MemoryRowStore RowsOf(IEnumerable<ByteString> chunks)
    {
        var rows = new MemoryRowStore();
        foreach (var row in chunks.SelectMany(chunk => TableRows.Parser.ParseFrom(chunk).Rows)) rows.Set(row.Key.ToByteArray(), row.Value);
        return rows;
    }

    public void Hold(HashRange range) => _range = range;

    public bool Tidy(int atMost)
    {
        if (ReferenceEquals(_rows, _stored)) return false;
        var (rows, hasMore) = CleanupBatch.Take(_stored.ReadToDelete(_tidied, null), atMost, row => row.Value.Length);
        foreach (var row in rows)
            if (!SplitRowFilter.Belongs(row, _range)) _stored.Remove(row.Key);
        _tidied = hasMore ? [.. rows[^1].Key, 0] : [];
        if (_tidied.Length > 0) return true;
        See(_stored);
        return false;
    }

    void See(IRowStore rows)
    {
        _rows = rows;
        _tables = new DefinedTables(rows);
        _locks = new ItemLocks(rows);
        _decisions = new Decisions(rows);
    }

    /// <summary>Returns the failure if any of the keys is invalid or belongs to another partition; otherwise, null.</summary>
    Failure? IsElsewhere(IEnumerable<(TableRef Table, Item Key)> keys)
    {
        foreach (var (reference, key) in keys)
        {
            var table = _tables.Find(reference.Id)!;
            if (!TableKeys.Has(table, key)) return RequestChecks.Invalid("an item lacks the key attributes of its table");
            if (!_range.IsAll && !_range.Contains(TableKeys.RouteOf(table, key))) return Elsewhere();
        }

        return null;
    }

    /// <summary>
    /// Returns a failure if a command writes to a table that this replica does not know yet. The table's definition may precede the command in the
    /// log, and the command would then be applied although its routes were never checked. Any thread may call this.
    /// </summary>
    internal Failure? CheckDefined(TableCommand command)
    {
        foreach (var (table, _) in KeysOf(command))
        {
            if (_tables.Find(table.Id) is not { } known) return DefinedTables.Unknown(table);
            if (DefinedTables.CheckForm(known, table) is { } outdated) return outdated;
        }

        return null;
    }

    /// <summary>Returns the routes of what a command writes, once it has passed <see cref="CheckDefined"/>. Any thread may call this.</summary>
    internal IEnumerable<string> RoutesOf(TableCommand command)
    {
        if (command.ChangeCatalog is { } change) yield return TableKeys.CatalogRoute(change.Name);
        if (command.Decide is { } decide) yield return TableKeys.RouteOf(decide.Transaction.Home);
        foreach (var (reference, key) in KeysOf(command))
            if (_tables.Find(reference.Id) is { Key: not null } table && TableKeys.Has(table, key)) yield return TableKeys.RouteOf(table, key);
    }

    /// <summary>Returns the tables and serialized keys of the items that a command writes. Any thread may call it.</summary>
    internal IEnumerable<(ulong Table, ByteString Key)> ItemsOf(TableCommand command)
    {
        foreach (var (reference, item) in KeysOf(command))
        {
            if (_tables.Find(reference.Id) is not { Key: not null } table || !TableKeys.Has(table, item)) continue;
            yield return (table.Id, TableKeys.CanonicalKeyOf(table, item).ToByteString());
        }
    }

    static Failure Elsewhere() => Failures.NotExecuted(ErrorCode.WrongPartition, "the partition was split and no longer owns all of these items");

    /// <summary>Returns whether this partition owns all routes of a request. If not, another partition must also learn the decision.</summary>
    bool HasAll(ResolveTransactions? resolved) =>
        _range.IsAll || resolved is null || resolved.Routes.All(route => _range.Contains(TableKeys.RouteOf(route)));

    static IEnumerable<(TableRef, Item)> KeysOf(TableCommand command) => command.CommandCase switch
    {
        TableCommand.CommandOneofCase.Write => command.Write.Writes.Select(w => (command.Table, w.Put ?? w.Key)),
        TableCommand.CommandOneofCase.Prepare =>
            command.Prepare.Writes.Select(w => (command.Prepare.Tables[(int)w.Table], w.Write.Put ?? w.Write.Key)),
        _ => [],
    };

    static IEnumerable<(TableRef, Item)> KeysOf(TableRequest request) => request.RequestCase switch
    {
        TableRequest.RequestOneofCase.Read => request.Read.Keys.Select(k => (request.Table, k)),
        TableRequest.RequestOneofCase.ReadTogether => request.ReadTogether.Reads.Select(r => (request.ReadTogether.Tables[(int)r.Table], r.Key)),
        _ => [],
    };

    TableReply Define(TableCommand command, in ApplyContext context)
    {
        var known = _tables.Find(command.Define.Id);
        _tables.Define(command.Define);
        if (command.KeepsCommitTimes && known is not null
            && _tables.Find(known.Id)!.History is { } history && history.SinceMs != known.History?.SinceMs)
        {
            // The history began in the catalog. Until now, this partition has changed items without recording them.
            var counts = new CountRow(_rows, known.Id);
            counts.BeginHistory(ClockMs(context.TimeMs));
            counts.Save();
        }

        if (known?.History is not null || _tables.Chores.Count > 0) _watch?.Invoke(0);
        return new TableReply();
    }

    TableReply Drop(ulong table)
    {
        _tables.Drop(table);
        if (_tables.Chores.Count > 0) _watch?.Invoke(0);
        return new TableReply();
    }

    TableState Look(TableDefinition table)
    {
        var state = new TableState { Indexes = { CountRow.Read(_rows, table.Id).Indexes } };
        foreach (var index in table.Indexes.Where(i => _tables.Chores.ContainsKey((table.Id, i.Id))))
        {
            var known = state.Indexes.FirstOrDefault(i => i.Index == index.Id);
            if (known is null) state.Indexes.Add(known = new IndexState { Index = index.Id });
            known.IsBuilding = true;
        }

        return state;
    }

    static IEnumerable<ByteString> Chunks(IEnumerable<Row> rows)
    {
        const int chunkBytes = 256 * 1024;
        var chunk = new TableRows();
        var bytes = 0;
        foreach (var row in rows)
        {
            chunk.Rows.Add(new TableRow { Key = UnsafeByteOperations.UnsafeWrap(row.Key), Value = row.Value });
            bytes += row.Key.Length + row.Value.Length;
            if (bytes < chunkBytes) continue;
            yield return chunk.ToByteString();
            chunk = new TableRows();
            bytes = 0;
        }

        if (chunk.Rows.Count > 0) yield return chunk.ToByteString();
    }

    sealed class Restore(TablePart part) : IPartRestore
    {
        readonly IRowLoad _rows = part._stored.BeginLoad();
        byte[] _last = [];

        public IRowLoad Rows => _rows;

        public void Add(ByteString chunk)
        {
            foreach (var row in TableRows.Parser.ParseFrom(chunk).Rows)
            {
                var key = row.Key.ToByteArray();
                if (BytesOrder.Compare(key, _last) <= 0) throw new InvalidDataException("partition snapshot: rows of tables are not in their order");
                _rows.Add(key, row.Value);
                _last = key;
            }
        }

        public void Complete()
        {
            part._stored.Dispose();
            part._stored = _rows.Complete();
            part.See(part._stored);
        }
    }

    bool IDatedPart.IsAhead(ulong nowMs) => PartitionTime.IsAhead(ClockMs(nowMs), nowMs);

    bool IDatedPart.TrySetTimeBack(ulong nowMs)
    {
        _decisions.SetTimeBack(nowMs);
        return HistoryClock.TrySetBack(_rows, _tables, nowMs);
    }
}
