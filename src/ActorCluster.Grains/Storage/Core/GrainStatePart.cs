using System.Buffers;
using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// The part of a partition's state machine that holds its replicated grains. One command is one turn. It carries the new state, the reply, the
/// messages that the turn sends and its changes to reminders and collections, and the enclosing partition command carries the session. All of them
/// commit atomically.
/// Invariants: a grain's epoch never decreases, and a turn is applied only to the exact state that it was computed from.
/// </summary>
sealed class GrainStatePart : IPartitionPart, IArchivedPart
{
    readonly CommittedCollections _published = new();
    volatile GrainStore _store;
    volatile DelayReport _delays = DelayReport.Empty;
    volatile bool _areEffectsHeld;
    ITransactionTables? _tables;
    Action<EffectsApplied>? _watch;
    HashRange _range = HashRange.All;

    /// <summary>The key at which <see cref="Tidy"/> resumes.</summary>
    byte[] _tidied = GrainRows.AllGrains.From;

    /// <summary>Creates a part that keeps its state in memory.</summary>
    public GrainStatePart()
        : this(new MemoryRowStore())
    {
    }

    /// <param name="rows">An empty store for the state.</param>
    public GrainStatePart(IRowStore rows) => _store = new GrainStore(rows);

    public const string PartName = "grains";

    public string Name => PartName;

    public long Bytes => _store.Rows.Bytes;

    /// <summary>Gets the number of grains. This scans all of them.</summary>
    public int Count => _store.Rows.Read(GrainRows.AllGrains.From, GrainRows.AllGrains.To).Count();

    IRowStore IPartitionPart.Rows => _store.Rows;

    bool IPartitionPart.HasGarbage => _store.Collections.HasGarbage;

    /// <summary>Gets the dead letters. Other threads may read only their totals.</summary>
    internal DeadLetterQueue DeadLetters => _store.Letters;

    /// <summary>Gets the indexes. Other threads may only list and watch them.</summary>
    internal IndexStore Indexes => _store.Indexes;

    /// <summary>Gets the grains that transactions have locked. Other threads may read only whether there are any.</summary>
    internal GrainLocks Locks => _store.Locks;

    /// <summary>Gets the times of the erasures. Other threads may read only the last one.</summary>
    internal ErasureTimes ErasureTimes => _store.ErasureTimes;

    internal TopicExpiryMark TopicExpiry => _store.TopicExpiry;

    internal SurvivorFences SurvivorFences => SurvivorFenceRow.Read(_store.Rows);

    /// <summary>Gets the rules for transactions, whose decisions the partition's tables store.</summary>
    internal TransactionApplier Transactions => new(this, _tables!, _range);

    /// <summary>Gets or sets what the partition's leader is retrying. It is not replicated, and any thread may use it.</summary>
    internal DelayReport Delays
    {
        get => _delays;
        set => _delays = value;
    }

    /// <summary>Gets the dead letters and the delays of this partition. Any thread may read it.</summary>
    internal DeliverySummary Summary =>
        new(_delays.Summary) { DeadLetters = (ulong)_store.Letters.Totals.Count, DeadLetterBytes = (ulong)_store.Letters.Totals.Bytes };

    /// <summary>Returns a grain's applied state, or <see cref="StoredGrain.New"/> if it has none.</summary>
    public StoredGrain Find(string kind, string identity) => _store.TryGet(KeyOf(kind, identity), out var grain) ? grain : StoredGrain.New;

    /// <summary>Returns the <see cref="StoredGrain.ConfirmedVersion"/> of the grain with a row key.</summary>
    internal ulong ConfirmedVersionOf(byte[] row) => _store.Rows.TryBorrow(row, out var value) ? GrainRows.ConfirmedVersionOf(value) : 0;

    /// <summary>Returns a grain's applied state together with its collections, for an activation on this node.</summary>
    internal StoredGrain Open(string kind, string identity)
    {
        var mayHaveRows = _store.TryGet(KeyOf(kind, identity), out var grain) && _store.Collections.HasRows;
        var collections = mayHaveRows ? _published.Open(_store.Rows, _range, kind, identity) : _published.Empty;
        return grain with { Collections = collections, KeptVersion = KeptVersionOf(kind) };
    }

