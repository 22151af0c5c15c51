using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>A single-replica group that commits and applies every proposal immediately.</summary>
sealed class SoloGroup(GroupId id, NodeUid self, IStateMachine machine) : IReplicaGroup
{
    public GroupId Id => id;

    /// <summary>The term, which increases each time leadership is lost and regained.</summary>
    public ulong Term { get; set; } = 1;

    public GroupStatus Status => new(
        id, RaftRole.Leader, Term, self, machine.AppliedIndex, machine.AppliedIndex, 1, machine.AppliedIndex, 0, 0, 0, [self], machine.AppliedIndex,
        LeaderReady: true, IsNeeded: true, IsLeftOut: false, IsForced: false);

    public Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct)
    {
        var entry = new Entry { Index = machine.AppliedIndex + 1, Term = Term, Kind = EntryKind.Command, Payload = command };
        return Task.FromResult(new ProposalResult(ProposalOutcome.Committed, entry.Index, Term, machine.Apply(entry), ErrorCode.None, self, ""));
    }

    public Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct) =>
        Task.FromResult(new ReadResult<T>(true, read(machine), machine.AppliedIndex, ErrorCode.None, self, ""));

    public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0) =>
        Task.FromResult(MembershipChange.Done);

    public void NoteLeftOut(ulong index)
    {
    }

    public void HandLeadershipTo(NodeUid voter)
    {
    }
}
