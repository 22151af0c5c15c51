using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests.Actors;

/// <summary>A replica of a shared, committed log. It applies entries only on the test's request, or to complete a proposal or a read.</summary>
sealed class LaggingGroup(List<Entry> log, PartitionStateMachine machine) : IReplicaGroup
{
    ulong _ledTerm;

    public GroupId Id => new(GroupId.FirstPartition);

    public GroupStatus Status => new StillReplica(Id).Status with
    {
        Role = Leads ? RaftRole.Leader : RaftRole.Follower,
        Term = Term,
        LeaderReady = Leads && machine.AppliedTerm == Term,
    };

    /// <summary>Gets or sets what happens once, between a read and the moment at which its caller continues.</summary>
    public Func<Task>? AfterRead { get; set; }

    ulong Term => log.Count == 0 ? 0 : log[^1].Term;

    bool Leads => _ledTerm > 0 && _ledTerm == Term;

    /// <summary>Wins an election without applying anything.</summary>
    public void Elect() => log.Add(new Entry { Index = (ulong)log.Count + 1, Term = _ledTerm = Term + 1, Kind = EntryKind.NoOp });

    /// <summary>Applies entries and returns the result of the last one.</summary>
    public object? Apply(int atMost = int.MaxValue)
    {
        object? result = null;
        for (; atMost > 0 && machine.AppliedIndex < (ulong)log.Count; atMost--) result = machine.Apply(log[(int)machine.AppliedIndex]);
        return result;
    }

    public Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct)
    {
        if (!Leads) return Task.FromResult(new ProposalResult(ProposalOutcome.NotExecuted, 0, 0, null, ErrorCode.NotLeader, NodeUid.None, ""));
        log.Add(new Entry { Index = (ulong)log.Count + 1, Term = Term, Kind = EntryKind.Command, Payload = command });
        return Task.FromResult(new ProposalResult(ProposalOutcome.Committed, (ulong)log.Count, Term, Apply(), ErrorCode.None, NodeUid.None, ""));
    }

    public async Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct)
    {
        Apply();
        var result = new ReadResult<T>(true, read(machine), machine.AppliedIndex, ErrorCode.None, NodeUid.None, "");
        (var pause, AfterRead) = (AfterRead, null);
        if (pause is not null) await pause();
        return result;
    }

    public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0) =>
        Task.FromResult(MembershipChange.Done);

    public void NoteLeftOut(ulong index)
    {
    }

    public void HandLeadershipTo(NodeUid voter)
    {
    }
}
