using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;
using ActorCluster.Raft;
using ActorCluster.Raft.Actors;
using Google.Protobuf;

namespace ActorCluster.Tests.Upgrades.ReleaseCa740df6;

/// <summary>
/// Rejects the proposals that would end a prepared transaction, so that the data looks as if the nodes had crashed during its commit.
/// It changes no command.
/// </summary>
sealed class UnresolvingGroup(IReplicaGroup inner, ConcurrentQueue<GrainCommand> proposed) : IReplicaGroup
{
    /// <summary>The transactions of grains whose identities have this prefix get no decision either.</summary>
    public const string Undecided = "undecided";

    const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    public GroupId Id => inner.Id;

    public GroupStatus Status => inner.Status;

    public static KeyspaceState KeyspaceOf(ClusterNode node) =>
        (KeyspaceState)typeof(ClusterNode).GetProperty("Keyspace", Private)!.GetValue(node)!;

    /// <summary>Wraps the groups of a node. The release has no API for that, but its private members can no longer change.</summary>
    public static void Install(ClusterNode node, ConcurrentQueue<GrainCommand> proposed)
    {
        var field = typeof(PartitionReplica).GetFields(Private).Single(f => f.FieldType == typeof(IReplicaGroup));
        foreach (var replica in KeyspaceOf(node).Replicas) field.SetValue(replica, new UnresolvingGroup(replica.Group, proposed));
    }

    public Task<ProposalResult> ProposeAsync(ByteString command, CancellationToken ct)
    {
        var parts = PartsOf(command).ToList();
        if (parts.Exists(EndsTransaction))
            return Task.FromResult(new ProposalResult(ProposalOutcome.NotExecuted, 0, Status.Term, null, ErrorCode.NoQuorum, Status.Leader, ""));
        foreach (var part in parts.Where(part => part.Part == "grains")) proposed.Enqueue(GrainCommand.Parser.ParseFrom(part.Payload));
        return inner.ProposeAsync(command, ct);
    }

    public Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct) => inner.ReadAsync(read, ct);

    public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0) =>
        inner.ChangeMembersAsync(voters, learners, plan);

    public void NoteLeftOut(ulong index) => inner.NoteLeftOut(index);

    public void HandLeadershipTo(NodeUid voter) => inner.HandLeadershipTo(voter);

    static IEnumerable<PartCommand> PartsOf(ByteString bytes)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        return command.Part is { } part ? [part] : command.Shared.SelectMany(PartsOf);
    }

    static bool EndsTransaction(PartCommand part)
    {
        if (part.Part == "tables") return TableCommand.Parser.ParseFrom(part.Payload).Decide is not null;
        var step = GrainCommand.Parser.ParseFrom(part.Payload).Transaction;
        if (step?.Commit is null) return step?.Resolve is not null;
        return step.Grains.Any(grain => grain.Turn.Identity.StartsWith(Undecided, StringComparison.Ordinal));
    }
}
