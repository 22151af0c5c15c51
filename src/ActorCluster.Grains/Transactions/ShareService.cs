using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Transactions;

/// <summary>
/// Executes the steps of the commit protocol on a partition's leader. Invariant: a sealed hold is ended only by the code that sealed it, or by the
/// entry that resolves its lock. This class is thread-safe.
/// </summary>
sealed class ShareService(NodeTransactions node)
{
    public ValueTask<CommitReply> ExecuteAsync(CommitRequest step)
    {
        var admission = node.Admit(step.Key);
        if (admission.IsRejected) return new(new CommitReply { Failure = admission.Failure });
        return step.StepCase switch
        {
            CommitRequest.StepOneofCase.Prepare => PrepareAsync(admission.Replica, step),
            CommitRequest.StepOneofCase.Validate => ValidateAsync(admission.Replica, step),
            CommitRequest.StepOneofCase.Resolve => ResolveAsync(admission.Replica, step),
            _ => node.Reservations.ExecuteAsync(admission.Replica, step),
        };
    }

    /// <summary>Seals the holds of a share and collects their turns. After a failure, none of them is left sealed.</summary>
    public async ValueTask<(TransactionCommand Command, Failure? Failure)> SealAsync(ulong attempt, TransactionShare share, bool discards)
    {
        var command = new TransactionCommand { Transaction = share.Transaction, Items = { share.Items } };
        if (!discards && node.Reservations.Check(attempt, share.Items) is { } reserved) return (command, reserved);
        long bytes = command.CalculateSize();
        for (var i = 0; i < share.Participants.Count; i++)
        {
            var participant = share.Participants[i];
            var seal = new CommitRequest { Attempt = attempt, Seal = new SealHold { Participant = participant, Discards = discards } };
            var reply = await node.CallHostAsync(participant.Host, seal).ConfigureAwait(false);
            if (reply.Turn is { } turn)
            {
                command.Grains.Add(new GrainLock { Turn = turn, Host = participant.Host, Attempt = attempt, Hold = participant.Hold });
                if ((bytes += turn.CalculateSize()) <= TransactionLimits.PartitionBytes) continue;
            }

            End(command, 0);
            return (command, reply.Rejection ?? Failures.NotExecuted(
                ErrorCode.ValueTooLarge, $"a transaction can change at most {TransactionLimits.PartitionBytes} bytes in one partition"));
        }

        return (command, null);
    }

    /// <summary>Proposes a step. If it fails, its holds end. The caller continues on the thread of the replica.</summary>
    /// <returns>The reply and the command's version, or the failure.</returns>
    public async ValueTask<(CommandReply? Reply, Failure? Failure, ulong Version)> ProposeAsync(
        PartitionReplica replica, TransactionCommand command, CommitAnchor? anchor = null)
    {
        var payload = new GrainCommand { Transaction = command }.Serialize();
        ulong? place = anchor is null ? null : StableHash.Of(anchor.Key);
        var entry = Commands.Of(GrainStatePart.PartName, payload, anchor?.Session, anchor?.Hash ?? 0, replica.NowMs, place);
        var (reply, failure, version) = CheckCapacity(replica, command) is { } full
            ? (null, full, 0)
            : await replica.ProposeSharedAsync(entry, node.StepDeadline, continuesInline: true).ConfigureAwait(false);
        if ((failure ??= reply!.Failure) is not null) End(command, failure);
        return (reply, failure, version);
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
        if (locked.Host == node.Shared.State.Address)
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
        foreach (var locked in command.Grains)
        {
            replica.Asked(locked.Turn.Identity);
            if (replica.Part<GrainStatePart>().Delays.Reject(locked.Turn) is { } delayed) return delayed;
        }

        return command.Grains.Count + command.Items.Count > 0 ? replica.Full() : null;
    }

    async ValueTask<CommitReply> PrepareAsync(PartitionReplica replica, CommitRequest step)
    {
        var (command, rejection) = await SealAsync(step.Attempt, step.Prepare, discards: false).ConfigureAwait(false);
        if (rejection is not null) return new CommitReply { Rejection = rejection };
        var (reply, failure, _) = await ProposeAsync(replica, command).ConfigureAwait(false);
        if (failure is not null || reply!.PartReply.IsEmpty) return new CommitReply { Rejection = failure };
        return new CommitReply { ClockMs = TransactionApplied.Parser.ParseFrom(reply.PartReply).ClockMs };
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
        if (failure is not null) return reply is null ? new CommitReply { Failure = failure } : new CommitReply { Rejection = failure };
        foreach (var released in TransactionApplied.Parser.ParseFrom(reply!.PartReply.Span).Released)
            End(released, released.Committed ? version : 0);
        return new CommitReply();
    }
}
