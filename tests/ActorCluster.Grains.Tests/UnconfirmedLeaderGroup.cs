using ActorCluster.Protocol;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>A real replica whose leadership confirmations fail for as long as the test requires.</summary>
sealed class UnconfirmedLeaderGroup(IReplicaGroup inner) : IReplicaGroup
{
    public bool IsInDoubt { get; set; }

    /// <summary>Completed by the next read, which throws.</summary>
    public TaskCompletionSource? Throws { get; set; }

    public GroupId Id => inner.Id;

    public GroupStatus Status => inner.Status;

    public Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct) => inner.ReplicateAsync(command, ct);

    public Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct)
    {
        if (Throws is { } told)
        {
            Throws = null;
            told.SetResult();
            throw new InvalidOperationException("thrown on purpose");
        }

        return IsInDoubt
            ? Task.FromResult(new ReadResult<T>(false, default, 0, ErrorCode.NotLeader, NodeUid.None, "in doubt on purpose"))
            : inner.ReadAsync(read, ct);
    }

    public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0) =>
        inner.ChangeMembersAsync(voters, learners, plan);

    public void NoteLeftOut(ulong index) => inner.NoteLeftOut(index);

    public void HandLeadershipTo(NodeUid voter) => inner.HandLeadershipTo(voter);
}
