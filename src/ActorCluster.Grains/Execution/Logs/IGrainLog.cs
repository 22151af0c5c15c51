using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>The result of reading a grain's version and a call's session record from the state machine.</summary>
/// <param name="Version">The version of the grain's state.</param>
/// <param name="Stored">The call's earlier reply or its rejection, or null if the call must be executed.</param>
readonly record struct GrainVersionRead(ulong Version, CommandReply? Stored)
{
    /// <summary>The version in the activation's own lock, or 0. The activation has that version if it knows of the commit.</summary>
    public ulong Locked { get; init; }

    /// <summary>Returns whether the grain's newest version is among those that an activation has had since a turn began.</summary>
    public bool IsBetween(ulong seen, ulong current) => (Version >= seen && Version <= current) || (Locked > 0 && Locked == seen);
}

/// <summary>An activation's access to the log of its partition, whose leader is either this node or a remote one.</summary>
interface IGrainLog
{
    /// <summary>Gets whether a majority must confirm the activation before a turn without changes replies.</summary>
    bool NeedsConfirmation => true;

    /// <summary>Gets whether this node knows that the activation can no longer commit.</summary>
    bool IsSuperseded => false;

    /// <summary>Gets what a batch of calls needs, or null if the grain's calls have no commits to share.</summary>
    IBatchLog? Batches => null;

    /// <summary>Receives the effects of each committed turn, including a transaction's, before a later turn begins from them.</summary>
    void Committed(TurnEffects effects)
    {
    }

    /// <summary>Reads rows of the grain's collections from a remote leader, and blocks until it responds.</summary>
    PlacedReply ReadRows(ReadCollectionRows read) => new() { Failure = Failures.NotExecuted(ErrorCode.NotLeader, "the rows have left this node") };

    /// <summary>Commits a turn.</summary>
    /// <returns>The result of applying the turn and its version, or the failure.</returns>
    ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> CommitAsync(
        GrainCommand turn, SessionRef? session, ulong hash, CancellationToken deadline);

    /// <summary>Performs a linearizable read of the state machine.</summary>
    /// <param name="session">The call's session and sequence number, if it has them.</param>
    /// <param name="hash">The request hash that a retry of the call must match.</param>
    /// <param name="deadline">Cancels the wait.</param>
    ValueTask<(GrainVersionRead Value, Failure? Failure)> ReadVersionAsync(SessionRef? session, ulong hash, CancellationToken deadline);

    /// <summary>Starts the confirmation of a batch without changes, whose result goes to the pipeline.</summary>
    void Confirm(Batch batch, CommitPipeline pipeline, CancellationToken deadline) => _ = BatchConfirmation.RunAsync(pipeline, this, batch, deadline);
}

/// <summary>The part of a log that recognizes the duplicates among several calls.</summary>
interface IBatchLog
{
    /// <summary>Performs a linearizable read of the grain's version, and of whether the partition would accept each call as new.</summary>
    ValueTask<(BatchRead? Value, Failure? Failure)> ReadAsync(IReadOnlyList<BatchedCall> calls, CancellationToken deadline);
}

sealed record BatchRead(GrainVersionRead Grain, IReadOnlyList<bool> AreNew);

/// <summary>The log of a partition that this node leads.</summary>
/// <param name="replica">The partition's replica.</param>
/// <param name="activation">The activation.</param>
/// <param name="rowVersion">The <see cref="StoredGrain.ConfirmedVersion"/> that the activation begins from.</param>
/// <param name="rowSeenAt">The applied index at which that was read, or null if it was not.</param>
sealed class LocalGrainLog(PartitionReplica replica, Activation activation, ulong rowVersion = 0, ulong? rowSeenAt = null) : IGrainLog, IBatchLog
{
    // Only reads use these, and the replica runs those one at a time.
    byte[]? _row;
    ulong _rowVersion = rowVersion;

    /// <summary>The fence: the applied index at which the row had <see cref="_rowVersion"/>. Any later entry may have changed the row.</summary>
    ulong? _rowSeenAt = rowSeenAt;

    public PartitionReplica Replica => replica;

    public string Identity => activation.Identity;

    public IBatchLog Batches => this;

    public bool IsSuperseded => !replica.Leads(activation.Epoch.Generation, activation.Epoch.Term);

