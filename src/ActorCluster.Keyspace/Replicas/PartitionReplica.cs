using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Batching;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>
/// This node's replica of a partition. It executes requests through its Raft group, one attempt each. Thread-safe; requests may overlap.
/// </summary>
/// <param name="partition">The partition.</param>
/// <param name="group">The partition's Raft group.</param>
/// <param name="machine">The replicated state machine.</param>
/// <param name="options">Limits and timeouts.</param>
/// <param name="time">The node's time provider.</param>
/// <param name="feed">The state machine's observer. If null, changes are not reported and keys do not expire.</param>
sealed partial class PartitionReplica(
    PartitionView partition, IReplicaGroup group, PartitionStateMachine machine, KeyspaceOptions options, TimeProvider time, KeyFeed? feed = null)
{
    readonly SessionWatch _watch = new(options.SessionIdle);
    readonly uint _generation = machine.Place.EpochGeneration;
    readonly long _start = time.GetTimestamp();
    WriteGate _gate = new(time);
    int _inFlight;
    long _requests;
    long _written;
    KeyRequests? _keys;
    LeaseRequests? _leases;

    /// <summary>The earliest time at which any session can exceed the idle timeout.</summary>
    ulong _noneIdleBeforeMs;

    public PartitionView Partition => partition;

    public IReplicaGroup Group => group;

    /// <summary>Gets the version at which the last restore or forced recovery continued, or 0 if there was none.</summary>
    public ulong VersionFloor => machine.Place.Numbering.VersionFloor;

    /// <summary>Gets the generation of the epochs under which grains are activated on this replica.</summary>
    internal uint EpochGeneration => Math.Max(_generation, partition.Generation);

    /// <summary>Gets the number of requests received so far.</summary>
    public long Requests => Volatile.Read(ref _requests);

    /// <summary>Gets the total size, in bytes, of the commands proposed on this replica so far.</summary>
    public long Written => Volatile.Read(ref _written);

    /// <summary>A sample of the hashes of recent requests, or null if splitting by load is disabled.</summary>
    internal HashSample? Sample { get; } = options.Splits.RequestsPerSecond > 0 ? new HashSample() : null;

    /// <summary>Records a request for a hash in the load sample.</summary>
    public void Asked(ulong hash) => Sample?.Add(hash);

    /// <summary>Records a request for a key or a grain identity in the load sample.</summary>
    public void Asked(string key) => Sample?.Add(key);

    /// <summary>Gets the estimated memory size of the state, in bytes.</summary>
    public long Bytes => machine.Bytes;

    /// <summary>
    /// Gets the estimated uncompressed size of the state, in bytes. For a state without files, the last snapshot counts too, if it was taken since
    /// the partition's range last changed.
    /// </summary>
    public long StateBytes => machine.BytesWithFiles is > 0 and var bytes ? bytes
        : group.Status is var status && status.SnapshotIndex >= DividedAt ? Math.Max(machine.Bytes, status.SnapshotBytes)
        : machine.Bytes;

    /// <summary>The applied index at which this replica observed the last split, or 0 if it has observed none.</summary>
    ulong DividedAt { get; init; }

    /// <summary>Gets the number of bytes of state that the next snapshot flushes to files.</summary>
    public long RecentBytes => machine.RecentBytes;

    /// <inheritdoc cref="PartitionStateMachine.WastedBytes"/>
    internal long WastedBytes => machine.WastedBytes;

    /// <inheritdoc cref="PartitionStateMachine.HasUpkeep"/>
    internal bool HasUpkeep => machine.HasUpkeep;

    /// <inheritdoc cref="PartitionStateMachine.ErasureMark"/>
    internal ErasureMark? ErasureMark => machine.ErasureMark;

    /// <inheritdoc cref="PartitionStateMachine.MayPurge"/>
    internal bool MayPurge => machine.MayPurge;

    /// <inheritdoc cref="PartitionStateMachine.PurgedVersion"/>
    internal ulong PurgedVersion => machine.PurgedVersion;

    /// <summary>Gets or sets the version up to which no file of this node holds what the partition has erased. Any thread may use it.</summary>
    internal ulong CleanVersion { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Gets whether the replica has started without some of its data, which it then gets from a leader.</summary>
    internal bool StartedSuspect { get; } = group.Status.Suspicion is not null;

    /// <inheritdoc cref="PartitionStateMachine.RequestUpkeep"/>
    internal void RequestUpkeep(RowUpkeep upkeep) => machine.RequestUpkeep(upkeep);

    /// <summary>Returns a registered part. Use it only for data that any thread may read without going through the group.</summary>
    public T Part<T>() where T : class, IPartitionPart => machine.Part<T>();

    /// <inheritdoc cref="PartitionStateMachine.Nested"/>
    internal NestedRecords Nested => machine.Nested;

    /// <summary>Deletes the state's data on disk after the group has removed this replica.</summary>
    public void Forget() => machine.Dispose();

    /// <summary>Gets the proposer's timestamp for log entries, as Unix time in milliseconds.</summary>
    public ulong NowMs => Cluster?.EnsureTimeIsSet() == false ? TimeMs : (ulong)time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Gets the highest timestamp among the applied entries.</summary>
    internal ulong TimeMs => machine.TimeMs;

    /// <summary>Gets the partition's clock, for commands on expiring keys.</summary>
    internal LeaderClock Clock => Keys.Clock;

    KeyRequests Keys => _keys ?? LazyInitializer.EnsureInitialized(
        ref _keys, () => new KeyRequests(this, machine, feed ?? new KeyFeed(1, 1, time), time));

    /// <summary>The router for lease queries to other partitions, or null if this replica receives no lease requests.</summary>
    internal KvRouter? Router { get; init; }

    LeaseRequests Leases => LazyInitializer.EnsureInitialized(ref _leases, () => new LeaseRequests(this, machine, Keys, Router!, options, time));

    /// <summary>
    /// Executes one attempt of a validated request. A write that fails as <c>Unknown</c> may be retried in the same session; a read never has an
    /// effect.
    /// </summary>
    public ValueTask<KvReply> ExecuteAsync(KvRequest request, SessionRef? session, CancellationToken ct) => request.OpCase switch
    {
        KvRequest.OpOneofCase.Get => Keys.GetAsync(request.Get.Key, ct),
        KvRequest.OpOneofCase.Scan => request.Scan.Lease.Length > 0 ? Leases.ScanAsync(request, ct) : Keys.ScanAsync(request, ct),
        KvRequest.OpOneofCase.Lease => Leases.ExecuteAsync(request, session, ct),
        KvRequest.OpOneofCase.Watch => Keys.WatchAsync(request, ct),
        _ when request.Turn is not null => Keys.PutInTurnAsync(request, session, ct),
        _ => WriteAsync(request, session, ct),
    };

    internal ValueTask<KvReply> WriteAsync(KvRequest request, SessionRef? session, CancellationToken ct) =>
        request.Put is { Lease.Length: > 0 } ? Leases.PutAsync(request, session, ct) : WriteAsync(request, session, leaseHasEnded: false, ct);

    internal async ValueTask<KvReply> WriteAsync(KvRequest request, SessionRef? session, bool leaseHasEnded, CancellationToken ct)
    {
        if (Commands.KeyOf(request) is { } key) Asked(key);
        // A delete frees space and is allowed when full, unless its reply must be stored.
        if ((request.OpCase is KvRequest.OpOneofCase.Put or KvRequest.OpOneofCase.Add || request.IdempotencyKey.Length > 0) && Full() is { } full)
            return Fail(full);

        var (clock, noClock) = await Keys.StampAsync(request, ct);
        if (noClock is not null) return Fail(noClock);
        var (reply, failure, _) = await ProposeSharedAsync(Commands.Of(request, session, NowMs, clock.Ms, leaseHasEnded), ct, clock);
        return reply is null ? Fail(failure!) : new KvReply
        {
            Failure = reply.Failure,
            Found = reply.Found,
            Version = reply.Version,
            SessionId = reply.SessionId,
            Number = reply.Number,
            Lease = reply.Lease,
            Partition = partition.Id,
        };
    }

    /// <summary>Proposes a command. Returns the state machine's reply, or a failure that says whether the command may still be applied.</summary>
    /// <returns>The reply and the version of the entry (<see cref="ApplyContext.Index"/>), or the failure.</returns>
    public ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> ProposeWithIndexAsync(ByteString command, CancellationToken ct) =>
        ProposeStampedAsync(command, default, ct);

    /// <summary>Proposes a command that contains a reading of the clock. It is not executed if the term of that reading has ended.</summary>
    internal async ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> ProposeStampedAsync(
        ByteString command, ClockStamp clock, CancellationToken ct)
    {
        if (!TryAdmit(command.Length)) return (null, TooMany(), 0);
        try
        {
            await _gate.EnterAsync(ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            Interlocked.Decrement(ref _inFlight);
            return (
                null,
                Failures.NotExecuted(
                    ErrorCode.DeadlineExceeded,
                    $"partition {partition.Id} was paused for a backup checkpoint and did not accept the write before the deadline"),
                0);
        }

        var began = RequestMetrics.Begin(time);
        try
        {
            return OutcomeOf(await (clock.Term == 0 ? group.ReplicateAsync(command, ct) : group.ReplicateInTermAsync(command, clock.Term, ct)));
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return (null, NotCommitted(), 0);
        }
        finally
        {
            EndWrite(began);
        }
    }

    /// <summary>Counts a request, and returns whether it is within the limit of requests in flight.</summary>
    bool TryAdmit(int writtenBytes = 0)
    {
        Interlocked.Increment(ref _requests);
        if (writtenBytes > 0) Interlocked.Add(ref _written, writtenBytes);
        if (Interlocked.Increment(ref _inFlight) <= options.MaxInFlightPerPartition) return true;
        Interlocked.Decrement(ref _inFlight);
        return false;
    }

    internal void EndWrite(long? began)
    {
        RequestMetrics.EndWrite(began, time, options.History);
        _gate.Leave();
        Interlocked.Decrement(ref _inFlight);
    }

    /// <summary>Blocks new writes, and captures the state once all in-flight writes have finished.</summary>
    /// <returns>The state, or a failure, in which case writes resume.</returns>
    internal async ValueTask<(IStateSnapshot? State, Failure? Failure)> BeginCutAsync(ulong id, CancellationToken ct)
    {
        try
        {
            await _gate.CloseAsync(ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            _gate.Open();
            return (null, Failures.NotExecuted(
                ErrorCode.DeadlineExceeded,
                $"partition {partition.Id} has in-flight writes that did not complete before the deadline"));
        }

        var (_, failure, _) = await CommitPastGateAsync(Commands.Cut(id, NowMs), ct);
        var (state, unread) = failure is null ? await ReadAsync(m => m.Cut(id), ct) : default;
        if (state is not null) return (state, null);
        _gate.Open();
        return (null, failure ?? unread ?? Failures.NotExecuted(ErrorCode.Conflict, $"partition {partition.Id} is being copied by another backup"));
    }

    /// <summary>Resumes writes.</summary>
    /// <returns>Whether nothing was written since the state was captured.</returns>
    internal async ValueTask<(bool IsWhole, Failure? Failure)> EndCutAsync(ulong id, CancellationToken ct)
    {
        var (reply, failure, _) = await CommitPastGateAsync(Commands.EndCut(id, NowMs), ct);
        _gate.Open();
        return (reply is { Found: true }, failure);
    }

    /// <summary>Commits a command even while the write gate is closed.</summary>
    async ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> CommitPastGateAsync(ByteString command, CancellationToken ct)
    {
        try
        {
            return OutcomeOf(await group.ReplicateAsync(command, ct));
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return (null, NotCommitted(), 0);
        }
    }

    /// <summary>Returns the outcome of the command at a position within an entry.</summary>
    internal (CommandReply? Reply, Failure? Failure, ulong Index) OutcomeOf(in ProposalResult result, int position = 0)
    {
        switch (result.Outcome)
        {
            case ProposalOutcome.Committed:
                var (reply, version) = result.Value is AppliedCommands applied
                    ? (applied.Replies[position], applied.FirstVersion + (ulong)position)
                    : ((CommandReply)result.Value!, result.Index);
                // The entry came after the partition ended or during a restore, so it counts as not executed.
                if (reply.Failure is { Code: ErrorCode.NotLeader or ErrorCode.Restoring } skipped) return (null, skipped, 0);
                return (reply, null, version);
            case ProposalOutcome.NotExecuted:
                return (null, Rejection(result.Error, result.Message), 0);
            default:
                return (null, Failures.Unknown(CodeOf(result.Error), result.Message), 0);
        }
    }

    internal Failure NotCommitted() => Failures.Unknown(ErrorCode.DeadlineExceeded, $"partition {partition.Id} did not commit before the deadline");

    /// <summary>
    /// Returns the same replica as it is after a split, a merge or a restore. The previous instance rejects reads from then on, because its
    /// holder may be an activation with an outdated epoch.
    /// </summary>
    internal PartitionReplica Renewed()
    {
        var place = machine.Place;
        var generation = place.Generation;
        return place.EpochGeneration == _generation && generation == partition.Generation
            ? this
            : new PartitionReplica(partition with { Generation = generation }, group, machine, options, time, feed)
            {
                _gate = _gate, // Callers may still write through this instance.
                DividedAt = machine.AppliedIndex,
                Router = Router,
                Cluster = Cluster,
                IsSingleThreaded = IsSingleThreaded,
            };
    }

    /// <inheritdoc cref="PartitionStateMachine.IsRestoring"/>
    internal bool IsRestoring => machine.IsRestoring;

    /// <inheritdoc cref="RestoreStep.IsAbandoned"/>
    internal bool IsRestoreAbandoned => machine.RestoreStep is { IsAbandoned: true };

    /// <summary>Gets whether a restore has ever begun.</summary>
    internal bool HasRestoreBegun => machine.RestoreStep is not null;

    /// <summary>The partition's position in the keyspace, according to this replica's log.</summary>
    internal OwnPlace Place => machine.Place;

    /// <summary>Gets a value that indicates whether a merge has ended the partition, so that it serves no requests.</summary>
    public bool HasEnded => machine.Place.HasEnded;

    /// <summary>The partition's final state, or null if it has not ended.</summary>
    internal EndedPartition? Ended => machine.Ended;

    /// <summary>Returns whether this partition and the one below it together exceed the merge size limit.</summary>
    internal bool IsTooLargeWith(PartitionReplica lower) => StateBytes + lower.StateBytes > options.Merges.MostBytes(options.Splits);

    /// <summary>
    /// Returns the locally known reason why this partition cannot merge with the one below it now, or null. The partition's log makes the final
    /// decision.
    /// </summary>
    public async ValueTask<Failure?> WhyNotMergedAsync(PartitionReplica lower, CancellationToken ct)
    {
        const long mebibyte = 1 << 20;
        var why = IsTooLargeWith(lower)
            ? $"partitions {lower.Partition.Id} and {partition.Id} hold {(StateBytes + lower.StateBytes) / mebibyte} MiB together; "
                + $"at most {options.Merges.MostBytes(options.Splits) / mebibyte} MiB can be merged"
            : (await ReadAsync(m => m.WhyNotMerged, ct)).Value;
        return why is null ? null : Failures.NotExecuted(ErrorCode.Conflict, why);
    }

    /// <summary>Gets the clock for a split or a merge, so that keys keep their remaining time. It is null unless this is a ready leader.</summary>
    internal ClockStamp? ClockForEnd => Clock.TryRead() is { } clock ? clock with { Ms = machine.NextDeadlineMs > 0 ? clock.Ms : 0 } : null;

    /// <summary>The initial state that this replica holds for a partition that was split off.</summary>
    internal SplitOff? Carried => machine.Carried;

    /// <summary>Whether data that a split moved away, or that a part has deleted, is still stored.</summary>
    internal bool HasLeftovers => machine.HasLeftovers || machine.HasGarbage;

    /// <summary>Runs a linearizable read of one key on the state machine. Fails if a split has moved the key to another partition.</summary>
    public ValueTask<(T? Value, Failure? Failure)> ReadAsync<T>(string key, Func<PartitionStateMachine, T> read, CancellationToken ct) =>
        ReadSharedAsync(key, read, continuesInline: false, ct);

    /// <summary>
    /// Runs a linearizable read of the hashes up to <c>lastHash</c> on the state machine. Fails if a split has moved that hash to another partition.
    /// </summary>
    public ValueTask<(T? Value, Failure? Failure)> ReadAsync<T>(ulong lastHash, Func<PartitionStateMachine, T> read, CancellationToken ct) =>
        ReadAsync(key: null, lastHash, read, ct);

    /// <summary>Runs a linearizable read on the state machine.</summary>
    public ValueTask<(T? Value, Failure? Failure)> ReadAsync<T>(Func<PartitionStateMachine, T> read, CancellationToken ct) =>
        ReadAsync(key: null, lastHash: null, read, ct);

    /// <summary>Returns whether this node still leads in a term, and no split, merge or restore has followed a generation of epochs.</summary>
    internal bool Leads(uint generation, ulong term) => group.Status is { Role: RaftRole.Leader } status && status.Term == term
        && machine.Place is { HasEnded: false } place && place.EpochGeneration <= generation;

    /// <summary>Returns whether this instance is still current, and the partition still owns the key and the hash, if they are given.</summary>
    internal bool Serves(string? key, ulong? hash) => machine.Place is var place && place.EpochGeneration == _generation && !place.HasEnded
        && (key is null || place.Range.Contains(key)) && (hash is not { } last || place.Range.Contains(last));

    async ValueTask<(T? Value, Failure? Failure)> ReadAsync<T>(
        string? key, ulong? lastHash, Func<PartitionStateMachine, T> read, CancellationToken ct)
    {
        if (!TryAdmit()) return (default, TooMany());
        var began = RequestMetrics.Begin(time);
        try
        {
            var result = await group.ReadAsync(_ => Serves(key, lastHash) ? (IsCurrent: true, Value: read(machine)) : default, ct);
            if (!result.Ok) return (default, Rejection(result.Error, result.Message));
            return result.Value.IsCurrent ? (result.Value.Value, null) : (default, NotServed());
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return (default, NotConfirmed());
        }
        finally
        {
            EndRead(began);
        }
    }

    internal void EndRead(long? began)
    {
        RequestMetrics.EndRead(began, time, options.History);
        Interlocked.Decrement(ref _inFlight);
    }

    internal Failure NotServed() => HasEnded ? Splits.HasEnded() : Splits.Gone();

    internal Failure NotConfirmed() =>
        Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"partition {partition.Id} did not confirm the read before the deadline");

    internal static Failure Rejection(ErrorCode error, string message) => Failures.NotExecuted(CodeOf(error), message);

    /// <summary>
    /// Returns a <c>NotExecuted</c> failure if the partition or the node is out of capacity; otherwise, null. Checked before proposing, because apply
    /// never rejects a command for its size.
    /// </summary>
    public Failure? Full() => LimitedBytes < options.MaxPartitionBytes
        ? DiskFull() ?? options.Memory.State.Full() ?? FollowerFull(factor: 1) ?? options.Memory.Logs.Full()
        : Failures.NotExecuted(
        ErrorCode.Overloaded, $"partition {partition.Id} holds about {LimitedBytes} bytes; at most {options.MaxPartitionBytes} are allowed");

    /// <summary>
    /// Expires, through the log, sessions that are idle for too long by both the partition's time and this node's monotonic clock. Called on the
    /// leader. While no session can have expired, it does not contact the group, because that would wake it (docs/internals/consensus.md,
    /// "Sleeping groups").
    /// </summary>
    public async ValueTask<Failure?> ExpireSessionsAsync(CancellationToken ct)
    {
        const int atMost = 1000;
        var (now, idleMs) = (NowMs, (ulong)options.SessionIdle.TotalMilliseconds);
        _watch.Look(time.GetElapsedTime(_start), machine.TimeMs, machine.AppliedIndex);
        // A bound that is further ahead than the timeout was computed with a wrong clock.
        var noneIdleBeforeMs = Volatile.Read(ref _noneIdleBeforeMs);
        if ((now < noneIdleBeforeMs && noneIdleBeforeMs <= now + idleMs) || _watch.IdleBefore(machine.AppliedIndex) is null) return null;
        var (found, failure) = await ReadAsync(
            m => (
                Idle: m.Sessions.IdleFor(idleMs, Math.Max(now, m.TimeMs), atMost, _watch.IdleBefore(m.AppliedIndex) ?? 0),
                Since: m.Sessions.IdleSinceMs),
            ct);
        if (failure is not null) return failure;
        if (found.Idle is not { Count: > 0 } idle)
        {
            Volatile.Write(ref _noneIdleBeforeMs, Math.Min(found.Since ?? now, now) + idleMs);
            return null;
        }

        return (await ProposeWithIndexAsync(Commands.Expire(idle, idleMs, now), ct)).Failure;
    }

    /// <summary>
    /// Rejects the first attempt of a request whose session has ended or is in the last tenth of its idle timeout, and otherwise returns null.
    /// The applied state may be outdated, which costs the caller at most one more session.
    /// </summary>
    internal Failure? CheckSession(ulong id)
    {
        var longestIdleMs = (ulong)(options.SessionIdle.TotalMilliseconds * 0.9);
        var isUsable = machine.Sessions.Find(id) is { } session && NowMs < session.LastActiveMs + longestIdleMs;
        return isUsable ? null : Failures.NotExecuted(ErrorCode.SessionExpired, $"session {id} has expired or is about to; retry in a new one");
    }

    /// <summary>Removes expired keys through the log. Called on the leader.</summary>
    public ValueTask ExpireKeysAsync(CancellationToken ct) => machine.NextDeadlineMs == 0 ? ValueTask.CompletedTask : Keys.ExpireAsync(ct);

    /// <summary>Removes the keys of ended leases through the log. Called on the leader; costs nothing while no key has a lease.</summary>
    internal Task SweepLeasesAsync() => machine.Leased.Latest.IsEmpty ? Task.CompletedTask : Leases.SweepAsync();

    /// <summary>Gets whether the log fills the disk or its share of the memory, so that even a write that stores no more has to wait.</summary>
    internal bool IsLogFull => (DiskFull() ?? options.Memory.Logs.Full()) is not null;

    /// <summary>Gets whether the stored state is less than an eighth above its limits. Only work that frees memory later may use that.</summary>
    internal bool HasReserve => IsBelow(1.125);

    /// <summary>Gets whether the stored state is an eighth below its limits. A temporary copy must leave that much to other writes.</summary>
    internal bool HasHeadroom => IsBelow(0.875);

    /// <summary>As <see cref="Full()"/>, but a write can use the first half of the reserve. The rest is for the messages that it sends.</summary>
    internal Failure? Full(bool usesReserve) => usesReserve && IsBelow(1.0625) ? options.Memory.Logs.Full() : Full();

    bool IsBelow(double factor) =>
        LimitedBytes < options.MaxPartitionBytes * factor && options.Memory.State.Used < options.Memory.State.Limit * factor
        && (DiskFull() ?? FollowerFull(factor)) is null;

    Failure TooMany() => Failures.NotExecuted(
        ErrorCode.Overloaded, $"partition {partition.Id} has reached its limit of {options.MaxInFlightPerPartition} in-flight requests; retry later");

    KvReply Fail(Failure failure) => new() { Failure = failure, Partition = partition.Id };

    static ErrorCode CodeOf(ErrorCode error) => error == ErrorCode.None ? ErrorCode.NoQuorum : error;
}
