using System.Reflection;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Raft.Actors;
using Google.Protobuf;

namespace ActorCluster.Tests.Upgrades.Release2c7ade7c;

/// <summary>Rejects the steps of a split, so that the data looks as if the nodes had stopped before them. It changes no command.</summary>
sealed class SplitHoldingGroup(IReplicaGroup inner, Task mayDivide) : IReplicaGroup
{
    const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    public GroupId Id => inner.Id;

    public GroupStatus Status => inner.Status;

    public static KeyspaceState KeyspaceOf(ClusterNode node) =>
        (KeyspaceState)typeof(ClusterNode).GetProperty("Keyspace", Private)!.GetValue(node)!;

    /// <summary>Returns whether a node has opened the new partition, whose first state the parent still holds.</summary>
    public static bool HoldsBothHalves(ClusterNode node) => KeyspaceOf(node).Replicas.ToList() is [_, _] replicas
        && replicas.Exists(replica => typeof(PartitionReplica).GetProperty("Carried", Private)!.GetValue(replica) is not null);

    /// <summary>Wraps the groups of a node. The release has no API for that, but its private members can no longer change.</summary>
    public static void Install(ClusterNode node, Task mayDivide)
    {
        var field = typeof(PartitionReplica).GetFields(Private).Single(f => f.FieldType == typeof(IReplicaGroup));
        foreach (var replica in KeyspaceOf(node).Replicas) field.SetValue(replica, new SplitHoldingGroup(replica.Group, mayDivide));
    }

    public Task<ProposalResult> ProposeAsync(ByteString command, CancellationToken ct) => IsHeld(command)
        ? Task.FromResult(new ProposalResult(ProposalOutcome.NotExecuted, 0, Status.Term, null, ErrorCode.NoQuorum, Status.Leader, ""))
        : inner.ProposeAsync(command, ct);

    public Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct) => inner.ReadAsync(read, ct);

    public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0) =>
        inner.ChangeMembersAsync(voters, learners, plan);

    public void NoteLeftOut(ulong index) => inner.NoteLeftOut(index);

    public void HandLeadershipTo(NodeUid voter) => inner.HandLeadershipTo(voter);

    bool IsHeld(ByteString bytes)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        return command.DropSplitOff is not null || (command.Split is not null && !mayDivide.IsCompleted) || command.Shared.Any(IsHeld);
    }
}