    public ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> CommitAsync(
        GrainCommand turn, SessionRef? session, ulong hash, CancellationToken deadline)
    {
        // The reply to a call with an idempotency key is stored too.
        var hasKey = session?.IdempotencyKey.Length > 0 || turn.Records?.Calls.Any(IsWholeWithKey) == true;
        var full = replica.Full(turn.Effects?.UsesReserve == true);
        if (hasKey && full is not null) return new((null, full, 0));
        var calls = turn.Records?.Calls;
        turn.Records = null;
        var command = calls is null
            ? Commands.Of(GrainStatePart.PartName, turn.Serialize(), session, hash, replica.NowMs)
            : Commands.OfBatch(GrainStatePart.PartName, turn.Serialize(), calls, replica.NowMs);
        if (replica.Part<GrainStatePart>().Delays.Reject(turn) is { } delayed) return new((null, delayed, 0));
        replica.Asked(activation.Identity);
        if (full is null || TurnGrowth.OnlyRemoves(turn)) return replica.ProposeSharedAsync(command, deadline, continuesInline: true);
        return ProposeIfItFitsAsync(turn, command, calls is null ? [session] : [.. calls.Select(call => call.Session)], full, deadline);
    }

    public ValueTask<(BatchRead? Value, Failure? Failure)> ReadAsync(IReadOnlyList<BatchedCall> calls, CancellationToken deadline) =>
        replica.ReadAsync(activation.Identity, machine => new BatchRead(VersionIn(machine), machine.Batches.FindNew(calls)), deadline);

    public ValueTask<(GrainVersionRead Value, Failure? Failure)> ReadVersionAsync(SessionRef? session, ulong hash, CancellationToken deadline) =>
        replica.ReadSharedAsync(activation.Identity, machine => ReadVersion(machine, session, hash), continuesInline: true, deadline);

    public void Confirm(Batch batch, CommitPipeline pipeline, CancellationToken deadline) =>
        replica.Read(new BatchConfirmation(pipeline, this, batch) { Proof = BatchConfirmation.ProofOf(batch) }, deadline);

    /// <summary>Does the work of a read once it is confirmed.</summary>
    public GrainVersionRead ReadVersion(PartitionStateMachine machine, SessionRef? session, ulong hash) =>
        VersionIn(machine) with { Stored = session is null ? null : machine.Look(session, hash) };

    /// <summary>Pending messages are stored state too, so rejecting their turns could keep a node full forever.</summary>
    async ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> ProposeIfItFitsAsync(
        GrainCommand turn, ByteString command, SessionRef?[] sessions, Failure full, CancellationToken deadline)
    {
        if (replica.IsLogFull) return (null, full, 0);
        var (fits, _) = await replica.ReadAsync(activation.Identity, Fits, deadline);
        return fits ? await replica.ProposeSharedAsync(command, deadline, continuesInline: true) : (null, full, 0);

        bool Fits(PartitionStateMachine machine)
        {
            var consumesMessage = sessions.Any(session => session is not null && IsOfOutbox(session.SessionId, machine.Sessions));
            if (consumesMessage && replica.HasReserve) return true;
            return TurnGrowth.Fits(turn, machine.Part<GrainStatePart>().Find(turn.Kind, turn.Identity), consumesMessage);
        }
    }

    /// <summary>A lock of another activation may belong to a commit, so it counts as a version that this one does not have.</summary>
    GrainVersionRead VersionIn(PartitionStateMachine machine)
    {
        var (part, kind, identity) = (machine.Part<GrainStatePart>(), activation.Kind, activation.Identity);
        var locked = part.Locks.Find(kind, identity);
        if (locked is not null && Epoch.From(locked.Turn.Epoch) != activation.Epoch) return new(ulong.MaxValue, null);
        if (_rowSeenAt != machine.AppliedIndex)
        {
            _row ??= GrainRows.Of(GrainStatePart.KeyOf(kind, identity));
            (_rowVersion, _rowSeenAt) = (part.ConfirmedVersionOf(_row), machine.AppliedIndex);
        }

        return new(_rowVersion, null) { Locked = locked?.Version ?? 0 };
    }

    static bool IsWholeWithKey(BatchedCall call) => call is { Record: CallRecord.Whole, Session.IdempotencyKey.Length: > 0 };

    static bool IsOfOutbox(ulong session, SessionTable sessions) => SessionTable.IsChannel(session) || sessions.Find(session)?.Channel > 0;
}
