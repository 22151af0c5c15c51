using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>
/// Executes the steps of the commit protocol on a partition's leader. Invariant: a sealed hold is ended only by the code that sealed it, or after
/// its transaction is decided. This class is thread-safe.
/// </summary>
sealed class ShareService(NodeTransactions node, PlacedGrainService placed)
{
    readonly DeferredResolutions _deferred = new(
        node.Context.Time, (replica, resolutions) => _ = node.Shares.ResolveAsync(replica, new CommitRequest { Resolve = resolutions }).AsTask());

    public ValueTask<CommitReply> ExecuteAsync(CommitRequest step)
    {
        var admission = node.Admit(step.Key);
        if (admission.IsRejected) return new(new CommitReply { Failure = admission.Failure });
        return step.StepCase switch
        {
            CommitRequest.StepOneofCase.Prepare => PrepareAsync(admission.Replica, step.Attempt, step.Prepare),
            CommitRequest.StepOneofCase.Validate => ValidateAsync(admission.Replica, step),
            CommitRequest.StepOneofCase.Resolve when step.EarlyEnd is not null => new(EndEarly(admission.Replica, step)),
            CommitRequest.StepOneofCase.Resolve => ResolveAsync(admission.Replica, step),
            _ => node.Reservations.ExecuteAsync(admission.Replica, step),
        };
    }

    /// <summary>Seals the holds of a share and collects their turns. After a failure, none of them is left sealed.</summary>
    public async ValueTask<(TransactionCommand Command, Failure? Failure)> SealAsync(ulong attempt, TransactionShare share, bool discards)
    {
        var command = new TransactionCommand { Transaction = share.Transaction, Items = { share.Items } };
        if (!discards && node.Reservations.Check(attempt, share.Items) is { } reserved) return (command, reserved);
        long bytes = share.Items.Count > 0 ? command.CalculateSize() : 0;
        for (var i = 0; i < share.Participants.Count; i++)
        {
            var participant = share.Participants[i];
            var seal = new CommitRequest { Attempt = attempt, Seal = new SealHold { Participant = participant, Discards = discards } };
            var reply = await node.CallHostAsync(participant.Host, seal).ConfigureAwait(false);
            if (reply.Turn is { } turn)
            {
                command.Grains.Add(new GrainLock { Turn = turn, Host = participant.Host, Attempt = attempt, Hold = participant.Hold });
                if (ApplicationAddress.Is(participant.Host) && placed.CheckSealed(participant, turn) is { } invalid)
                {
                    End(command, invalid);
                    return (command, invalid);
                }

                if ((bytes += turn.CalculateSize()) <= TransactionLimits.PartitionBytes) continue;
            }

            End(command, 0);
            return (command, reply.Rejection ?? Failures.NotExecuted(
                ErrorCode.ValueTooLarge, $"a transaction can change at most {TransactionLimits.PartitionBytes} bytes in one partition"));
        }

        return (command, null);
    }

    /// <summary>Proposes a step. The caller continues on the thread of the replica, and must call <see cref="Conclude"/>.</summary>
    public ValueTask<(CommandReply? Reply, Failure? Failure, ulong Version)> ProposeAsync(
        PartitionReplica replica, TransactionCommand command, CommitAnchor? anchor = null)
    {
        var payload = new GrainCommand { Transaction = command }.Serialize();
        ulong? place = anchor is null ? null : StableHash.Of(anchor.Key);
        var entry = Commands.Of(GrainStatePart.PartName, payload, anchor?.Session, anchor?.Hash ?? 0, replica.NowMs, place);
        return CheckCapacity(replica, command) is { } full
            ? new((null, full, 0))
            : replica.ProposeSharedAsync(entry, node.StepDeadline, continuesInline: true);
    }

    /// <summary>Returns why a proposal or its command has failed, or null. After a failure, the holds of the command end.</summary>
    public Failure? Conclude(TransactionCommand command, CommandReply? reply, Failure? failure)
    {
        if ((failure ??= reply!.Failure) is not null) End(command, failure);
        return failure;
    }

    /// <summary>Ends the holds of a command.</summary>
    /// <param name="command">The command.</param>
    /// <param name="version">As in <see cref="Hold.Version"/>.</param>
    public void End(TransactionCommand command, ulong? version)
    {
        for (var i = 0; i < command.Grains.Count; i++) End(command.Grains[i], version);
    }

    /// <summary>An activation that may be outdated ends, so that the next attempt gets a new one.</summary>
    void End(TransactionCommand command, Failure? failure) =>
        End(command, failure is { Outcome: OutcomeKind.Unknown } or { Code: ErrorCode.StaleEpoch } ? null : 0UL);

