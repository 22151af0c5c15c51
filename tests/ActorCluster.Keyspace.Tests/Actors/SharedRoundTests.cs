using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests.Actors;

public sealed class SharedRoundTests
{
    static readonly NodeUid Self = new(1);

    readonly PartitionStateMachine _machine = new(0);
    readonly KeyspaceState _cluster = new(Self);
    readonly SteppedLeader _group;
    readonly PartitionReplica _replica;

    public SharedRoundTests()
    {
        var map = PartitionMapView.BuildFirst(1, 1, [Self]);
        _cluster.Update(MembershipSnapshot.Empty(Self) with { Partitions = map, Capability = Capabilities.Current });
        _group = new SteppedLeader(_machine);
        _replica = new PartitionReplica(_cluster.Map!.Find("key"), _group, _machine, new KeyspaceOptions(), TimeProvider.System)
        {
            Cluster = _cluster,
            IsSingleThreaded = true,
        };
    }

    [Fact]
    public async Task Writes_that_arrive_during_a_commit_share_the_next_entry()
    {
        var writes = Enumerable.Range(0, 5).Select(i => Put($"key {i}")).ToArray();

        await _group.RunAsync();

        Assert.Equal([1UL, 2, 3, 4, 5], (await Task.WhenAll(writes)).Select(write => write.Index));
        Assert.Equal(2UL, _machine.AppliedIndex);
    }

    [Theory]
    [InlineData(KeyspaceLimits.RequestsPerRound, 1)]
    [InlineData(8, KeyspaceLimits.BytesPerRound / 8)]
    [InlineData(1, KeyspaceLimits.SharedCommandBytes)]
    public void A_full_round_and_a_large_command_do_not_wait(int writes, int bytes)
    {
        for (var i = 0; i < writes; i++) _ = Put("key", i == 0 ? 1 : bytes);
        Assert.Equal(1, _group.Pending);

        _ = Put("key", bytes);

        Assert.Equal(2, _group.Pending);
    }

    [Fact]
    public async Task A_deadline_withdraws_a_waiting_write_and_leaves_a_proposed_one_unknown()
    {
        using var deadline = new CancellationTokenSource();
        var (proposed, waiting, other) = (Put("proposed", ct: deadline.Token), Put("waiting", ct: deadline.Token), Put("other"));

        await deadline.CancelAsync();
        await _group.RunAsync();

        Assert.Equal(OutcomeKind.Unknown, (await proposed).Failure?.Outcome);
        Assert.Equal(OutcomeKind.NotExecuted, (await waiting).Failure?.Outcome);
        Assert.Null((await other).Failure);
        Assert.Null(_machine.Find("waiting"));
    }

    [Fact]
    public async Task A_new_term_rejects_the_waiting_writes_and_does_not_wait_for_the_old_entry()
    {
        var (_, old) = (Put("proposed"), Put("old"));

        _group.Term++;
        _ = Put("new");

        Assert.Equal(2, _group.Pending);
        Assert.Equal(ErrorCode.NotLeader, (await old).Failure?.Code);
    }

    Task<(CommandReply? Reply, Failure? Failure, ulong Index)> Put(string key, int bytes = 1, CancellationToken ct = default)
    {
        var request = new KvRequest { Put = new KvPut { Key = key, Value = ByteString.CopyFrom(new byte[bytes]) } };
        return _replica.ProposeSharedAsync(Commands.Of(request, null, 1), ct).AsTask();
    }

    /// <summary>A leader that commits only when the test lets it.</summary>
    sealed class SteppedLeader(IStateMachine machine) : IReplicaGroup
    {
        readonly Queue<Action> _pending = new();

        public GroupId Id => new(GroupId.FirstPartition);

        public ulong Term { get; set; } = 1;

        public int Pending => _pending.Count;

        public GroupStatus Status => new StillReplica(Id).Status with { Role = RaftRole.Leader, Term = Term };

        /// <summary>Ends rounds until none is left, and returns their number. Without a synchronization context, continuations run inline.</summary>
        public Task<int> RunAsync() => Task.Run(() =>
        {
            var rounds = 0;
            for (; _pending.TryDequeue(out var next); rounds++) next();
            return rounds;
        });

        public Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct) => Later(() =>
        {
            var entry = new Entry { Index = machine.AppliedIndex + 1, Term = Term, Payload = command };
            return new ProposalResult(ProposalOutcome.Committed, entry.Index, Term, machine.Apply(entry), ErrorCode.None, Self, "");
        });

        public Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct) => throw new NotSupportedException();

        public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan) =>
            throw new NotSupportedException();

        public void NoteLeftOut(ulong index) => throw new NotSupportedException();

        public void HandLeadershipTo(NodeUid voter) => throw new NotSupportedException();

        Task<T> Later<T>(Func<T> result)
        {
            var ended = new TaskCompletionSource<T>();
            _pending.Enqueue(() => ended.SetResult(result()));
            return ended.Task;
        }
    }
}
