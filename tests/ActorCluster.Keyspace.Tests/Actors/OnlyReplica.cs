using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests.Actors;

/// <summary>A single-replica group that commits immediately.</summary>
sealed class OnlyReplica(PartitionStateMachine machine) : IReplicaGroup
{
    public GroupId Id => new(GroupId.FirstPartition);

    public RaftRole Role { get; set; } = RaftRole.Follower;

    public GroupStatus Status => new StillReplica(Id).Status with { Role = Role, LeaderReady = Role == RaftRole.Leader };

    public Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct)
    {
        var entry = new Entry { Index = machine.AppliedIndex + 1, Term = 1, Kind = EntryKind.Command, Payload = command };
        return Task.FromResult(
            new ProposalResult(ProposalOutcome.Committed, entry.Index, 1, machine.Apply(entry), ErrorCode.None, new NodeUid(1), ""));
    }

    public Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct) =>
        Task.FromResult(new ReadResult<T>(true, read(machine), machine.AppliedIndex, ErrorCode.None, new NodeUid(1), ""));

    public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0) =>
        Task.FromResult(MembershipChange.Done);

    public void NoteLeftOut(ulong index)
    {
    }

    public void HandLeadershipTo(NodeUid voter)
    {
    }
}
