using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Tracks in-flight storage writes and the messages that wait for them, called promises. Acknowledgments and granted votes are sent only from here.
/// Invariants: acknowledged entries are durable, even if the append was empty or the group has a single voter, and a vote is sent only after it is
/// durable.
/// </summary>
sealed class PendingWrites(
    RaftConfig config,
    TickClock clock,
    RaftLog log,
    RoleState roleState,
    OwnSnapshot snapshot,
    SelfSuspicion suspicion,
    Outbox outbox,
    in HardState recovered)
{
    /// <summary>The messages that depend on durable state and are not attached to a write yet.</summary>
    readonly List<RaftMessage> _promises = [];

    /// <summary>The writes that were submitted and are not durable yet, oldest first.</summary>
    readonly Queue<StorageWrite> _writes = new();

    StorageWrite? _newest;
    ulong _count;
    HardState _handed = recovered;
    HardState _durable = recovered;

    /// <summary>Gets a value that indicates whether there is state to write or a message to attach to a write.</summary>
    public bool HaveSomething => _promises.Count > 0 || AreNeeded;

    /// <summary>Gets a value that indicates whether no write is in flight or needed.</summary>
    public bool AreDone => _writes.Count == 0 && !AreNeeded;

    /// <summary>Gets a value that indicates whether <see cref="HandOut"/> would return a write.</summary>
    public bool AreNeeded =>
        log.Handed < log.LastIndex
        || roleState.Term != _handed.Term
        || roleState.Vote != _handed.Vote
        || snapshot.ToInstall is not null
        || suspicion.TrustIsUnwritten
        || suspicion.Unwritten is not null;

    /// <summary>Gets a value that indicates whether the disk has been stalled for too long for this replica to lead.</summary>
    public bool AreStalled => _writes.TryPeek(out var oldest) && clock.Now - oldest.HandedAtTick >= config.StalledWriteTicks;

    /// <summary>Queues a message that may be sent only after all of this replica's current state is durable.</summary>
    public void Promise(RaftMessage message) => Add(_promises, message);

    /// <summary>Returns a write for the state that has not been submitted to storage yet, or null if there is none.</summary>
    public StorageWrite? HandOut()
    {
        if (!AreNeeded) return null;
        var hardState = new HardState(roleState.Term, roleState.Vote, log.Committed);
        var content = new LogWrite(
            config.Group, hardState == _handed ? null : hardState, log.HandOut(), snapshot.ToInstall, Trusted: suspicion.TrustIsUnwritten)
        {
            Suspected = suspicion.Unwritten,
        };
        var write = new StorageWrite(++_count, content, hardState, log.LastIndex, log.LastTerm) { HandedAtTick = clock.Now };
        _handed = hardState;
        snapshot.IsGivenOut();
        suspicion.IsWritten();
        _writes.Enqueue(write);
        _newest = write;
        return write;
    }

    /// <summary>Attaches the queued messages to the latest write, or releases them immediately if everything is durable.</summary>
    /// <returns>Whether this replica's own vote was among the released messages.</returns>
    public bool BindPromises()
    {
        var ownVote = false;
        if (_writes.Count == 0)
        {
            foreach (var promise in _promises) ownVote |= Release(promise);
        }
        else
        {
            foreach (var promise in _promises) Add(_newest!.Promises, promise);
        }

        _promises.Clear();
        return ownVote;
    }

    /// <summary>
    /// Completes a durable write and releases the messages that waited for it. Writes become durable in the order in which they were submitted.
    /// </summary>
    /// <returns>Whether this replica's own vote was waiting for the write.</returns>
    public bool Finish(StorageWrite write)
    {
        Invariant.Check(
            _writes.TryDequeue(out var oldest) && oldest == write,
            $"write {write.Sequence} of {config.Group} became durable out of order");
        _durable = write.HardState;
        if (write.Log.Suspected is not null) suspicion.BeginInquiry();
        if (write.ReachesTo > log.Durable)
        {
            // Invariant: unless part of the write was truncated since, the log entry at the write's last index is the one that was written.
            Invariant.Check(
                write.ReachesTo < write.LastIndex || log.TermAt(write.LastIndex) is not { } term || term == write.LastTerm,
                $"write {write.Sequence} ended at {write.LastTerm}/{write.LastIndex}, the log there is of term {log.TermAt(write.LastIndex)}");
            log.DurableTo(write.ReachesTo);
        }

        var ownVote = false;
        foreach (var promise in write.Promises) ownVote |= Release(promise);
        return ownVote;
    }

    /// <summary>Caps the durable index of all in-flight writes after the log was truncated to the given index.</summary>
    public void ReachAtMost(ulong index)
    {
        foreach (var write in _writes) write.ReachesTo = Math.Min(write.ReachesTo, index);
    }

    static void Add(List<RaftMessage> promises, RaftMessage message)
    {
        // A later acknowledgment to the same leader subsumes the previous one.
        if (message.BodyCase == RaftMessage.BodyOneofCase.AppendResponse
            && promises.Count > 0
            && promises[^1] is { BodyCase: RaftMessage.BodyOneofCase.AppendResponse } last
            && last.To == message.To
            && last.Term == message.Term)
        {
            if (message.AppendResponse.MatchIndex >= last.AppendResponse.MatchIndex) promises[^1] = message;
            return;
        }

        promises.Add(message);
    }

    /// <summary>Sends a message whose state is now durable, unless its term has ended.</summary>
    /// <returns>Whether the message is this replica's own vote, which is counted instead of sent.</returns>
    bool Release(RaftMessage promise)
    {
        switch (promise.BodyCase)
        {
            case RaftMessage.BodyOneofCase.AppendResponse:
                if (promise.Term != roleState.Term) return false; // the leader was superseded in the meantime
                var acknowledged = promise.AppendResponse.MatchIndex;
                Invariant.Check(acknowledged <= log.Durable, $"acknowledging {acknowledged}, durable {log.Durable}");
                suspicion.TrustIfComplete(acknowledged);
                promise.AppendResponse.Inquiry = suspicion.Inquiry;
                break;

            case RaftMessage.BodyOneofCase.VoteResponse when !promise.VoteResponse.PreVote:
                // A leader may have reported a loss since the vote was granted.
                if (promise.Term != roleState.Term || suspicion.IsSuspect) return false;
                Invariant.Check(
                    _durable.Term == promise.Term && _durable.Vote.Value == promise.To,
                    $"voting for {new NodeUid(promise.To)} in term {promise.Term}, durable {_durable}");
                break;

            case RaftMessage.BodyOneofCase.VoteRequest:
                if (promise.Term != roleState.Term || roleState.Role != RaftRole.Candidate) return false;
                Invariant.Check(
                    _durable.Term == promise.Term && _durable.Vote == config.Self && promise.VoteRequest.LastLogIndex <= log.Durable,
                    $"campaigning in term {promise.Term} with a log up to {promise.VoteRequest.LastLogIndex}, durable {_durable} and {log.Durable}");
                break;
        }

        if (promise.To == config.Self.Value) return true;
        outbox.Send(promise);
        return false;
    }
}
