using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Snapshots;
using ActorCluster.Raft.Storage;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Raft.Replicas;

/// <summary>
/// Manages the replica's part of the snapshot store as a state machine (see <see cref="SnapshotStep"/>). It handles local snapshots, snapshots
/// received from a leader, and saved diverged states. Each step starts background work and ends when the actor receives the completion message.
/// </summary>
sealed class SnapshotWork(
    RaftHost host,
    RaftNode core,
    IStateMachine stateMachine,
    ReplicaContext surroundings,
    OwnDivergence divergence,
    SnapshotGrowth growth,
    ILogger logger)
{
    /// <summary>
    /// The factor by which a diverged replica lets its log grow beyond the normal limit, so that a restart can rebuild the state from the log. Beyond
    /// that, the log is compacted anyway, because it cannot grow without bound.
    /// </summary>
    const int DivergedLogFactor = 8;

    SnapshotStep _step;

    /// <summary>
    /// The index of the latest snapshot in the store, whether or not the log has its marker. An older snapshot must not be saved after it.
    /// </summary>
    ulong _newestIndex = core.Snapshot?.Index ?? 0;

    long _noneBeforeTick;

    /// <summary>The request to reply to when the Receiving step ends.</summary>
    SnapshotArrived? _arrived;

    /// <summary>A diverged state that is waiting to be saved until the store is idle.</summary>
    StateHashed? _evidence;

    /// <summary>Gets a value that indicates whether the replica's state is being replaced. No entries may be applied in the meantime.</summary>
    public bool IsRestoring => _step == SnapshotStep.Restoring;

    /// <summary>Gets a value that indicates whether no background work is in progress.</summary>
    public bool IsAtRest => _step is SnapshotStep.Idle or SnapshotStep.Installing;

    /// <summary>Gets a value that indicates whether snapshots are temporarily suspended.</summary>
    public bool IsPaused => surroundings.Ticks < _noneBeforeTick;

    /// <summary>
    /// Gets a value that indicates whether a snapshot may be taken: the store is idle, and entries were applied since the latest snapshot. While the
    /// log's size is tolerable, a diverged state must not replace the log from which a restart could rebuild a correct state. An erasure cannot
    /// wait for that, so its snapshot is marked instead, and a restart discards it.
    /// </summary>
    bool MayTake =>
        _step == SnapshotStep.Idle
        && (!divergence.IsOwn || stateMachine.MustPurge || growth.HasOutgrown(DivergedLogFactor))
        && (core.AppliedIndex > _newestIndex || MayReplace)
        && (!stateMachine.DefersSnapshot || growth.HasOutgrown(times: 2))
        && !IsPaused;

    /// <summary>Gets a value that indicates whether the latest snapshot should be taken again, at the same index but with other files.</summary>
    bool MayReplace => stateMachine.NeedsSnapshot && core.AppliedIndex == _newestIndex && core.Snapshot?.Index == _newestIndex;

    /// <summary>Takes a snapshot of the local state if the log has outgrown the last snapshot and the node has a free snapshot slot.</summary>
    public void TakeIfDue()
    {
        if (growth.HasOutgrown(times: 1) && MayTake && host.TryBeginSnapshot()) Take();
    }

    /// <summary>
    /// Takes a snapshot at the log's request. If the group cannot take one now, the log repeats the request after it has grown. If that fails too,
    /// the log rewrites the group's entries.
    /// </summary>
    public void TakeWanted()
    {
        if (!MayTake) return;

        // Reads usually remove the dead data, but a diverged replica rejects them.
        if (divergence.IsOwn && stateMachine.MustPurge && !stateMachine.TryPreparePurge()) return;
        host.BeginSnapshot();
        if (!stateMachine.NeedsSnapshot)
        {
            RaftLogging.SnapshotWanted(logger, core.Group, growth.Entries);
            RaftMetrics.SnapshotsWanted.Add(1);
        }

        Take();
    }

    /// <summary>Writes the log marker for a local snapshot that has been saved in the store.</summary>
    public void Mark(SnapshotMeta meta)
    {
        Go(SnapshotStep.Taking, SnapshotStep.Marking);
        stateMachine.EndKeeping();
        host.SnapshotFailures.Clear(core.Group, host.Self);
        if (meta.Index == _newestIndex) surroundings.SendSelf(new SnapshotMarked(meta)); // The log has the marker of the replaced snapshot.
        else surroundings.Submit(new LogWrite(core.Group, null, [], Snapshot: meta), new SnapshotMarked(meta));
        _newestIndex = meta.Index;
    }

    /// <summary>Finishes a local snapshot once its marker is durable. The log before the snapshot can now be compacted.</summary>
    public void FinishTaking(SnapshotMeta meta)
    {
        growth.Measure(meta);
        core.SnapshotTaken(meta);
        stateMachine.OnSnapshotDurable();
        RaftLogging.SnapshotTaken(logger, core.Group, meta.Index, meta.SizeBytes + meta.FilesBytes);
        Rest(after: SnapshotStep.Marking);
    }

    /// <summary>
    /// Accepts or rejects a snapshot offer. The core checks the term and the sender, and counts the offer as contact with its leader. The core
    /// receives the snapshot itself only after all of it is durable on this node.
    /// </summary>
    public void Judge(SnapshotOffered offered)
    {
        var offer = offered.Offer;
        var known = offer.Meta.Index <= core.CommitIndex;
        core.Step(new RaftMessage
        {
            Group = offer.Group,
            From = offer.From,
            To = offer.To,
            Term = offer.Term,
            InstallSnapshot = new InstallSnapshot { Meta = offer.Meta, Done = known },
        });
        offered.Answer.TrySetResult(VerdictOn(offer, known));
    }

    /// <summary>
    /// Saves a snapshot that has arrived completely. It contains committed state, so it is valid even if its sender is no longer the leader. An older
    /// snapshot is never saved after a newer one.
    /// </summary>
    public void Receive(SnapshotArrived arrived)
    {
        var meta = arrived.Offer.Meta;
        if (meta.Index <= core.CommitIndex)
        {
            arrived.Answer.TrySetResult(NotNeeded());
            return;
        }

        if (_step != SnapshotStep.Idle || meta.Index <= _newestIndex)
        {
            arrived.Answer.TrySetResult(Busy());
            return;
        }

        Go(SnapshotStep.Idle, SnapshotStep.Receiving);
        _arrived = arrived;
        meta = meta.Clone();
        Write(() => new SnapshotReceived(arrived.Content.SaveTo(host.Snapshots, core.Group, meta)));
    }

    /// <summary>Passes a leader's snapshot to the core after it has been saved in the store.</summary>
    public void HandToCore(SnapshotMeta meta)
    {
        _newestIndex = meta.Index;
        host.SnapshotFailures.Clear(core.Group, host.Self);
        core.SnapshotReceived(meta);
        EndArrived(SnapshotAnswers.Of(SnapshotVerdict.Installed));
        if (core.HasReady) Go(SnapshotStep.Receiving, SnapshotStep.Installing);
        else Rest(after: SnapshotStep.Receiving);
    }

    /// <summary>
    /// Handles the core's decision about a received snapshot: either restores the snapshot, or skips it because the log already held all of its
    /// entries.
    /// </summary>
    public void Install(SnapshotMeta? wanted)
    {
        if (wanted is not null) Restore(wanted);
        else if (_step == SnapshotStep.Installing) Rest(after: SnapshotStep.Installing);
    }

    /// <summary>
    /// Switches to the restored state. The state, its applied index and the core's view of that index change in a single turn.
    /// </summary>
    public void FinishRestoring(SnapshotRead read)
    {
        read.Become();
        Invariant.Check(
            stateMachine.AppliedIndex == read.Meta.Index,
            $"the state restored from snapshot {read.Meta.Index} is at index {stateMachine.AppliedIndex}");
        growth.Measure(read.Meta);
        growth.Restart();
        core.Applied(read.Meta.Index);
        RaftLogging.SnapshotInstalled(logger, core.Group, read.Meta.Index);
        Rest(after: SnapshotStep.Restoring);
    }

    /// <summary>Abandons the current step because the disk is full. The log is not compacted, and a leader resends its snapshot.</summary>
    public void GiveUp(DiskFullException reason)
    {
        EndArrived(SnapshotAnswers.Of(SnapshotVerdict.NoRoom, reason.Message));
        if (_step == SnapshotStep.Taking) stateMachine.EndKeeping();
        growth.BecomeDue();
        _noneBeforeTick = surroundings.Ticks + 10 * host.Options.ElectionTicks;
        RaftLogging.NoRoomForSnapshot(logger, reason, core.Group);
        host.SnapshotFailures.Record(core.Group, host.Self, $"it cannot write a snapshot of group {core.Group}, so its log grows: {reason.Message}");
        Rest(after: _step);
    }

    /// <summary>
    /// Saves the diverged state, which also marks this replica as diverged across restarts. If the store is busy, the state is saved once it is idle.
    /// </summary>
    public void KeepEvidence(StateHashed own)
    {
        _evidence = own;
        if (_step == SnapshotStep.Idle) Rest(after: SnapshotStep.Idle);
    }

    public void FinishKeepingEvidence()
    {
        if (!divergence.IsOwn) host.Snapshots.UnmarkDiverged(core.Group); // the divergence was cleared in the meantime
        Rest(after: SnapshotStep.KeepingEvidence);
    }

    /// <summary>
    /// Removes the divergence marker because the state matches the majority's again. A marker that is still being written is removed afterward.
    /// </summary>
    public void DropEvidence()
    {
        _evidence = null;
        if (_step != SnapshotStep.KeepingEvidence) host.Snapshots.UnmarkDiverged(core.Group);
    }

    /// <summary>Handles the completion of background work after the replica has stopped.</summary>
    public void EndLate(SnapshotAnswer answer)
    {
        _step = SnapshotStep.Idle;
        EndArrived(answer);
    }

    /// <summary>Starts writing a local snapshot. The caller has already acquired a slot (see <see cref="RaftHost.TryBeginSnapshot"/>).</summary>
    void Take()
    {
        Go(SnapshotStep.Idle, SnapshotStep.Taking);
        var index = core.AppliedIndex;
        var isDiverged = divergence.IsOwn && (stateMachine.MustPurge || core.Snapshot is { IsDiverged: true });
        var captured = stateMachine.CaptureToKeep();
        Invariant.Check(captured.AppliedIndex == index, $"the state was captured at index {captured.AppliedIndex} instead of {index}");
        growth.Restart();
        var meta = index == _newestIndex
            ? core.Snapshot!.Clone()
            : new SnapshotMeta { Index = index, Term = core.TermAt(index)!.Value, Config = core.ConfigAt(index).Clone() };
        meta.IsDiverged = isDiverged;
        Write(() =>
        {
            try
            {
                return new SnapshotSaved(host.Snapshots.Save(core.Group, meta, captured));
            }
            finally
            {
                host.EndSnapshot();
            }
        });
    }

    void Restore(SnapshotMeta meta)
    {
        Go(SnapshotStep.Installing, SnapshotStep.Restoring);
        surroundings.RunBlocking(() => new SnapshotRead(meta, host.Snapshots.Prepare(core.Group, meta, stateMachine)));
    }

    /// <summary>Returns to the Idle step, and then starts saving a diverged state if one is waiting.</summary>
    void Rest(SnapshotStep after)
    {
        Go(after, SnapshotStep.Idle);
        if (_evidence is not { } own) return;
        _evidence = null;
        Go(SnapshotStep.Idle, SnapshotStep.KeepingEvidence);
        var meta = new SnapshotMeta { Index = own.Index, Term = own.Term, Config = core.Config.Clone() };
        Write(() =>
        {
            host.Snapshots.MarkDiverged(core.Group, meta, own.Captured.WriteTo);
            return EvidenceKept.Instance;
        });
    }

    void Write(Func<object> write) => surroundings.RunBlocking(() =>
    {
        try
        {
            return write();
        }
        catch (DiskFullException e)
        {
            return new SnapshotRefused(e);
        }
    });

    void Go(SnapshotStep from, SnapshotStep to)
    {
        Invariant.Check(_step == from, $"invalid snapshot transition from {from} to {to}: the current step is {_step}");
        _step = to;
    }

    SnapshotAnswer VerdictOn(SnapshotOffer offer, bool known)
    {
        if (offer.Term != core.Term || offer.From != core.Leader.Value)
            return SnapshotAnswers.Of(SnapshotVerdict.NotTheLeader, $"term {core.Term}, leader {core.Leader}");
        if (known) return NotNeeded();
        return _step == SnapshotStep.Idle ? SnapshotAnswers.GoOn() : Busy();
    }

    SnapshotAnswer NotNeeded() => SnapshotAnswers.Of(SnapshotVerdict.NotNeeded, $"committed up to {core.CommitIndex}");

    static SnapshotAnswer Busy() => SnapshotAnswers.Of(SnapshotVerdict.Busy, "another snapshot of the group is being saved or restored");

    void EndArrived(SnapshotAnswer answer)
    {
        _arrived?.Answer.TrySetResult(answer);
        _arrived = null;
    }
}
