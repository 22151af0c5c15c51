using ActorCluster.Keyspace.Batching;
using ActorCluster.Keyspace.Leases;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage.Offline;

namespace ActorCluster.Keyspace;

/// <summary>
/// The replicated state of one partition: sessions, keys and values, and the parts that other projects register. Apply is a pure function of the log,
/// and the applied index is part of the state. Apply returns a <see cref="CommandReply"/> for a single command.
/// </summary>
sealed partial class PartitionStateMachine : IStateMachine, ISizedState, IDisposable
{
    /// <summary>The maximum number of expired keys that one entry removes. This is a replicated rule.</summary>
    public const int MaxExpired = KeyspaceLimits.ExpiredKeysPerEntry;

    readonly IPartitionPart[] _parts;
    readonly Splits _splits = new();

    /// <summary>The cleanups that have not finished since the last split. A finished one would start over if it were called again.</summary>
    readonly List<Func<int, bool>> _cleanups = [];
    volatile SessionTable _sessions = new();
    KeyUpdater _keys;
    IdempotencyTable _answered = new();
    volatile NestedRecords _nested = new();
    CheckpointState? _cut;
    long _bytes;
    long _recentBytes;
    long _idempotencyBytes;
    long _nestedBytes;
    long _sessionBytes;
    ulong _nextDeadlineMs;
    volatile RestoreStep? _restoreStep;

    /// <summary>The position of the current command within a shared entry. It is 0 between entries.</summary>
    uint _position;

    /// <param name="partition">The partition ID, used in human-readable messages.</param>
    /// <param name="parts">The registered parts, which must be the same on every replica.</param>
    public PartitionStateMachine(uint partition, params IReadOnlyList<IPartitionPart> parts)
    {
        Partition = partition;
        _keys = new KeyUpdater(new KvStore(), 0, null);
        _parts = [.. parts.OrderBy(p => p.Name, StringComparer.Ordinal)];
        foreach (var part in _parts) part.Attach(_parts);
    }

    public uint Partition { get; }

    public ulong AppliedIndex { get; private set; }

    /// <summary>Gets the version of the last command applied. Every number that leaves the cluster derives from it, not from the index.</summary>
    internal ulong Version => AppliedIndex + Place.Numbering.VersionOffset + _position;

    ApplyContext Context => new(Version, AppliedTerm, TimeMs) { VersionFloor = Place.Numbering.VersionFloor };

    /// <summary>Term of the last entry applied.</summary>
    public ulong AppliedTerm { get; private set; }

    /// <summary>Gets the partition's Unix time in milliseconds: the highest timestamp in any applied entry.</summary>
    public ulong TimeMs { get; private set; }

    public SessionTable Sessions => _sessions;

    public KvStore Store => _keys.Store;

    /// <summary>The cluster's leases, if this partition keeps them.</summary>
    public LeaseTable Leases { get; private set; } = new();

    /// <summary>Gets the partition's keys that belong to leases.</summary>
    public LeasedKeys Leased => _keys.Leased;

    /// <summary>
    /// Gets the clock by which keys expire, in milliseconds counted by the partition's leaders (<see cref="KeyClock"/>). It is 0 until a key needs
    /// it.
    /// </summary>
    public ulong ClockMs => _keys.ClockMs;

    /// <summary>Gets the time at which the next key or lease expires by the partition's clock, or 0 if none does. Any thread may read it.</summary>
    public ulong NextDeadlineMs => Volatile.Read(ref _nextDeadlineMs);

    /// <summary>Gets the observer of key changes. It must be set before the first entry is applied.</summary>
    public IKeyObserver? Observer
    {
        get;
        init
        {
            field = value;
            _keys = new KeyUpdater(Store, 0, value);
            TrackKeys();
        }
    }

    /// <summary>Sets the empty row store that holds the keys. Null, the default, keeps them in memory.</summary>
    public IRowStore? KeyRows
    {
        init
        {
            _keys = new KeyUpdater(new KvStore(value), 0, Observer);
            TrackKeys();
        }
    }

    /// <summary>Replies of requests with an idempotency key.</summary>
    public IdempotencyTable Answered => _answered;

    /// <summary>Gets the replies to the requests of handlers. Any thread may read them.</summary>
    internal NestedRecords Nested => _nested;