    /// <inheritdoc cref="KeptVersions.Of"/>
    internal uint? KeptVersionOf(string kind) => _store.KeptVersions.Of(kind);

    public CommandReply Apply(ByteString payload, in ApplyContext context) => Apply(GrainCommand.Parser.ParseFrom(payload.Span), context);

    /// <summary>
    /// Applies a turn, or rejects it as <c>NotExecuted</c>. After a rejection, the caller drops its activation and starts again from the applied
    /// state.
    /// </summary>
    public CommandReply Apply(GrainCommand command, in ApplyContext context)
    {
        if (command.Fences is { } fences) return Apply(fences);
        if (command.KeepVersion is { } keep) return Apply(command.Kind, keep);
        if (command.Erase is { } erase) return Apply(command.Identity, erase, context);
        if (command.Index is { } step) return _store.Indexes.Apply(step);
        if (command.Expiry is { } expiry) return ExpiryRules.Apply(this, command.Kind, expiry, context);
        if (command.Progress is { } progress) return new ProgressApplier(_store, _range, _watch).Apply(progress, context);
        if (!command.Imported.IsEmpty) return ApplyImport(command, context);
        if (command.DeadLetter is { } decision) return Apply(decision, context);
        if (command.Transaction is { } transaction) return Transactions.Apply(transaction, context);
        if (!_range.Contains(command.Identity))
            return Refuse(ErrorCode.WrongPartition, $"{command.Kind}/{command.Identity} lives in another partition since this one was split");
        if (command.Repair is not null && RepairCommands.Complete(command, Find(command.Kind, command.Identity)) is { } rejected)
            return new CommandReply { Failure = rejected };
        var key = KeyOf(command.Kind, command.Identity);
        var row = GrainRows.Of(key);

        // Only effects keep parts of the previous row, such as its reminders.
        StoredGrain grain;
        var known = command.Effects is null ? _store.TryBorrow(row, out grain) : _store.TryGet(row, out grain);
        if (Check(command, key, grain, context) is { } failure) return new CommandReply { Failure = failure };
        if (Transactions.ResolveBaseOf(command, context)) known = _store.TryGet(row, out grain);
        var version = Write(command, key, row, grain, context);
        return new CommandReply
        {
            Found = known,
            Version = version,
            Subject = command.NamesReply ? ErasureRules.SubjectOf(command.Kind, command.Identity) : 0,
            PartReply = new StoredGrainReply { ReplyType = command.ReplyType, Reply = command.Reply }.Serialize(),
        };

        static CommandReply Refuse(ErrorCode code, string message) => new() { Failure = Failures.NotExecuted(code, message) };
    }

    /// <summary>Returns why a transaction's turn cannot be applied now, or null.</summary>
    internal Failure? CheckTurn(GrainCommand turn, in ApplyContext context)
    {
        var key = KeyOf(turn.Kind, turn.Identity);
        if (!_range.Contains(turn.Identity)) return Failures.NotExecuted(ErrorCode.WrongPartition, $"a split has moved {key} to another partition");
        _store.TryGet(key, out var grain);
        return Check(turn, key, grain with { Version = grain.ConfirmedVersion }, context);
    }

    /// <summary>Writes a transaction's turn that has passed <see cref="CheckTurn"/>.</summary>
    internal void WriteTurn(GrainCommand turn, in ApplyContext context)
    {
        var key = KeyOf(turn.Kind, turn.Identity);
        var row = GrainRows.Of(key);
        _store.TryGet(row, out var grain);
        Write(turn, key, row, grain, context);
    }

    /// <summary>Returns the whole state that a turn leaves.</summary>
    internal static ByteString StateAfter(GrainCommand command, in StoredGrain grain) => !command.HasState ? grain.State
        : command.Appends ? Joined(grain.State, command.State)
        : StateDelta.Expand(command, grain.State.Span);

