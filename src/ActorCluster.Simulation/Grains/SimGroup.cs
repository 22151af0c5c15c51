using ActorCluster.Keyspace.Batching;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Simulation.Groups;
using ActorCluster.Simulation.Histories;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>A simulated replica as the rest of its node sees it. Continuations run as separate steps, as on a real node.</summary>
sealed class SimGroup(SimNode node, SimReplica replica, GrainSimulationOptions options) : IReplicaGroup
{
    public GroupId Id => replica.Group;

    public GroupStatus Status
    {
        get
        {
            var core = replica.Core;
            return new GroupStatus(
                Id, core.Role, core.Term,
                core.Leader, core.CommitIndex, replica.AppliedIndex, core.FirstIndex, core.LastIndex, 0, 0, 0, core.Voters, replica.AppliedIndex,
                options.ReadyWhenElected ? core.Role == RaftRole.Leader : replica.LeaderReady, IsNeeded: true, IsLeftOut: false, IsForced: false);
        }
    }

    public Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct)
    {
        var ended = new TaskCompletionSource<ProposalResult>();
        var term = replica.Core.Term;
        if (options.TamperCommand is { } tamper)
            command = SharedEntry.Of(SharedEntry.CommandsOf(command).ConvertAll(one => tamper(UnsafeByteOperations.UnsafeWrap(one))));
        if (!replica.TryPropose(command, (outcome, entry, result) => node.After(0, () => ended.TrySetResult(Result(outcome, entry, term, result)))))
            return Task.FromResult(Result(OperationOutcome.NotExecuted, null, term, null));
        node.After(0, replica.Pump);
        if (options.AcknowledgesBatchesEarly && PartitionCommand.Parser.ParseFrom(command).Calls.Count > 0)
        {
            var entry = new Entry { Index = replica.Core.LastIndex, Term = term };
            var version = entry.Index + ((CheckedMachine)replica.Machine).Inner.Place.Numbering.VersionOffset;
            return Task.FromResult(Result(OperationOutcome.Ok, entry, term, new AppliedCommands(version, [new CommandReply { Version = version }])));
        }

        return Until(ended, ct);
    }

    public Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct)
    {
        var ended = new TaskCompletionSource<ReadResult<T>>();
        replica.Read(node.NextReadId(), confirmed =>
        {
            // Read now rather than when the reader resumes, because the state may have changed by then.
            var result = confirmed
                ? new ReadResult<T>(
                    true, read(((CheckedMachine)replica.Machine).Inner), replica.AppliedIndex, ErrorCode.None, replica.Core.Leader, "")
                : new ReadResult<T>(false, default, 0, ErrorCode.NoQuorum, replica.Core.Leader, "the read was not confirmed");
            node.After(0, () => ended.TrySetResult(result));
        });
        node.After(0, replica.Pump);
        return Until(ended, ct);
    }

    public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0) =>
        Task.FromResult(MembershipChange.Done);

    public void NoteLeftOut(ulong index)
    {
    }

    public void HandLeadershipTo(NodeUid voter)
    {
        replica.EnterCore().TransferLeadership(voter);
        node.After(0, replica.Pump);
    }

    public Task TransferLeadershipAsync(NodeUid voter)
    {
        var ended = new TaskCompletionSource();
        HandLeadershipTo(voter);
        Check(remainingMs: 1000);
        return ended.Task;

        void Check(int remainingMs)
        {
            if (replica.Core.Role != RaftRole.Leader || remainingMs == 0) ended.SetResult();
            else node.After(1000, () => Check(remainingMs - 1));
        }
    }

    ProposalResult Result(OperationOutcome outcome, Entry? entry, ulong term, object? value) => outcome switch
    {
        OperationOutcome.Ok =>
            new ProposalResult(ProposalOutcome.Committed, entry!.Index, entry.Term, value, ErrorCode.None, replica.Core.Leader, ""),
        OperationOutcome.NotExecuted => new ProposalResult(
            ProposalOutcome.NotExecuted, 0, term, null, ErrorCode.NotLeader, replica.Core.Leader, $"{node.Uid} does not lead group {Id}"),
        _ => new ProposalResult(
            ProposalOutcome.Unknown, 0, term, null, ErrorCode.NotLeader, replica.Core.Leader, $"{node.Uid} lost leadership of group {Id}"),
    };

    static Task<T> Until<T>(TaskCompletionSource<T> ended, CancellationToken ct)
    {
        if (ct.CanBeCanceled) ct.UnsafeRegister(_ => SimActors.WithoutContext(() => ended.TrySetCanceled(ct)), null);
        return ended.Task;
    }
}