    /// <summary>Gets the state's estimated memory size, in bytes. Any thread may read it, to reject requests before they are proposed.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Gets the parts of <see cref="Bytes"/> that stored replies take. Any thread may read them.</summary>
    internal (long Idempotency, long Nested, long Sessions) ReplyBytes =>
        (Volatile.Read(ref _idempotencyBytes), Volatile.Read(ref _nestedBytes), Volatile.Read(ref _sessionBytes));

    /// <summary>Gets the number of bytes of state that the next snapshot flushes to files.</summary>
    public long RecentBytes => Volatile.Read(ref _recentBytes);

    /// <summary>Gets the partition's position in the keyspace, according to its log. Any thread may read it.</summary>
    public OwnPlace Place => _splits.Place;

    /// <summary>Gets the initial state of a split-off partition, until a majority of its group has it. Any thread may read it.</summary>
    public SplitOff? Carried => _splits.Carried;

    /// <summary>
    /// Gets a value that indicates whether data that a split moved away is still stored. <see cref="Tidy"/> removes it. Any thread may read it.
    /// </summary>
    public bool HasLeftovers => _splits.HasLeftovers;

    /// <inheritdoc cref="IPartitionPart.HasGarbage"/>
    internal bool HasGarbage => Array.Exists(_parts, static part => part.HasGarbage);

    /// <summary>Gets the partition's final state if a merge has ended it; otherwise, null. Any thread may read it.</summary>
    public EndedPartition? Ended => _splits.Ended;

    /// <summary>Gets the reason why the partition cannot merge with the partition below it now, or null.</summary>
    public string? WhyNotMerged => _parts.Select(p => p.WhyNotMerged).FirstOrDefault(why => why is not null);

    /// <summary>
    /// Gets or sets the callback that the applying thread invokes when <see cref="Place"/> or <see cref="Carried"/> changes. It must not block.
    /// </summary>
    public Action? PlaceChanged { get; set; }

    /// <summary>Gets or sets a callback that runs after each command of a shared entry, for the checks of a simulation.</summary>
    internal Action<ReadOnlyMemory<byte>, CommandReply>? SharedCommandApplied { get; set; }

    /// <summary>Gets the changes that the continuous backup has yet to copy, or null if they are not tracked.</summary>
    internal ChangeJournal? Journal
    {
        get;
        init
        {
            field = value;
            if (value is null) return;
            foreach (var part in _parts.OfType<IArchivedPart>()) part.Track(value);
            TrackKeys();
        }
    }

    /// <summary>Gets the last step of a restore that the partition has imported, or null. It must not be modified.</summary>
    internal RestoreStep? RestoreStep => _restoreStep;

    /// <summary>Gets whether a restore has begun and has not ended. Any thread may read it.</summary>
    internal bool IsRestoring => _restoreStep is { IsLast: false };

    /// <summary>Captures the changes after an index, or the whole state if there is no index or the changes are not known.</summary>
    internal CapturedLayer CaptureLayer(ulong? since) => new(this, _parts.OfType<IArchivedPart>(), Journal?.Since(since));

    /// <summary>Returns the erasures of this partition's identities that have a higher version.</summary>
    internal IEnumerable<ErasureRecord> ErasuresAfter(ulong version) =>
        _parts.OfType<IArchivedPart>().SelectMany(part => part.ErasuresAfter(version)).Where(record => Place.Range.Contains(record.Hash));

    void TrackKeys()
    {
        if (Journal is not { } journal) return;
        Store.Changed = key => journal.Add(ArchiveSection.Keys, key);
        Leases.Store.Changed = id => journal.Add(ArchiveSection.Leases, id);
        Leased.Changed = pair => journal.Add(ArchiveSection.LeasedKeys, KeyRecords.NameOf(pair));
    }

    public T Part<T>() where T : class, IPartitionPart
    {
        foreach (var part in _parts)
            if (part is T match) return match;
        throw new InvalidOperationException($"no part of type {typeof(T).Name} is registered with partition {Partition}");
    }

    /// <summary>Also returns a command's version if that is not its index, because the offset may change before the proposer resumes.</summary>
    object? IStateMachine.Apply(Entry entry) => Apply(entry) switch
    {
        CommandReply reply when Version != AppliedIndex => new AppliedCommands(Version, [reply]),
        var result => result,
    };