    Failure? Check(GrainCommand command, string key, in StoredGrain grain, in ApplyContext context)
    {
        var epoch = Epoch.From(command.Epoch);
        if (epoch < grain.Epoch) return Failures.NotExecuted(ErrorCode.StaleEpoch, $"{key}: epoch {epoch} was superseded by {grain.Epoch}");
        if (command.OnlyInTerm && epoch.Term != context.Term)
            return Failures.NotExecuted(ErrorCode.StaleEpoch, $"{key}: epoch {epoch} ended before term {context.Term}");
        if (command.HasState && command.StateVersion > KeptVersionOf(command.Kind))
            return Failures.NotExecuted(ErrorCode.StaleEpoch, $"{key}: its kind is now stored in state version {KeptVersionOf(command.Kind)}");
        var locked = _store.Locks.Find(key);
        var followsLock = locked?.IsBaseOf(command) == true;
        if (command.BaseVersion != grain.Version && !followsLock)
            return Failures.NotExecuted(
                ErrorCode.StaleEpoch,
                $"{key}: the turn was computed from version {command.BaseVersion}, the applied one is {grain.Version}");
        if (command.Effects?.Tick is { } tick && !grain.Reminders.IsDue(tick))
            return Failures.NotExecuted(ErrorCode.Conflict, $"{key}: reminder '{tick.Name}' is not due at {tick.DueMs} any more");
        if (locked is not null && !followsLock) return _store.Locks.Check(key);

        // Another node may have computed the turn, and only this state shows whether its changes fit.
        var stateBytes = locked?.Turn is { HasState: true } earlier ? earlier.State.Length : grain.State.Length;
        return TurnGrowth.CheckLimits(command, stateBytes, grain.Reminders) is { } problem
            ? Failures.NotExecuted(ErrorCode.InvalidArgument, $"{key}: {problem}")
            : null;
    }

    /// <summary>A turn that only consumes a message or sends one changes nothing that a rewind would undo.</summary>
    static bool ChangesData(GrainCommand command, in StoredGrain grain) =>
        command.HasState || grain.Version == 0 || command.Effects is { Rows.Count: > 0 } or { Reminders.Count: > 0 };

    /// <returns>The grain's version after the turn.</returns>
    ulong Write(GrainCommand command, string key, byte[] row, StoredGrain grain, in ApplyContext context)
    {
        if (grain.IdleSinceMs > 0) grain = grain with { IdleSinceMs = 0 };
        if (ChangesData(command, grain)) grain = grain with { Changes = RecentChanges.After(grain, command.ChangedBy, context) };
        var epoch = Epoch.From(command.Epoch);

        // The row gets its own copy of the state, so a delta is expanded into a borrowed buffer.
        using var buffer = command.Pieces.Count > 0 ? MemoryPool<byte>.Shared.Rent(StateDelta.LengthOf(command)) : null;
        var state = buffer is null ? StateAfter(command, grain) : StateDelta.Expand(command, grain.State.Span, buffer.Memory);
        var version = command.HasState || command.Effects is not null ? context.Index : grain.Version;
        if (command.Effects is { } effects) Apply(command, effects, key, grain, state, context);
        else if (command.HasState)
        {
            var written = grain with { State = state, StateVersion = command.StateVersion, Epoch = epoch, Version = version };
            written = _store.Indexes.Write(key, grain, written, command.IndexValues);
            if (buffer is null) _store.Rows.Set(row, GrainRows.ValueOf(written));
            else _store.Overwrite(row, written);
        }

        return version;
    }

    /// <summary>
    /// Registers <paramref name="watch"/> to be called for every later applied entry that creates work for the partition's leader. It runs on the
    /// thread that applies entries, so it must not block. No replicated state depends on it.
    /// </summary>
    internal void Watch(Action<EffectsApplied>? watch) => _watch = watch;

    /// <summary>Captures the messages that currently await delivery. Another thread may read the view.</summary>
    internal OutboxView Outbox => new(_store.Rows.Capture());

    /// <summary>Captures the current rows, which another thread may then read.</summary>
    internal IRowView CaptureRows() => _store.Rows.Capture();

    /// <summary>Returns all dead letters, ordered by id.</summary>
    internal IReadOnlyList<DeadLetter> AllDeadLetters() => [.. DeadLetterQueue.Read(_store.Rows, HashRange.All)];

