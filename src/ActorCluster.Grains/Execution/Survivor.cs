using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Execution;

/// <summary>Pauses an in-memory grain, because no leader commits its turns anymore.</summary>
sealed class Orphaned : Proto.IIgnoreDeadLetterLogging;

/// <summary>Notifies the host of an in-memory grain that the grain's leader keeps rejecting its turn.</summary>
sealed record LeaderMissing(Activation Activation) : Proto.IIgnoreDeadLetterLogging;

/// <summary>Resumes an in-memory grain under another leader.</summary>
/// <param name="Id">The ID by which that leader knows the activation.</param>
/// <param name="Epoch">The epoch in that ID.</param>
/// <param name="Log">Commits its turns through that leader.</param>
sealed record Adopted(string Id, Epoch Epoch, IGrainLog Log) : Proto.IIgnoreDeadLetterLogging;

/// <summary>
/// Carries an in-memory grain from one leader to the next, with its fields, timers, replies and running calls. It runs in the mailbox.
/// Invariant: once the grain has lost its first leader, it takes calls only from the leader that has adopted it last.
/// </summary>
sealed class Survivor(ReplicatedGrain grain, Activation activation, MovableLog log, IActivationActor actor, TimeProvider time)
{
    Adopted? _leader;
    CommittedCollections? _rows;
    List<GrainTimer>? _dueTimers;

    public MovableLog Log => log;

    /// <summary>Gets whether it waits for a leader. No turn starts meanwhile, because another activation may have replaced it.</summary>
    public bool IsOrphaned { get; private set; }

    public void Orphan() => IsOrphaned = true;

    /// <returns>The timers that became due while it waited.</returns>
    public List<GrainTimer> Adopt(Adopted leader)
    {
        var due = _dueTimers ?? [];
        _dueTimers = null;
        _leader = leader;
        IsOrphaned = false;
        grain.Adopt(leader.Epoch);
        ReadThroughLog();
        log.MoveTo(leader.Log, leader.Epoch);
        return due;
    }

    public void Defer(GrainTimer timer) => (_dueTimers ??= []).Add(timer);

    /// <summary>Returns why a call must look the grain up again, or null.</summary>
    /// <param name="id">The ID to which a leader has addressed the call, or null if it was sent to the actor's own name.</param>
    public Failure? Check(string? id) => IsOrphaned || id != _leader?.Id
        ? Failures.NotExecuted(ErrorCode.StaleEpoch, $"{grain.Kind}/{grain.Identity} continues under another leader")
        : null;

    /// <summary>Makes later turns read their rows from the current leader. A turn that began earlier leaves those of the previous one.</summary>
    public void FollowCollections()
    {
        if (_rows is not null && grain.Committed.Collections.Source.Rows != _rows) ReadThroughLog();
    }

    /// <summary>Makes later turns read their rows from whichever node leads.</summary>
    public void ReadThroughLog()
    {
        log.Collections = new RemoteCollections(activation, grain.LiveBudget, time, ReadRows);
        grain.Committed = grain.Committed with { Collections = log.Collections.Open(grain.Committed.Collections.Source.Header) };
        _rows = grain.Committed.Collections.Source.Rows;
    }

    /// <summary>Returns a running turn's collections, which a split may have taken from this node's replica. Any thread may call it.</summary>
    public CollectionBasis Locate(CollectionBasis basis) =>
        basis.CanOpen ? basis : new RemoteCollections(activation, grain.LiveBudget, time, ReadRows).Open(basis.Source.Header);

    /// <summary>Runs in a turn, which fails even if its handler catches the exception.</summary>
    PlacedReply ReadRows(ReadCollectionRows read)
    {
        var work = grain.RunningWork;
        var reply = log.ReadRows(read, mayRetry: () => !IsOvertakenRead());
        if (reply.Failure is not { } failure) return reply;

        var reason = $"{grain.Kind}/{grain.Identity} could not read its collections: {failure.Message}";
        if (!IsOvertakenRead()) actor.Post(new MailboxAction(() => actor.End(DeactivationReason.LeadershipLost, reason)));
        var error = new RetryLaterException(reason, []);
        work?.Fault = error;
        throw error;

        // The next leader has only the newest rows.
        bool IsOvertakenRead() => work is { IsReadOnly: true } && read.RowsHeader != grain.Committed.Collections.Source.Header;
    }
}