    public object? Apply(Entry entry)
    {
        Invariant.Check(entry.Index == AppliedIndex + 1, $"partition {Partition} applies {entry.Index} after {AppliedIndex}");
        Invariant.Check(entry.Term >= AppliedTerm, $"partition {Partition} applies term {entry.Term} after term {AppliedTerm}");
        var isRecovery = entry.Kind == EntryKind.Config && entry.Term - AppliedTerm >= ForcedRecovery.TermStep;
        AppliedIndex = entry.Index;
        AppliedTerm = entry.Term;
        Journal?.BeginEntry(entry.Index);
        if (isRecovery && !Place.HasEnded && GroupConfig.Parser.ParseFrom(entry.Payload).RecoveredMs is > 0 and var recoveredMs)
            Raise(NumberFloors.Above(new NumberFloor { Version = Version, Generation = Place.EpochGeneration }, recoveredMs));
        if (entry.Kind == EntryKind.Command && SharedEntry.IsShared(entry.Payload)) return ApplyShared(SharedEntry.CommandsOf(entry.Payload));
        var reply = entry.Kind == EntryKind.Command ? Apply(SharedEntry.Parse(entry.Payload.Memory)) : null;
        if (reply is not null) Measure();
        Observer?.Applied(Version);
        return reply;
    }

    /// <summary>Gives each command the result and the version that it would have in an entry of its own.</summary>
    AppliedCommands ApplyShared(List<ReadOnlyMemory<byte>> commands)
    {
        var applied = new AppliedCommands(Version, new CommandReply[commands.Count]);
        for (var i = 0; i < commands.Count; i++)
        {
            if (!Place.HasEnded) _position = (uint)i;
            applied.Replies[i] = Apply(SharedEntry.Parse(commands[i]));
            Observer?.Applied(Version);
            SharedCommandApplied?.Invoke(commands[i], applied.Replies[i]);
        }

        _splits.Move(Place with { Numbering = Place.Numbering with { VersionOffset = Version - AppliedIndex } });
        _position = 0;
        Measure();
        return applied;
    }

    /// <summary>Returns a key's current entry, or null if the key does not exist or has expired.</summary>
    public KvEntry? Find(string key) => Store.TryGet(key, out var entry) && !_keys.IsOver(entry) ? entry : null;

    /// <summary>Returns the state captured for a backup checkpoint, or null if there is none with this ID or the checkpoint has ended.</summary>
    public IStateSnapshot? Cut(ulong id) => _cut is { } cut && cut.Id == id ? cut.State : null;

    public IStateSnapshot Capture() => PartitionSnapshots.Capture(this, _parts);

    public IStateSnapshot CaptureToKeep()
    {
        BeginUpkeep();
        return PartitionSnapshots.CaptureToKeep(this, _parts);
    }

    public void EndKeeping()
    {
        Store.Rows?.EndKeeping();
        foreach (var part in _parts) part.EndKeeping();
        Measure(); // rows flushed to files no longer use memory
        EndUpkeep();
    }

    public Action Prepare(Stream snapshot)
    {
        var restored = PartitionSnapshots.Read(snapshot, Store, _parts, files: null, CheckMemory);
        return () => Become(restored);
    }

    public Action? Prepare(Stream content, SnapshotFolders files)
    {
        if (files.Names.Any(name => RowsOf(name) is not { TakesFiles: true })) return null;
        var restored = PartitionSnapshots.Read(content, Store, _parts, files, CheckMemory);
        return () => Become(restored);
    }

    /// <inheritdoc cref="IPartitionPart.Weigh"/>
    public IEnumerable<(ulong Hash, long Bytes)> Weigh()
    {
        var (keys, parts) = (Store.Capture(), _parts.Select(p => p.Weigh()).ToArray());
        return keys.Entries().Select(e => (StableHash.Of(e.Key), KvStore.Cost(e.Key, e.Value))).Concat(parts.SelectMany(p => p));
    }

    IRowStore? RowsOf(string folder) => folder == PartitionSnapshots.KeysFolder ? Store.Rows : Array.Find(_parts, p => p.Name == folder)?.Rows;

    /// <summary>Deletes the state's data on disk when the replica ends.</summary>
    public void Dispose()
    {
        Store.Rows?.Dispose();
        foreach (var part in _parts) part.Rows?.Dispose();
    }