    /// <summary>Sets or removes the mark from which a grain's time to live counts. The grain's version stays.</summary>
    internal void SetIdleSince(string kind, string identity, ulong timeMs)
    {
        var key = KeyOf(kind, identity);
        if (_range.Contains(identity) && _store.TryGet(key, out var grain)) _store.Set(key, grain, grain with { IdleSinceMs = timeMs });
    }

    /// <summary>Returns whether a tick has not been settled, moved or canceled.</summary>
    internal bool IsDue(TickId tick) => _store.Rows.TryGet(GrainRows.Of(tick), out _);

    /// <summary>Returns the reminders that are due (see <see cref="DueReminders.Find"/>).</summary>
    internal IReadOnlyList<DueReminder> FindDue(ulong nowMs, int atMost, IReadOnlySet<TickId> known, out ulong nextMs) =>
        [.. _store.Due.Find(nowMs, atMost, known, out nextMs, _range.IsAll ? null : tick => _range.Contains(IdentityOf(tick.Grain))).Select(DueOf)];

    DueReminder DueOf(TickId tick) => new(tick, KindOf(tick.Grain), IdentityOf(tick.Grain), _store.TryGet(tick.Grain, out var grain)
        ? grain.Reminders.Find(tick.Name)!
        : throw new InvalidOperationException($"the reminder index refers to grain {tick.Grain}, which does not exist"));

    void Apply(GrainCommand command, TurnEffects effects, string key, in StoredGrain grain, ByteString state, in ApplyContext context)
    {
        var earliest = ulong.MaxValue;
        if (effects.DeleteState) _store.Delete(key, grain);
        else
        {
            // A turn with effects gives the grain a new version, so that no other turn can commit from the same base version.
            earliest = _store.Set(key, grain, new StoredGrain(state, Epoch.From(command.Epoch), context.Index)
            {
                StateVersion = command.HasState ? command.StateVersion : grain.StateVersion,
                Reminders = grain.Reminders.After(effects),
                Changes = grain.Changes,
            }, command.IndexValues);
        }

        if (!effects.DeleteState && effects.Rows.Count > 0) _store.Collections.Apply(key, effects);
        if (effects.DeleteState ? _store.Collections.Delete(key) : effects.Rows.Count > 0) Publish();

        var sent = new PendingMessage[effects.Messages.Count];
        var sender = sent.Length == 0 ? null : new GrainRef { Kind = command.Kind, Identity = command.Identity };
        for (var i = 0; i < sent.Length; i++) sent[i] = _store.Outbox.Add(sender!, effects.Messages[i], context.VersionFloor);
        NotifyWatcher(sent, earliest);
    }

    CommandReply Apply(DeadLetterCommand command, in ApplyContext context)
    {
        var found = DeadLetterCommands.Apply(command, _store.Letters, _store.Outbox, context.VersionFloor, out var sent);
        if (sent is not null) NotifyWatcher([sent], ulong.MaxValue);
        return new CommandReply { Found = found, Version = context.Index };
    }

    CommandReply Apply(SurvivorFences fences)
    {
        SurvivorFenceRow.Apply(_store.Rows, fences, _range);
        return new CommandReply();
    }

    CommandReply Apply(string identity, EraseCommand command, in ApplyContext context)
    {
        if (EraseCommands.Apply(_store, identity, command, context) is { } failure) return new CommandReply { Failure = failure };
        Publish();
        if (command.Voided.Count + command.Orphaned.Count > 0) _watch?.Invoke(new EffectsApplied([], ulong.MaxValue) { HasReplacedMessages = true });
        return new CommandReply { Version = context.Index };
    }

    /// <returns>A reply that says whether a prepared turn may still store a later version.</returns>
    CommandReply Apply(string kind, KeepVersion keep)
    {
        _store.KeptVersions.Set(kind, keep.HasVersion ? keep.Version : null);
        var kept = KeptVersionOf(kind);
        return new CommandReply { Found = _store.Locks.All.Any(locked => locked.Turn.Kind == kind && locked.Turn.StateVersion > kept) };
    }

