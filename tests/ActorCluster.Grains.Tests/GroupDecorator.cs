using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>Passes everything to a real group, so that a test overrides only what it disturbs.</summary>
abstract class GroupDecorator(IReplicaGroup inner) : IReplicaGroup
{
    public GroupId Id => inner.Id;

    public GroupStatus Status => inner.Status;

    public static IEnumerable<GrainCommand> GrainCommandsOf(ByteString entry) => PartitionCommand.Parser.ParseFrom(entry) switch
    {
        { Part: { Part: GrainStatePart.PartName } part } => [GrainCommand.Parser.ParseFrom(part.Payload)],
        var command => command.Shared.SelectMany(GrainCommandsOf),
    };

    public virtual Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct) => inner.ReplicateAsync(command, ct);

    public Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct) => inner.ReadAsync(read, ct);

    public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0) =>
        inner.ChangeMembersAsync(voters, learners, plan);

    public void NoteLeftOut(ulong index) => inner.NoteLeftOut(index);

    public virtual void HandLeadershipTo(NodeUid voter) => inner.HandLeadershipTo(voter);
}