    void Become(PartitionSnapshots.Restored restored)
    {
        _sessions = restored.Sessions;
        Store.Rows?.Dispose();
        _keys = new KeyUpdater(restored.Keys.Complete(), restored.ClockMs, Observer) { Leased = restored.Leased };
        Leases = restored.Leases;
        _answered = restored.Answered;
        _nested = restored.Nested;
        AppliedIndex = restored.AppliedIndex;
        AppliedTerm = restored.AppliedTerm;
        TimeMs = restored.TimeMs;
        _restoreStep = restored.RestoreStep;
        foreach (var part in restored.Parts) part.Complete();
        foreach (var part in restored.HasLeftovers ? _parts : []) part.HideLeftovers(restored.Place.Range);
        _splits.Become(restored.Place, restored.Carried, restored.HasLeftovers);
        BeginCleanup();
        Settle();
        Measure();
        Observer?.Restored(Version, ClockMs);
    }

    /// <summary>
    /// Removes a batch of the data that a split moved away or that a part has deleted. This does not affect the replicated state; the applying
    /// thread calls it whenever it has time.
    /// </summary>
    /// <param name="atMost">The maximum number of keys, of grains and of rows to examine.</param>
    /// <returns>Whether more data may remain.</returns>
    public bool Tidy(int atMost)
    {
        var hasMore = false;
        Journal?.IsPaused = true;
        if (HasLeftovers)
        {
            _cleanups.RemoveAll(tidy => !tidy(atMost));
            hasMore = _cleanups.Count > 0;
            if (!hasMore) _splits.IsTidy();
        }

        foreach (var part in _parts) hasMore |= part.Sweep(atMost);
        Journal?.IsPaused = false;
        Measure();
        return hasMore;
    }

    void BeginCleanup()
    {
        Store.TidyFromStart();
        _cleanups.Clear();
        _cleanups.Add(atMost => Store.Tidy(Place.Range, atMost));
        foreach (var part in _parts) _cleanups.Add(part.Tidy);
    }

    /// <summary>Propagates a change of the partition's position in the keyspace.</summary>
    void Settle()
    {
        Journal?.Restart(AppliedIndex);
        TrackKeys();
        _sessions.OpensChannels = Place.IsDivided;
        _keys.Range = Place.Range;
        foreach (var part in _parts) part.Hold(Place.Range);
        if (Place.HasEnded) _splits.Keep(PartitionSnapshots.Ended(this, _parts));
        PlaceChanged?.Invoke();
    }

    CommandReply Apply(PartitionCommand command)
    {
        // All replicas must keep the state as of the end entry, whatever follows it in the log.
        if (Place.HasEnded)
            return command.OpCase == PartitionCommand.OpOneofCase.End ? new CommandReply() : new CommandReply { Failure = Splits.HasEnded() };
        if (command.OpCase is not (PartitionCommand.OpOneofCase.Cut or PartitionCommand.OpOneofCase.EndCut) && _cut is { } cut)
            _cut = cut with { IsPast = true };
        var before = TimeMs;
        TimeMs = Math.Max(before, command.TimeMs);
        _answered.Pass(TimeMs - before);
        if (command.Renews is { } replayed) _nested.Renew(replayed);
        _nested.Pass(TimeMs - before);
        _keys.Pass(command.ClockMs, Version, AppliedTerm);
        if (command.ClockMs > 0) Leases.Pass(ClockMs);
        if (_splits.Check(command) is { } gone) return new CommandReply { Failure = gone };
        // A new leader can admit a request before it has applied the first step of a restore.
        if (IsRestoring && RestoreSteps.Excludes(command)) return new CommandReply { Failure = RestoreSteps.Unfinished() };
        if (command.Calls.Count > 0) return ApplyBatch(command);
        if (History.Begin(command, TimeMs) is { } known) return known;
        var reply = Execute(command);
        if (command.ErasesReplies is { } grains && reply.Failure is null) reply.Number = EraseReplies(grains, isDryRun: false);
        History.End(command, reply, Version);
        return reply;
    }

    /// <summary>
    /// Returns the earlier reply to a command with a sequence number or an idempotency key, its rejection, or null if it should be executed. Does not
    /// modify the state.
    /// </summary>
    public CommandReply? Look(SessionRef session, ulong requestHash) => History.Look(session, requestHash);

