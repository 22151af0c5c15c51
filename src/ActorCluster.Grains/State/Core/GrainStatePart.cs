using System.Diagnostics.CodeAnalysis;
using ActorCluster.Grains.Collections;
using ActorCluster.Grains.DeadLetters;
using ActorCluster.Grains.Effects;
using ActorCluster.Grains.Expiry;
using ActorCluster.Grains.Indexes;
using ActorCluster.Grains.Repair;
using ActorCluster.Grains.Transactions;
using ActorCluster.Grains.Transfer;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>
/// The part of a partition's state machine that holds its replicated grains. One command is one turn. It carries the new state, the reply, the
/// messages that the turn sends and its changes to reminders and collections, and the enclosing partition command carries the session. All of them
/// commit atomically.
/// Invariants: a grain's epoch never decreases, and a turn is applied only to the exact state that it was computed from.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GrainStatePart : IPartitionPart
{
    /// <summary>
    /// The size that a grain counts for in a snapshot chunk, in addition to its state and reminders. Replicas of all versions must write the same
    /// chunks.
    /// </summary>
    const int OverheadBytes = 160;

    readonly CommittedCollections _published = new();
    IRowStore _rows;
    DueReminders _due;
    Outbox _outbox;
    volatile DeadLetterQueue _letters;
    volatile CollectionStore _collections;
    volatile IndexStore _indexes;
    volatile DelayReport _delays = DelayReport.Empty;
    volatile GrainLocks _locks;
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
    public GrainStatePart(IRowStore rows) => Use(rows);

    public const string PartName = "grains";

    public string Name => PartName;

    public long Bytes => _rows.Bytes;

    /// <summary>Gets the number of grains. This scans all of them.</summary>
    public int Count => _rows.Read(GrainRows.AllGrains.From, GrainRows.AllGrains.To).Count();

    IRowStore IPartitionPart.Rows => _rows;

    uint IPartitionPart.ImportLevel => _locks.HasAny ? Capabilities.GrainTransactions
        : _collections.HasRows ? Capabilities.Collections : _letters.Totals.Count > 0 ? Capabilities.DeadLetters : 0;

    bool IPartitionPart.HasGarbage => _collections.HasGarbage;

    /// <summary>Gets the dead letters. Other threads may read only their totals.</summary>
    internal DeadLetterQueue DeadLetters => _letters;

    /// <summary>Gets the indexes. Other threads may only list and watch them.</summary>
    internal IndexStore Indexes => _indexes;

    /// <summary>Gets the grains that transactions have locked. Other threads may read only whether there are any.</summary>
    internal GrainLocks Locks => _locks;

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
        new(_delays.Summary) { DeadLetters = (ulong)_letters.Totals.Count, DeadLetterBytes = (ulong)_letters.Totals.Bytes };

    /// <summary>Returns a grain's applied state, or <see cref="StoredGrain.New"/> if it has none.</summary>
    public StoredGrain Find(string kind, string identity) => TryGet(KeyOf(kind, identity), out var grain) ? grain : StoredGrain.New;

    /// <summary>Returns a grain's applied state together with its collections, for an activation on this node.</summary>
    internal StoredGrain Open(string kind, string identity) => TryGet(KeyOf(kind, identity), out var grain)
        ? grain with { Collections = _collections.HasRows ? _published.Open(_rows, _range, kind, identity) : _published.Empty }
        : StoredGrain.New with { Collections = _published.Empty };

    public CommandReply Apply(ByteString payload, in ApplyContext context) => Apply(GrainCommand.Parser.ParseFrom(payload.Span), context);

    /// <summary>
    /// Applies a turn, or rejects it as <c>NotExecuted</c>. After a rejection, the caller drops its activation and starts again from the applied
    /// state.
    /// </summary>
    public CommandReply Apply(GrainCommand command, in ApplyContext context)
    {
        if (command.Index is { } step) return _indexes.Apply(step);
        if (command.Expiry is { } expiry) return ExpiryRules.Apply(this, command.Kind, expiry, context);
        if (command.Progress is { } progress) return Apply(progress, context);
        if (!command.Imported.IsEmpty) return ApplyImport(command, context.Index);
        if (command.DeadLetter is { } decision) return Apply(decision, context);
        if (command.Transaction is { } transaction) return Transactions.Apply(transaction, context);
        if (!_range.Contains(command.Identity))
            return Refuse(ErrorCode.WrongPartition, $"{command.Kind}/{command.Identity} lives in another partition since this one was split");
        if (command.Repair is not null && RepairCommands.Complete(command, Find(command.Kind, command.Identity)) is { } rejected)
            return new CommandReply { Failure = rejected };
        var key = KeyOf(command.Kind, command.Identity);
        var row = GrainRows.Of(key);
        var known = TryGet(row, out var grain);
        if (Check(command, key, grain, context) is { } failure) return new CommandReply { Failure = failure };
        var version = Write(command, key, row, grain, context);
        return new CommandReply
        {
            Found = known,
            Version = version,
            PartReply = new StoredGrainReply { ReplyType = command.ReplyType, Reply = command.Reply }.Serialize(),
        };

        static CommandReply Refuse(ErrorCode code, string message) => new() { Failure = Failures.NotExecuted(code, message) };
    }

    /// <summary>Returns why a transaction's turn cannot be applied now, or null.</summary>
    internal Failure? CheckTurn(GrainCommand turn, in ApplyContext context)
    {
        var key = KeyOf(turn.Kind, turn.Identity);
        if (!_range.Contains(turn.Identity)) return Failures.NotExecuted(ErrorCode.WrongPartition, $"a split has moved {key} to another partition");
        TryGet(key, out var grain);
        return Check(turn, key, grain with { Version = grain.ConfirmedVersion }, context);
    }

    /// <summary>Writes a transaction's turn that has passed <see cref="CheckTurn"/>.</summary>
    internal void WriteTurn(GrainCommand turn, in ApplyContext context)
    {
        var key = KeyOf(turn.Kind, turn.Identity);
        var row = GrainRows.Of(key);
        TryGet(row, out var grain);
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
        if (command.BaseVersion != grain.Version)
            return Failures.NotExecuted(
                ErrorCode.StaleEpoch,
                $"{key}: the turn was computed from version {command.BaseVersion}, the applied one is {grain.Version}");
        if (command.Effects?.Tick is { } tick && !grain.Reminders.IsDue(tick))
            return Failures.NotExecuted(ErrorCode.Conflict, $"{key}: reminder '{tick.Name}' is not due at {tick.DueMs} any more");
        return _locks.Check(key);
    }

    /// <returns>The grain's version after the turn.</returns>
    ulong Write(GrainCommand command, string key, byte[] row, StoredGrain grain, in ApplyContext context)
    {
        if (grain.IdleSinceMs > 0) grain = grain with { IdleSinceMs = 0 };
        var (epoch, state) = (Epoch.From(command.Epoch), StateAfter(command, grain));
        var version = command.HasState || command.Effects is not null ? context.Index : grain.Version;
        if (command.Effects is { } effects) Apply(command, effects, key, grain, state, context);
        else if (command.HasState)
        {
            var written = grain with { State = state, StateVersion = command.StateVersion, Epoch = epoch, Version = version };
            _rows.Set(row, GrainRows.ValueOf(_indexes.Write(key, grain, written, command.IndexValues)));
        }

        return version;
    }

    /// <summary>
    /// Registers <paramref name="watch"/> to be called for every later applied entry that creates work for the partition's leader. It runs on the
    /// thread that applies entries, so it must not block. No replicated state depends on it.
    /// </summary>
    internal void Watch(Action<EffectsApplied>? watch) => _watch = watch;

    /// <summary>Captures the messages that currently await delivery. Another thread may read the view.</summary>
    internal OutboxView Outbox => new(_rows.Capture());

    /// <summary>Captures the current rows, which another thread may then read.</summary>
    internal IRowView CaptureRows() => _rows.Capture();

    /// <summary>Returns all dead letters, ordered by id.</summary>
    internal IReadOnlyList<DeadLetter> AllDeadLetters() => [.. DeadLetterQueue.Read(_rows, HashRange.All)];

    /// <summary>Sets or removes the mark from which a grain's time to live counts. The grain's version stays.</summary>
    internal void SetIdleSince(string kind, string identity, ulong timeMs)
    {
        var key = KeyOf(kind, identity);
        if (_range.Contains(identity) && TryGet(key, out var grain)) Set(key, grain, grain with { IdleSinceMs = timeMs });
    }

    /// <summary>Returns whether a tick has not been settled, moved or canceled.</summary>
    internal bool IsDue(TickId tick) => _rows.TryGet(GrainRows.Of(tick), out _);

    /// <summary>Returns the reminders that are due (see <see cref="DueReminders.Find"/>).</summary>
    internal IReadOnlyList<DueReminder> FindDue(ulong nowMs, int atMost, IReadOnlySet<TickId> known, out ulong nextMs) =>
        [.. _due.Find(nowMs, atMost, known, out nextMs, _range.IsAll ? null : tick => _range.Contains(IdentityOf(tick.Grain))).Select(DueOf)];

    DueReminder DueOf(TickId tick) => new(tick, KindOf(tick.Grain), IdentityOf(tick.Grain), TryGet(tick.Grain, out var grain)
        ? grain.Reminders.Find(tick.Name)!
        : throw new InvalidOperationException($"the reminder index refers to grain {tick.Grain}, which does not exist"));

    void Apply(GrainCommand command, TurnEffects effects, string key, in StoredGrain grain, ByteString state, in ApplyContext context)
    {
        var earliest = ulong.MaxValue;
        if (effects.DeleteState) Delete(key, grain);
        else
        {
            // A turn with effects gives the grain a new version, so that no other turn can commit from the same base version.
            earliest = Set(key, grain, new StoredGrain(state, Epoch.From(command.Epoch), context.Index)
            {
                StateVersion = command.HasState ? command.StateVersion : grain.StateVersion,
                Reminders = grain.Reminders.After(effects),
            }, command.IndexValues);
        }

        if (!effects.DeleteState && effects.Rows.Count > 0) _collections.Apply(key, effects);
        if (effects.DeleteState ? _collections.Delete(key) : effects.Rows.Count > 0) Publish();

        var sent = new PendingMessage[effects.Messages.Count];
        var sender = sent.Length == 0 ? null : new GrainRef { Kind = command.Kind, Identity = command.Identity };
        for (var i = 0; i < sent.Length; i++) sent[i] = _outbox.Add(sender!, effects.Messages[i], context.VersionFloor);
        NotifyWatcher(sent, earliest);
    }

    /// <summary>
    /// Applies the leader's delivery progress. Any of it may have been applied before, because a leader that did not learn the outcome proposes it
    /// again.
    /// </summary>
    CommandReply Apply(EffectsProgress progress, in ApplyContext context)
    {
        var applied = OutboxProgress.Apply(progress, _outbox, _letters, context);
        // The version stays, so that the activation survives: its turns do not depend on the attempts.
        foreach (var failed in progress.FailedTicks)
            if (TryGetDue(failed.Grain, failed.Tick, out var key, out var grain))
                Set(key, grain, grain with { Reminders = grain.Reminders.With(failed.Tick, failed.Attempts) });

        var (earliest, version) = (ulong.MaxValue, context.Index);
        foreach (var moved in progress.Moved)
            if (TryGetDue(moved.Grain, moved.Tick, out var key, out var grain)) Pass(key, grain, moved.Tick);

        var letters = applied.DeadLetters.ToList();
        foreach (var dead in progress.DeadTicks)
        {
            if (!TryGetDue(dead.Grain, dead.Tick, out var key, out var grain)) continue;
            var letter = DeadLetterQueue.LetterOf(dead.Grain, grain.Reminders.Find(dead.Tick.Name)!, dead.Attempts, dead.Failure);
            if (!_letters.TryAdd(letter, progress.MaxDeadLetterBytes, context.TimeMs)) continue;
            letters.Add((letter, false));
            Pass(key, grain, dead.Tick);
        }

        if ((applied with { EarliestDueMs = earliest, DeadLetters = letters }) is { IsEmpty: false } work) _watch?.Invoke(work);
        return new CommandReply { Version = version };

        // An activation knows its grain's reminders. The new version shows it that they have changed.
        void Pass(string key, StoredGrain grain, ReminderTick tick) =>
            earliest = Math.Min(earliest, Set(key, grain, grain with { Reminders = grain.Reminders.After(tick), Version = version }));
    }

    CommandReply Apply(DeadLetterCommand command, in ApplyContext context)
    {
        var found = DeadLetterCommands.Apply(command, _letters, _outbox, context.VersionFloor, out var sent);
        if (sent is not null) NotifyWatcher([sent], ulong.MaxValue);
        return new CommandReply { Found = found, Version = context.Index };
    }

    CommandReply ApplyImport(GrainCommand command, ulong version)
    {
        foreach (var grain in _locks.HasAny ? ImportBatch.Parser.ParseFrom(command.Imported).Grains : [])
            if (_locks.Check(KeyOf(command.Kind, grain.Identity)) is { } locked) return new CommandReply { Failure = locked };
        var import = new ImportApplier(_rows, _collections, _range, Set);
        var reply = import.Apply(command, version);
        Publish();
        NotifyWatcher([], import.EarliestDueMs);
        return reply;
    }

    bool TryGetDue(GrainRef reference, ReminderTick tick, out string key, out StoredGrain grain) =>
        TryGet(key = KeyOf(reference.Kind, reference.Identity), out grain) && _range.Contains(reference.Identity) && grain.Reminders.IsDue(tick)
        && _locks.Find(key) is null;

    static ByteString Joined(ByteString first, ByteString second)
    {
        var both = new byte[first.Length + second.Length];
        first.CopyTo(both, 0);
        second.CopyTo(both, first.Length);
        return UnsafeByteOperations.UnsafeWrap(both);
    }

    [MemberNotNull(nameof(_rows), nameof(_due), nameof(_outbox), nameof(_letters), nameof(_collections), nameof(_indexes), nameof(_locks))]
    void Use(IRowStore rows)
    {
        (_rows, _due, _outbox, _letters) = (rows, new DueReminders(rows), new Outbox(rows), new DeadLetterQueue(rows));
        (_collections, _indexes) = (new CollectionStore(rows), new IndexStore(rows));
        _locks = new GrainLocks(rows);
    }

    /// <summary>Shows the current rows to the turns on this node. It also releases the rows that only the previous view kept in memory.</summary>
    void Publish() => _published.Publish(_rows, _range);

    void NotifyWatcher(IReadOnlyList<PendingMessage> sent, ulong earliest)
    {
        if (sent.Count > 0 || earliest != ulong.MaxValue) _watch?.Invoke(new EffectsApplied(sent, earliest));
    }

    bool TryGet(string key, out StoredGrain grain) => TryGet(GrainRows.Of(key), out grain);

    bool TryGet(byte[] rowKey, out StoredGrain grain)
    {
        var isThere = _rows.TryGet(rowKey, out var row);
        grain = isThere ? GrainRows.GrainOf(row!) : StoredGrain.New;
        return isThere;
    }

    /// <returns>The earliest due time of a new reminder.</returns>
    ulong Set(string key, in StoredGrain before, in StoredGrain after, ByteString? indexValues = null)
    {
        _rows.Set(GrainRows.Of(key), GrainRows.ValueOf(_indexes.Write(key, before, after, indexValues)));
        return _due.Replace(key, before.Reminders, after.Reminders);
    }

    void Delete(string key, in StoredGrain grain)
    {
        _indexes.Delete(key, grain);
        _rows.Remove(GrainRows.Of(key));
        _due.Replace(key, grain.Reminders, ReminderSet.Empty);
    }

    public IEnumerable<ByteString> Capture() => Capture(_rows.Capture());

    public IEnumerable<ByteString> Capture(IRowView rows) => Chunks(rows, _range, new OutboxView(rows));

    /// <summary>
    /// Imports a chunk from a backup. Epochs from another cluster have no meaning here and are reset. Pending messages are delivered from this
    /// partition; they already name the partitions of this cluster.
    /// </summary>
    public void Import(ByteString chunk, HashRange range, in ApplyContext context)
    {
        var states = GrainStates.Parser.ParseFrom(chunk);
        var grains = new List<(string Key, StoredGrain Grain, ByteString IndexValues)>();
        foreach (var state in states.Grains)
        {
            if (!range.Contains(state.Identity)) continue;
            var grain = new StoredGrain(state.State, Epoch.None, context.Index)
            {
                StateVersion = state.StateVersion,
                Reminders = ReminderSet.Of(state.Reminders),
            };
            grains.Add((KeyOf(state.Kind, state.Identity), grain, state.IndexValues));
        }

        var messages = states.Channels.SelectMany(c => c.Pending).ToArray();
        if (messages.Any(m => m.Sender is null || m.Message is null))
            throw new InvalidDataException("a message on its way has no sender or no content");
        var letters = states.DeadLetters.Where(letter => range.Contains(DeadLetterQueue.IdOf(letter).Hash)).ToArray();
        foreach (var owner in states.Collections) CollectionChunks.Check(owner);

        foreach (var letter in letters) _letters.Put(letter);
        if (states.HasEffectsHeld) HoldEffects(states.EffectsHeld);
        var earliest = ulong.MaxValue;
        foreach (var (key, grain, indexValues) in grains)
        {
            _locks.Remove(key);
            if (TryGet(key, out var before)) _collections.Delete(key);
            earliest = Math.Min(earliest, Set(key, before, grain, indexValues));
        }

        foreach (var owner in states.Collections.Where(owner => range.Contains(owner.Identity)))
        {
            var key = KeyOf(owner.Kind, owner.Identity);
            _collections.Import(key, owner.Rows);
            // The new version ends an activation that began before all rows had arrived.
            if (TryGet(key, out var grain)) Set(key, grain, grain with { Version = context.Index });
        }

        Transactions.Import(states.Locks, range, context);
        Publish();
        var sent = new List<PendingMessage>();
        foreach (var message in messages)
            if (range.Contains(message.Sender.Identity)) sent.Add(_outbox.Add(message.Sender, message.Message, context.VersionFloor));
        NotifyWatcher(sent, earliest);
    }

    /// <summary>
    /// Whether deliveries are held during a restore. A message or a reminder could otherwise change a grain that the restore has yet to write, and
    /// that change would be overwritten.
    /// </summary>
    internal bool AreEffectsHeld => _rows.TryGet(GrainRows.Held, out _);

    void HoldEffects(bool areHeld)
    {
        if (areHeld == AreEffectsHeld) return;
        if (areHeld) _rows.Set(GrainRows.Held, ByteString.Empty);
        else _rows.Remove(GrainRows.Held);
        _watch?.Invoke(new EffectsApplied([], ulong.MaxValue, areHeld));
    }

    void IPartitionPart.Attach(IReadOnlyList<IPartitionPart> parts) => _tables = parts.OfType<ITransactionTables>().FirstOrDefault();

    public IPartRestore BeginRestore() => new GrainRestore(_rows.BeginLoad(), rows =>
    {
        _rows.Dispose();
        Use(rows);
        Publish();
    });

    void IPartitionPart.EndKeeping()
    {
        _rows.EndKeeping();
        Publish();
    }

    /// <summary>Splits off a hash range. Grains take their collections, reminders, undelivered messages and dead letters with them.</summary>
    public IEnumerable<ByteString> Divide(Division division)
    {
        _tidied = GrainRows.AllGrains.From;
        var gone = Chunks(_rows.Capture(), division.Gone, _outbox.Divide(division));
        _letters.Remove(division.Gone);
        _locks.Remove(division.Gone);
        return gone;
    }

    public IEnumerable<(ulong Hash, long Bytes)> Weigh() => Weigh(_rows.Capture());

    static IEnumerable<(ulong Hash, long Bytes)> Weigh(IRowView rows)
    {
        using (rows)
        {
            foreach (var row in rows.Read(GrainRows.AllGrains.From, GrainRows.AllGrains.To))
                yield return (StableHash.Of(IdentityOf(GrainRows.KeyOf(row.Key))), row.Key.Length + row.Value.Length);
            foreach (var weight in CollectionChunks.Weigh(rows)) yield return weight;
        }
    }

    /// <summary>Merges two partitions. No grain is in both, and the grains' epochs are lower than those of the new partition.</summary>
    public IEnumerable<ByteString> Unite(IEnumerable<ByteString> lower, IEnumerable<ByteString> upper, Union union)
    {
        var both = new MemoryRowStore();
        var (outbox, letters) = (new Outbox(both), new DeadLetterQueue(both));
        var indexes = new List<StoredGrainIndex>();
        outbox.Begin(union.Channel);
        foreach (var (chunks, partition) in new[] { (lower, union.Lower), (upper, union.Upper) })
        {
            using var rows = RowsOf(chunks).Capture();
            foreach (var row in rows.Read(GrainRows.AllGrains.From, GrainRows.AllGrains.To)) both.Set(row.Key, row.Value);
            foreach (var row in rows.Read(CollectionKeys.All.From, CollectionKeys.All.To)) both.Set(row.Key, row.Value);
            if (rows.TryGet(GrainRows.Held, out _)) both.Set(GrainRows.Held, ByteString.Empty);
            indexes.AddRange(IndexRows.ReadIndexes(rows));
            outbox.TakeIn(new OutboxView(rows), partition);
            letters.TakeIn(rows);
            foreach (var locked in GrainLocks.Read(rows)) both.Set(GrainLocks.RowOf(locked), locked.ToByteString());
        }

        IndexSnapshots.Unite(indexes, both);
        var united = both.Capture();
        return Chunks(united, HashRange.All, new OutboxView(united));
    }

    static IRowStore RowsOf(IEnumerable<ByteString> chunks)
    {
        IRowStore rows = new MemoryRowStore();
        var restore = new GrainRestore(rows.BeginLoad(), restored => rows = restored);
        foreach (var chunk in chunks) restore.Add(chunk);
        restore.Complete();
        return rows;
    }

    public void Hold(HashRange range)
    {
        _range = range;
        Publish();
    }

    public bool Tidy(int atMost)
    {
        if (BytesOrder.Compare(_tidied, CollectionKeys.All.From) < 0 && TidyGrains(atMost)) return true;
        var next = _collections.Tidy(_tidied, _range, atMost);
        _tidied = next ?? GrainRows.AllGrains.From;
        Publish();
        return next is not null;
    }

    bool IPartitionPart.Sweep(int atMost)
    {
        if (!_collections.HasGarbage) return false;
        var hasMore = _collections.Sweep(atMost);
        Publish();
        return hasMore;
    }

    bool TidyGrains(int atMost)
    {
        var rows = _rows.Read(_tidied, GrainRows.AllGrains.To).Take(atMost).ToArray();
        foreach (var row in rows)
        {
            var key = GrainRows.KeyOf(row.Key);
            if (!_range.Contains(IdentityOf(key))) Delete(key, GrainRows.GrainOf(row.Value));
        }

        var hasMore = rows.Length == atMost;
        _tidied = hasMore ? [.. rows[^1].Key, 0] : CollectionKeys.All.From;
        return hasMore;
    }

    /// <remarks>
    /// The result may be enumerated more than once, so the view is not disposed. It is released with the last reference to the result.
    /// </remarks>
    static IEnumerable<ByteString> Chunks(IRowView rows, HashRange range, OutboxView outbox)
    {
        const int chunkBytes = 256 * 1024;
        if (rows.TryGet(GrainRows.Held, out _)) yield return new GrainStates { EffectsHeld = true }.ToByteString();
        foreach (var index in IndexSnapshots.Chunks(rows)) yield return index;
        var chunk = new GrainStates();
        var bytes = 0;
        foreach (var row in rows.Read(GrainRows.AllGrains.From, GrainRows.AllGrains.To))
        {
            var key = GrainRows.KeyOf(row.Key);
            if (!range.Contains(IdentityOf(key))) continue;
            var grain = GrainRows.GrainOf(row.Value);
            chunk.Grains.Add(new GrainState
            {
                Kind = KindOf(key),
                Identity = IdentityOf(key),
                State = grain.State,
                IndexValues = grain.IndexValues,
                Epoch = grain.Epoch.ToMessage(),
                Version = grain.Version,
                IdleSinceMs = grain.IdleSinceMs,
                StateVersion = grain.StateVersion,
                Reminders = { grain.Reminders.All },
            });
            bytes += OverheadBytes + grain.State.Length + grain.IndexValues.Length + (int)grain.Reminders.Bytes;
            if (bytes < chunkBytes) continue;
            yield return chunk.ToByteString();
            chunk = new GrainStates();
            bytes = 0;
        }

        if (chunk.Grains.Count > 0) yield return chunk.ToByteString();
        foreach (var collections in CollectionChunks.Of(rows, range)) yield return collections.ToByteString();
        foreach (var channels in outbox.Chunks()) yield return channels.ToByteString();
        foreach (var letters in DeadLetterQueue.Chunks(rows, range)) yield return letters.ToByteString();
        foreach (var locked in GrainLocks.Chunks(rows, range)) yield return locked;
    }

    /// <summary>Returns the key of a grain. Kinds contain no '/', so the key is unique, and the grains of a kind are adjacent.</summary>
    internal static string KeyOf(string kind, string identity) => string.Concat(kind, "/", identity);

    internal static string KindOf(string key) => key[..key.IndexOf('/', StringComparison.Ordinal)];

    internal static string IdentityOf(string key) => key[(key.IndexOf('/', StringComparison.Ordinal) + 1)..];
}