    void End(GrainLock locked, ulong? version)
    {
        if (locked.Host == node.Context.State.Address)
        {
            node.Attempts.Find(locked.Attempt, locked.Hold)?.End(HoldPhase.Sealed, version);
            return;
        }

        var end = new EndHold { Hold = locked.Hold };
        if (version is { } known) end.Version = known;
        _ = node.CallHostAsync(locked.Host, new CommitRequest { Attempt = locked.Attempt, End = end }).AsTask();
    }

    static Failure? CheckCapacity(PartitionReplica replica, TransactionCommand command)
    {
        foreach (var locked in command.Grains.AsSpan())
        {
            replica.Asked(locked.Turn.Identity);
            if (replica.Part<GrainStatePart>().Delays.Reject(locked.Turn) is { } delayed) return delayed;
        }

        var usesReserve = command.Items.Count == 0 && command.Grains.Any(locked => locked.Turn.Effects?.UsesReserve == true);
        if (replica.Full(usesReserve) is not { } full) return null;
        return command.Items.Count == 0 && command.Grains.All(locked => TurnGrowth.OnlyRemoves(locked.Turn)) ? null : full;
    }

    /// <summary>Seals and locks a share. The caller continues on the thread of the replica.</summary>
    async ValueTask<CommitReply> PrepareAsync(PartitionReplica replica, ulong attempt, TransactionShare share)
    {
        var (command, rejection) = await SealAsync(attempt, share, discards: false).ConfigureAwait(false);
        if (rejection is not null) return new CommitReply { Rejection = rejection };
        var (reply, failure, version) = await ProposeAsync(replica, command).ConfigureAwait(false);
        if (Conclude(command, reply, failure) is { } failed) return new CommitReply { Rejection = failed };
        if (reply!.PartReply.IsEmpty) return new CommitReply { Version = CanEndEarly(replica, command) ? version : 0 };
        return new CommitReply { ClockMs = TransactionApplied.Parser.ParseFrom(reply.PartReply).ClockMs };
    }

    /// <summary>
    /// An activation knows its state, whereas other changes are visible only after the lock is resolved. Several grains must be resolved by one
    /// command, because a query reads one snapshot of the partition.
    /// </summary>
    bool CanEndEarly(PartitionReplica replica, TransactionCommand command) => command is { Grains: [var locked], Items.Count: 0 }
        && locked.ChangesOnlyState() && locked.Host == node.Context.State.Address && !replica.Part<GrainStatePart>().Locks.NeedsGaps;

    CommitReply EndEarly(PartitionReplica replica, CommitRequest step)
    {
        node.Attempts.Find(step.Attempt, step.EarlyEnd.Hold)?.End(HoldPhase.Sealed, step.EarlyEnd.Version);
        _deferred.Add(replica, step.Resolve);
        return new CommitReply();
    }

    async ValueTask<CommitReply> ValidateAsync(PartitionReplica replica, CommitRequest step)
    {
        var (command, rejection) = await SealAsync(step.Attempt, step.Validate, discards: true).ConfigureAwait(false);
        if (rejection is not null) return new CommitReply { Rejection = rejection };
        var (outdated, failure) = await replica.ReadAsync(
            machine => machine.Part<GrainStatePart>().Transactions.Validate(command, new ApplyContext(0, machine.AppliedTerm, machine.TimeMs)),
            node.StepDeadline).ConfigureAwait(false);
        End(command, outdated);
        return new CommitReply { Rejection = failure ?? outdated };
    }

    async ValueTask<CommitReply> ResolveAsync(PartitionReplica replica, CommitRequest step)
    {
        if (step.LookFirst)
        {
            var (isResolved, _) = await replica.ReadAsync(
                machine => machine.Part<GrainStatePart>().Transactions.IsResolved(step.Resolve), node.StepDeadline).ConfigureAwait(false);
            if (isResolved) return new CommitReply();
        }

        var (reply, failure, version) = await ProposeAsync(replica, new TransactionCommand { Resolve = step.Resolve }).ConfigureAwait(false);
        if (reply is not { Failure: null }) return new CommitReply { Failure = failure, Rejection = reply?.Failure };
        foreach (var released in TransactionApplied.Parser.ParseFrom(reply.PartReply.Span).Released.AsSpan())
            End(released, !released.Committed ? 0 : released.Version > 0 ? released.Version : version);
        return new CommitReply();
    }
}