    /// <summary>Counts the stored replies of some grains. Only a dry run may be called outside an entry.</summary>
    internal int EraseReplies(ErasedReplies grains, bool isDryRun) => new ReplyErasure(grains, isDryRun).Apply(_sessions, _answered, _nested);

    CallHistory History => new(_sessions, _answered, _nested);

    /// <summary>Gets the deduplication of calls that share a command.</summary>
    internal BatchedCalls Batches => new(_sessions, _answered, _nested);

    /// <summary>Applies a command that several calls share.</summary>
    CommandReply ApplyBatch(PartitionCommand command) => command.Calls[0].Record == CallRecord.Whole
        ? Batches.Apply(command, TimeMs, Execute)
        : new ReentrantRecords(_sessions, _answered, _nested, TimeMs).Apply(command, Execute);

    CommandReply Execute(PartitionCommand command)
    {
        switch (command.OpCase)
        {
            case PartitionCommand.OpOneofCase.Put:
            case PartitionCommand.OpOneofCase.Delete:
            case PartitionCommand.OpOneofCase.Add:
            case PartitionCommand.OpOneofCase.Extend:
                return _keys.Apply(command, Version);
            case PartitionCommand.OpOneofCase.Lease:
                return Leases.Apply(command.Lease, Context, ClockMs);
            case PartitionCommand.OpOneofCase.DropLeased:
                return new CommandReply { Found = _keys.Drop(command.DropLeased, Version) };
            case PartitionCommand.OpOneofCase.PassTime:
                return new CommandReply();
            case PartitionCommand.OpOneofCase.RecordRun:
                return _answered.Record(command.RecordRun, Version);
            case PartitionCommand.OpOneofCase.ResetTime:
                return new CommandReply { Found = SetTimeBack(command.TimeMs) };
            case PartitionCommand.OpOneofCase.OpenSession:
                var open = command.OpenSession;
                return new CommandReply { SessionId = _sessions.Open(SessionIdOf(open), open, TimeMs, command.Principal) };
            case PartitionCommand.OpOneofCase.ExpireSessions:
                _sessions.Expire(command.ExpireSessions, TimeMs);
                return new CommandReply();
            case PartitionCommand.OpOneofCase.Cut:
                _cut = new CheckpointState(command.Cut, AppliedIndex, Capture());
                return new CommandReply();
            case PartitionCommand.OpOneofCase.EndCut:
                var isWhole = _cut is { } cut && cut.Id == command.EndCut && !cut.IsPast;
                _cut = null;
                return new CommandReply { Found = isWhole };
            case PartitionCommand.OpOneofCase.Import:
                return Import(command.Import);
            case PartitionCommand.OpOneofCase.Part:
                return FindPart(command.Part.Part).Apply(command.Part.Payload, Context);
            case PartitionCommand.OpOneofCase.Split:
                return Split(command.Split);
            case PartitionCommand.OpOneofCase.DropSplitOff:
                _splits.End(new GroupId(command.DropSplitOff.Group));
                return new CommandReply();
            case PartitionCommand.OpOneofCase.End:
                return End(command.End);
            default:
                Invariant.Fail("known command", $"partition {Partition}: entry {AppliedIndex} holds a command that this version does not know");
                return null!;
        }
    }

    /// <summary>Does one step, and returns false if none was left. Versions do not depend on the time, so none of them changes.</summary>
    bool SetTimeBack(ulong nowMs)
    {
        var isAhead = PartitionTime.IsAhead(TimeMs, nowMs);
        var parts = _parts.OfType<IDatedPart>().Where(part => isAhead || part.IsAhead(nowMs)).ToList();
        if (parts.Exists(part => !part.TrySetTimeBack(nowMs))) return true;
        if (!isAhead) return parts.Count > 0;
        TimeMs = nowMs;
        _sessions.SetTimeBack(nowMs);
        return true;
    }

    /// <summary>Lifts versions and epochs to a floor, from this entry on. Earlier watch positions become too old.</summary>
    void Raise(NumberFloor floor)
    {
        _splits.Move(Place with { Numbering = Place.Numbering.RaisedTo(floor, AppliedIndex, Place.Generation) });
        Observer?.Restored(Version - 1, ClockMs);
        PlaceChanged?.Invoke();
    }