    /// <summary>Returns why a whole batch is rejected, or null. An import and its dry run share this check. Any thread may call it.</summary>
    internal Failure? CheckImport(string kind, ImportBatch batch)
    {
        if (KeptVersionOf(kind) is not { } kept || batch.Grains.All(grain => grain.StateVersion <= kept)) return null;
        var message = $"kind '{kind}' is stored in state version {kept}; to import a later one, run 'actorctl grain migrate' first";
        return Failures.NotExecuted(ErrorCode.InvalidArgument, message);
    }

    CommandReply ApplyImport(GrainCommand command, in ApplyContext context)
    {
        if (KeptVersionOf(command.Kind) is not null && CheckImport(command.Kind, ImportBatch.Parser.ParseFrom(command.Imported)) is { } rejected)
            return new CommandReply { Failure = rejected };
        foreach (var grain in _store.Locks.HasAny ? ImportBatch.Parser.ParseFrom(command.Imported).Grains : [])
            if (_store.Locks.Check(KeyOf(command.Kind, grain.Identity)) is { } locked) return new CommandReply { Failure = locked };
        if (command.Kind == GrainTopics.Kind) TopicExpiry.NoteImport();
        var import = new ImportApplier(_store, _range, command, context);
        var reply = import.Apply();
        Publish();
        NotifyWatcher([], import.EarliestDueMs);
        return reply;
    }

    static ByteString Joined(ByteString first, ByteString second)
    {
        var both = new byte[first.Length + second.Length];
        first.CopyTo(both, 0);
        second.CopyTo(both, first.Length);
        return UnsafeByteOperations.UnsafeWrap(both);
    }

    /// <summary>Shows the current rows to the turns on this node. It also releases the rows that only the previous view kept in memory.</summary>
    void Publish() => _published.Publish(_store.Rows, _range);

    void NotifyWatcher(IReadOnlyList<PendingMessage> sent, ulong earliest)
    {
        if (sent.Count > 0 || earliest != ulong.MaxValue) _watch?.Invoke(new EffectsApplied(sent, earliest));
    }

    public IEnumerable<ByteString> Capture() => Capture(_store.WithLocks().Capture());

    public IEnumerable<ByteString> Capture(IRowView rows) => GrainChunks.Of(rows, _range, new OutboxView(rows));

    /// <summary>
    /// Imports a chunk from a backup. Epochs from another cluster have no meaning here and are reset. Pending messages are delivered from this
    /// partition; they already name the partitions of this cluster.
    /// </summary>
    public void Import(ByteString chunk, HashRange range, in ApplyContext context)
    {
        var states = GrainStates.Parser.ParseFrom(chunk);
        var backup = new BackupChunk(states, range, context.Index);
        if (states.HasEffectsHeld) HoldEffects(states.EffectsHeld);
        var earliest = backup.WriteGrains(_store);
        if (states.Grains.Any(grain => grain.Kind == GrainTopics.Kind)) TopicExpiry.NoteImport();
        if (!states.KeepsChanges)
            foreach (var locked in states.Locks) locked.Turn.ChangedBy = ByteString.Empty;
        Transactions.Import(states.Locks, range, context);
        Publish();
        NotifyWatcher(backup.WriteMessages(_store.Outbox, context.VersionFloor), earliest);
    }

    /// <summary>
    /// Whether a restore holds the deliveries. A message or a reminder could otherwise change a grain that the restore has yet to write, and
    /// that change would be overwritten.
    /// </summary>
    /// <remarks>Any thread may read it.</remarks>
    internal bool AreEffectsHeld => _areEffectsHeld;

    void HoldEffects(bool areHeld)
    {
        if (areHeld == AreEffectsHeld) return;
        _areEffectsHeld = areHeld;
        if (areHeld) _store.Rows.Set(GrainRows.Held, ByteString.Empty);
        else _store.Rows.Remove(GrainRows.Held);
        _watch?.Invoke(new EffectsApplied([], ulong.MaxValue, areHeld));
    }

    bool IArchivedPart.Erase(Erasure erasure, int atMost)
    {
        var hasMore = GrainErasure.Apply(_store, _range, atMost);
        Publish();
        return hasMore;
    }

    ErasureMark? IArchivedPart.ErasureMark => _store.Erasures.Mark;

