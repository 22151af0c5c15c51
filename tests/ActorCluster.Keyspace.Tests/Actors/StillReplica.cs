using ActorCluster.Protocol;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests.Actors;

/// <summary>A follower in an idle group.</summary>
sealed class StillReplica(GroupId id) : IReplicaGroup
{
    public GroupId Id => id;

    public bool IsLeftOut { get; init; }

    public long SnapshotBytes { get; init; }

    public GroupStatus Status => new(
        id, RaftRole.Follower, Term: 1, NodeUid.None, CommitIndex: 1, AppliedIndex: 1, FirstIndex: 1, LastIndex: 1, LogBytes: 0, SnapshotIndex: 0,
        SnapshotBytes, Voters: [], AppliedEntries: 1, LeaderReady: false, IsNeeded: false, IsLeftOut, IsForced: false);

    public Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct) =>
        throw new InvalidOperationException("unexpected proposal");

    public Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct) =>
        throw new InvalidOperationException("unexpected read");

    public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0) =>
        Task.FromResult(MembershipChange.NotLeader);

    public void NoteLeftOut(ulong index)
    {
    }

    public void HandLeadershipTo(NodeUid voter)
    {
    }
}
