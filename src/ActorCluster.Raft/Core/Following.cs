using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Handles the leader's messages on a follower: appends (Raft paper, section 5.3), heartbeats and snapshots (section 7). Tracks the commit index that
/// the leader last reported.
/// </summary>
sealed class Following(
    RaftLog log,
    RoleState roleState,
    Membership membership,
    OwnSnapshot snapshot,
    SelfSuspicion suspicion,
    PendingWrites writes,
    Lease lease,
    GivenSupport support,
    Priorities priorities,
    ElectionTimer timer,
    Eligibility eligibility,
    Sleep sleep,
    Outbox outbox,
    RoleChanges roles,
    LeaderLog leaderLog)
{
    /// <summary>
    /// The lag in entries beyond which a replica is not keeping up. As leader, it could serve no requests until it had applied them.
    /// </summary>
    const ulong FarBehind = 256;

    ulong _leaderCommit;

    /// <summary>Gets the number of entries that are known to be committed and that this replica lacks or has not applied.</summary>
    public ulong Behind => Math.Max(_leaderCommit, log.Committed) - log.Applied;

    public void Handle(AppendRequest request, NodeUid from)
    {
        roles.FollowLeader(from);
        suspicion.TakeAnswer(request);
        _leaderCommit = request.LeaderCommit;
        var prev = request.PrevLogIndex;
        var skip = 0;
        if (prev < log.Committed)
        {
            // The append is late or a duplicate. Committed entries match the leader's log (leader completeness, section 5.4.3), so continue from the
            // commit index.
            skip = (int)Math.Min((ulong)request.Entries.Count, log.Committed - prev);
            prev = log.Committed;
        }
        else if (!log.Matches(prev, request.PrevLogTerm))
        {
            Reject(prev, from);
            return;
        }

        var match = prev;
        for (var i = skip; i < request.Entries.Count; i++)
        {
            var entry = request.Entries[i];
            Invariant.Check(entry.Index == match + 1, $"entry {entry.Index} of an append follows {match}");
            match = entry.Index;

            // Truncate only on a conflict. A later append may already have delivered entries beyond this request.
            if (log.Matches(entry.Index, entry.Term)) continue;
            if (entry.Index <= log.LastIndex) Truncate(entry.Index);
            log.Append(entry);
            if (entry.Kind == EntryKind.Config) membership.Adopt(entry);
        }

        log.CommitTo(Math.Min(request.LeaderCommit, match));
        Acknowledge(from, match);
    }

    public void Handle(Heartbeat heartbeat, NodeUid from)
    {
        roles.FollowLeader(from);
        if (priorities.NoteHighest((int)heartbeat.Priority)) timer.Restart();

        // The leader caps the commit index at what this replica acknowledged, but a suspect replica may have lost those entries.
        if (!suspicion.IsSuspect && Lacks(heartbeat.LeaderCommit, heartbeat.CommitTerm))
        {
            suspicion.Raise(new Suspicion(
                $"this node has acknowledged entry {heartbeat.LeaderCommit}, but its log lacks it: its data directory was restored from an old "
                    + "copy, or its disk has lost synced writes"));
        }

        if (!suspicion.IsSuspect) log.CommitTo(heartbeat.LeaderCommit);
        var asleep = heartbeat.Sleep != 0 && sleep.Agrees(heartbeat.LeaderCommit);

        // Report no priority while this replica cannot campaign or is far behind. A leadership transfer to it would only delay the group.
        var priority = eligibility.MayCampaign && Behind <= FarBehind ? priorities.Own : Progress.WouldNotCampaign;
        var response = new HeartbeatResponse { Inquiry = suspicion.Inquiry, Priority = (uint)(priority + 1), Asleep = asleep ? heartbeat.Sleep : 0 };
        if (suspicion.RemembersItsTerm)
        {
            response.ReadContext = heartbeat.ReadContext;
            support.Give(from, response);
            if (lease.TryGive(heartbeat)) response.SentAt = heartbeat.SentAt;
        }

        outbox.Send(outbox.NewMessage(from, response));
    }

    /// <summary>
    /// Handles an InstallSnapshot message. If <c>Done</c> is set, the whole snapshot has arrived and is durable in the snapshot store. Otherwise the
    /// message only counts as contact with the leader.
    /// </summary>
    public void Handle(InstallSnapshot install, NodeUid from)
    {
        roles.FollowLeader(from);
        if (install.Done) TakeSnapshot(install.Meta);
    }

    /// <summary>
    /// Accepts a leader's snapshot that is durable on this node. It contains committed state, so it is valid even if its sender is no longer the
    /// leader.
    /// </summary>
    public void TakeSnapshot(SnapshotMeta meta)
    {
        sleep.StayAwake();
        if (meta.Index > log.Committed) Install(meta);
        if (!roleState.Leader.IsNone && !roleState.IsLeader) Acknowledge(roleState.Leader, log.Committed);
    }

    /// <summary>
    /// Acknowledges that the local log matches the leader's up to <paramref name="match"/>. The response is sent once those entries are durable.
    /// </summary>
    void Acknowledge(NodeUid leader, ulong match) =>
        writes.Promise(outbox.NewMessage(leader, new AppendResponse { Success = true, MatchIndex = match }));

    /// <summary>Returns whether the log lacks a committed entry. An old copy of the log may have a replaced entry at that index.</summary>
    /// <param name="index">The index of the entry.</param>
    /// <param name="term">Its term, or 0 if the leader has compacted the entry or runs a release that does not send the term.</param>
    bool Lacks(ulong index, ulong term) => index > log.LastIndex || index > log.Committed && term != 0 && !log.Matches(index, term);

    void Reject(ulong prev, NodeUid from)
    {
        Invariant.Check(prev > log.Committed, $"the leader's log differs at {prev}, which is committed here (up to {log.Committed})");
        var response = new AppendResponse { RejectedIndex = prev, Inquiry = suspicion.Inquiry };
        if (log.TermAt(prev) is { } term)
        {
            response.ConflictTerm = term;
            response.ConflictIndex = log.FirstIndexOfTermAt(prev);
        }
        else
        {
            response.ConflictIndex = log.LastIndex + 1;
        }

        outbox.Send(outbox.NewMessage(from, response));
    }

    void Truncate(ulong from)
    {
        log.Truncate(from);
        writes.ReachAtMost(from - 1);
        membership.Truncate(from);
    }

    void Install(SnapshotMeta meta)
    {
        if (log.Matches(meta.Index, meta.Term))
        {
            // Section 7: the log already contains the snapshot's last entry, so the entries after it remain valid.
            if (roleState.IsLeader) leaderLog.CommitTo(meta.Index);
            else log.CommitTo(meta.Index);
            return;
        }

        Invariant.Check(!roleState.IsLeader, $"a leader's log does not hold {meta.Term}/{meta.Index}, which is committed");
        log.Reset(meta.Index, meta.Term);
        writes.ReachAtMost(meta.Index - 1);
        membership.Reset(meta);
        snapshot.Install(meta);
    }
}