    IEnumerable<ErasureRecord> IArchivedPart.ErasuresAfter(ulong version) =>
        _store.Erasures.Mark?.Version > version ? ErasureLog.After(_store.Rows, version) : [];

    void IArchivedPart.Track(ChangeJournal journal) => _store = new GrainStore(new JournaledRows(_store.Rows, journal, GrainRecords.SectionOf));

    IEnumerable<ArchiveRecord> IArchivedPart.CaptureRecords(CapturedLayer layer) => GrainRecords.Of(layer, layer.View(_store.WithLocks()));

    void IPartitionPart.Attach(IReadOnlyList<IPartitionPart> parts) => _tables = parts.OfType<ITransactionTables>().FirstOrDefault();

    public IPartRestore BeginRestore() => new GrainRestore(_store.Rows.BeginLoad(), rows =>
    {
        _store.Rows.Dispose();
        _store = new GrainStore(rows);
        _tidied = GrainRows.AllGrains.From;
        _areEffectsHeld = rows.TryGet(GrainRows.Held, out _);
        Publish();
    });

    IRowFiles? IPartitionPart.BeginKeeping() => _store.WithLocks().BeginKeeping();

    void IPartitionPart.EndKeeping()
    {
        _store.Rows.EndKeeping();
        Publish();
    }

    /// <summary>Splits off a hash range. Grains take their collections, reminders, undelivered messages and dead letters with them.</summary>
    public IEnumerable<ByteString> Divide(Division division) => ((IPartitionPart)this).DivideRows(division).Chunks;

    DividedPart IPartitionPart.DivideRows(Division division)
    {
        _tidied = GrainRows.AllGrains.From;
        var before = _store.WithLocks().Capture();
        var outbox = _store.Outbox.Divide(division);
        _store.Letters.Remove(division.Gone);
        _store.Locks.Remove(division.Gone);
        return new DividedPart(GrainChunks.Of(before, division.Gone, outbox), GrainDivision.PatchOf(before, division.Gone, outbox));
    }

    public IEnumerable<(ulong Hash, long Bytes)> Weigh() => GrainChunks.Weigh(_store.Rows.Capture());

    /// <summary>Merges two partitions. No grain is in both, and the grains' epochs are lower than those of the new partition.</summary>
    public IEnumerable<ByteString> Unite(IEnumerable<ByteString> lower, IEnumerable<ByteString> upper, Union union) =>
        GrainChunks.Unite(lower, upper, union);

    public void Hold(HashRange range)
    {
        _range = range;
        Publish();
    }

    public bool Tidy(int atMost)
    {
        if (BytesOrder.Compare(_tidied, CollectionKeys.All.From) < 0 && TidyGrains(atMost)) return true;
        var next = _store.Collections.Tidy(_tidied, _range, atMost);
        _tidied = next ?? GrainRows.AllGrains.From;
        Publish();
        return next is not null;
    }

    bool IPartitionPart.Sweep(int atMost)
    {
        if (!_store.Collections.HasGarbage) return false;
        var hasMore = _store.Collections.Sweep(atMost);
        Publish();
        return hasMore;
    }

    bool TidyGrains(int atMost)
    {
        var (rows, hasMore) = CleanupBatch.Take(_store.Rows.ReadToDelete(_tidied, GrainRows.AllGrains.To), atMost, row => row.Value.Length);
        foreach (var row in rows)
        {
            var key = GrainRows.KeyOf(row.Key);
            if (!_range.Contains(IdentityOf(key))) _store.Delete(key, GrainRows.GrainOf(row.Value));
        }

        _tidied = hasMore ? [.. rows[^1].Key, 0] : CollectionKeys.All.From;
        return hasMore;
    }

    /// <summary>Returns the key of a grain. Kinds contain no '/', so the key is unique, and the grains of a kind are adjacent.</summary>
    internal static string KeyOf(string kind, string identity) => string.Concat(kind, "/", identity);

    internal static string KindOf(string key) => key[..key.IndexOf('/', StringComparison.Ordinal)];

    internal static string IdentityOf(string key) => key[(key.IndexOf('/', StringComparison.Ordinal) + 1)..];
}