    ulong SessionIdOf(OpenSession open) => open.Channel > 0 && Place.IsDivided ? SessionTable.IdOf(open.Channel) : Place.FirstSession + Version;

    CommandReply Split(SplitPartition split)
    {
        // A duplicate, proposed by a leader that was unaware of the first.
        if (split.Generation <= Place.Generation) return new CommandReply();
        var whole = split.LastHash > 0 ? new HashRange(split.FirstHash, split.LastHash) : Place.Range;
        var (kept, gone) = whole.DivideAt(split.At);
        var group = new GroupId(split.Group);
        var division = new Division(Partition, kept, gone, group)
        {
            GonePartition = split.Partition,
            TimeMs = TimeMs,
            ClosesShards = split.ClosesShards,
        };
        var keys = split.SharesFiles ? Store.Rows?.Fork() : null;
        var parts = _parts.Select(p => (p.Name, split.SharesFiles ? p.Rows?.Fork() : null, p.DivideRows(division))).ToArray();
        var state = new SplitOffState
        {
            Partition = split.Partition,
            Group = split.Group,
            Index = AppliedIndex,
            Term = AppliedTerm,
            Voters = { split.Voters },
        };
        var place = new OwnPlace(split.Generation, gone, OwnPlace.FirstSessionOf(group)) { Numbering = Place.Numbering };
        var answered = _answered.CaptureFor(split.DividesReplies ? gone : HashRange.All);
        var splitOff = PartitionSnapshots.SplitOff(this, place, state, keys, parts, answered);
        if (split.DividesReplies) _answered.Keep(kept);
        BeginCleanup();
        Leased.Keep(kept);
        if (!kept.Contains(LeaseIds.HomeHash)) Leases = new LeaseTable();
        _splits.SharesFiles = split.SharesFiles;
        _splits.Begin(Place with { Generation = split.Generation, Range = kept }, splitOff);
        Settle();
        return new CommandReply();
    }

    CommandReply End(EndPartition end)
    {
        if (end.Upper && end.Group > Place.Refused && (end.Refuse || WhyNotMerged is not null))
        {
            _splits.Move(Place with { Refused = end.Group });
            PlaceChanged?.Invoke();
        }

        // This also covers a duplicate from a leader that was unaware of the rejection.
        if (end.Group <= Place.Refused)
            return new CommandReply
            {
                Failure = Failures.NotExecuted(ErrorCode.Conflict, WhyNotMerged ?? "the two partitions hold too much to be merged"),
            };
        _splits.Move(Place with
        {
            Generation = end.Generation,
            Range = new HashRange(end.FirstHash, end.LastHash),
            Ending = new Ending(new GroupId(end.Group), AppliedIndex, AppliedTerm),
        });
        Settle();
        Observer?.Restored(Version, ClockMs); // wakes the waiters, because nothing more will happen here
        return new CommandReply();
    }

    IPartitionPart FindPart(string name)
    {
        foreach (var part in _parts)
            if (part.Name == name) return part;
        Invariant.Fail("known part", $"partition {Partition}: entry {AppliedIndex} is for part '{name}', which is not registered on this node");
        return null!;
    }

    void Measure()
    {
        var (nextKey, nextLease) = (Store.NextDeadlineMs, Leases.NextDeadlineMs);
        Volatile.Write(ref _nextDeadlineMs, nextKey == 0 || (nextLease > 0 && nextLease < nextKey) ? nextLease : nextKey);
        Leased.Capture(); // for the leader's sweep, which reads it on another thread
        var bytes = Store.Bytes + Leases.Bytes + Leased.Bytes + _sessions.ReplyBytes + _answered.Bytes + _nested.Bytes;
        var recent = Store.Rows is { TakesFiles: true } keys ? keys.Bytes : 0;
        foreach (var part in _parts)
        {
            bytes += part.Bytes;
            if (part.Rows is { TakesFiles: true } rows) recent += rows.Bytes;
        }

        Volatile.Write(ref _idempotencyBytes, _answered.Bytes);
        Volatile.Write(ref _nestedBytes, _nested.Bytes);
        Volatile.Write(ref _sessionBytes, _sessions.ReplyBytes);
        Volatile.Write(ref _bytes, bytes);
        Volatile.Write(ref _recentBytes, recent);
        MeasureFiles();
    }
}
