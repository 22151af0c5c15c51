using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace.Tests.Actors;

/// <summary>Tests the admission checks and their order, which clients can observe.</summary>
public sealed class RequestDispatcherTests
{
    static readonly NodeUid Self = new(1);
    static readonly RequestTarget Target = RequestTarget.OfKey("key");

    readonly KeyspaceState _state = new(Self);
    readonly DeadlineTokens _deadlines = new(new SetClock());
    readonly RequestDispatcher _dispatcher;

    public RequestDispatcherTests() => _dispatcher = new RequestDispatcher(_state, _deadlines);

    PartitionView Partition => _state.Map!.Find("key");

    [Fact]
    public void A_request_is_rejected_for_the_first_condition_that_does_not_hold()
    {
        Assert.Equal(ErrorCode.NotAMember, Write());
        Join();
        Assert.Equal(ErrorCode.NotLeader, Write());
        var group = AddReplica(maxBytes: 0);
        Assert.Equal(ErrorCode.NotLeader, Write());
        group.Role = RaftRole.Leader;
        Assert.Equal(ErrorCode.Overloaded, Write());
        AddReplica().Role = RaftRole.Leader;
        Assert.Null(Write());

        ErrorCode? Write() => _dispatcher.Admit(Target, needsMemory: true).Failure?.Code;
    }

    [Fact]
    public void A_follower_admits_a_read_even_when_its_partition_is_full()
    {
        Join();
        Assert.Equal(ErrorCode.NotLeader, _dispatcher.Admit(Target, anyReplica: true).Failure?.Code);
        AddReplica(maxBytes: 0);

        var admission = _dispatcher.Admit(Target, anyReplica: true);

        Assert.Null(admission.Failure);
        Assert.False(admission.IsLeader);
        Assert.Same(_state.Replica(Partition.Group), admission.Replica);
    }

    [Fact]
    public void A_wrong_target_is_reported_before_a_missing_replica()
    {
        Join();
        var keys = Enumerable.Range(0, 100).Select(i => $"key {i}");

        Assert.Equal(ErrorCode.InvalidArgument, _dispatcher.Admit(RequestTarget.Of(null)).Failure?.Code);
        Assert.Equal(ErrorCode.WrongPartition, _dispatcher.Admit(RequestTarget.OfId(99)).Failure?.Code);
        Assert.Equal(ErrorCode.WrongPartition, _dispatcher.Admit(Target with { OtherKeys = keys }).Failure?.Code);
        var moved = _dispatcher.Admit(Target with { SessionPartition = 99 }).Failure!;
        Assert.Equal((ErrorCode.WrongPartition, Partition.Id, _state.Map!.Version), (moved.Code, moved.Partition, moved.MapVersion));
    }

    [Theory]
    [InlineData(0, 5)]
    [InlineData(2, 2)]
    [InlineData(9, 5)]
    public void A_caller_can_shorten_the_timeout_but_not_extend_it(int secondsLeft, int expectedSeconds) => Assert.Equal(
        _deadlines.After(TimeSpan.FromSeconds(expectedSeconds)), _dispatcher.Deadline(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(secondsLeft)));

    void Join() => _state.Update(
        MembershipSnapshot.Empty(Self) with { Partitions = PartitionMapView.BuildFirst(2, 1, [Self]), Capability = Capabilities.Current });

    OnlyReplica AddReplica(long maxBytes = long.MaxValue)
    {
        var machine = new PartitionStateMachine(Partition.Id);
        var group = new OnlyReplica(machine);
        _state.Add(new PartitionReplica(Partition, group, machine, new KeyspaceOptions { MaxPartitionBytes = maxBytes }, TimeProvider.System));
        return group;
    }
}
