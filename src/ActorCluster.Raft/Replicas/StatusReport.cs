using ActorCluster.Protocol.Raft;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Raft.Replicas;

/// <summary>Publishes the replica's status to the rest of the node, and remembers the last published values.</summary>
sealed class StatusReport(
    RaftHost host,
    RaftNode core,
    ReplicaGroup handle,
    ReplicaContext surroundings,
    OwnDivergence divergence,
    SnapshotGrowth growth,
    EntryApplier applying,
    ILogger logger)
{
    GroupLeadershipChanged _leadership = new(core.Group, core.Role, core.Term, core.Leader, LeaderReady: false);
    GroupConfig? _config;
    bool _isAsleep;
    bool _isSuspect = core.IsSuspect;

    /// <summary>Updates the status and then publishes events, in that order, because subscribers may read the status.</summary>
    public void Update()
    {
        // The no-op is the first entry of the term, so any applied entry of this term means that the no-op has been applied.
        var leaderReady = core.Role == RaftRole.Leader && core.TermAt(core.AppliedIndex) == core.Term;
        var wasLeftOut = handle.Status.IsLeftOut;
        handle.Status = new GroupStatus(
            core.Group, core.Role, core.Term, core.Leader, core.CommitIndex, core.AppliedIndex, core.FirstIndex, core.LastIndex,
            core.LogBytes, core.Snapshot?.Index ?? 0, growth.SnapshotBytes, core.Voters, applying.Count, leaderReady, core.IsNeeded, core.IsLeftOut,
            core.Config.Forced, core.Suspicion, core.IsAsleep)
        {
            Divergence = divergence.Finding,
            IsDiverged = divergence.IsOwn,
            Behind = core.Behind,
            KeptLogBytes = core.KeptLogBytes,
        };
        NoteMembers(wasLeftOut);
        NoteTrust();
        NoteSleep();
        if ((_leadership.Role, _leadership.Term, _leadership.Leader, _leadership.LeaderReady) == (core.Role, core.Term, core.Leader, leaderReady))
            return;
        _leadership = new GroupLeadershipChanged(core.Group, core.Role, core.Term, core.Leader, leaderReady);
        surroundings.Publish(_leadership);
    }

    /// <summary>An operator needs only the winner of an election, and not even that of a sole voter.</summary>
    public void LogLeadership()
    {
        var level = core is { Role: RaftRole.Leader, Voters: not [_] } ? LogLevel.Information : LogLevel.Debug;
        RaftLogging.LeadershipChanged(logger, level, core.Group, core.Role, core.Term, core.Leader);
    }

    void NoteMembers(bool wasLeftOut)
    {
        if (ReferenceEquals(_config, core.Config) && wasLeftOut == core.IsLeftOut) return;
        _config = core.Config;
        handle.Peers = RaftHost.PeersIn(core);
        host.Watch.MembersChanged();
    }

    void NoteTrust()
    {
        if (_isSuspect && !core.IsSuspect) RaftLogging.Trusted(logger, core.Group, core.Leader);
        if (!_isSuspect && core.Suspicion is { } suspicion) RaftLogging.Suspect(logger, core.Group, suspicion);
        _isSuspect = core.IsSuspect;
    }

    void NoteSleep()
    {
        if (core.IsAsleep == _isAsleep) return;
        _isAsleep = core.IsAsleep;
        surroundings.Publish(new GroupSleepChanged(core.Group, core.IsAsleep));
    }
}
