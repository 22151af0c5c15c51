using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Google.Protobuf;
using Proto;
using Proto.Cluster;
using Proto.Remote;

namespace ActorCluster.Cluster.Tests;

/// <summary>
/// Tests leaving members, and a member removed while it is running, on complete nodes. The class of the same name in the process tests covers this
/// under load with real processes.
/// </summary>
public class LeavingTests
{
    /// <summary>The member's replicas never start to move, so the cluster needs it for the whole test.</summary>
    [Fact]
    public async Task A_draining_member_leads_nothing_and_resumes_when_the_drain_is_canceled()
    {
        await using var cluster = await new ClusterBuilder(3).Options(options =>
        {
            options.PlacementInterval = TimeSpan.FromHours(1);
            options.LeaderBalanceAfter = TimeSpan.FromMilliseconds(200);
            options.OnStop = StopMeaning.Leave;
        }).StartAsync();
        var (asked, leaver) = (cluster.Nodes[0], cluster.Nodes[1]);
        await UntilAsync(() => leaver.Groups.Any(Leads));
        await asked.DecideLeaveAsync("n2", stay: false, Soon);
        await leaver.SeesAsync("n2", MemberState.Leaving);
        await UntilAsync(() => !leaver.Groups.Any(Leads));
        await asked.SeesAsync("n2", MemberState.Leaving);
        Assert.Contains("replicas have not begun to move", asked.Members().Members_.Single(m => m.Name == "n2").Note, StringComparison.Ordinal);

        await asked.DecideLeaveAsync(leaver.System.Address, stay: true, Soon);
        await leaver.SeesAsync("n2", MemberState.Up);
        await UntilAsync(() => leaver.Groups.Any(Leads));
        Assert.False(leaver.Left.IsCompleted);

        var nobody = await Assert.ThrowsAsync<MembershipException>(() => asked.DecideLeaveAsync("n9", stay: false, Soon));
        Assert.Equal(ErrorCode.NotFound, nobody.Failure.Code);

        // A failed node stops without leaving, because it could not transfer anything.
        leaver.System.EventStream.Publish(new HostActorFailed("test", new IOException("a disk failed")));
        await leaver.PrepareStopAsync(Soon);
        Assert.Equal(MemberState.Up, (await AllDecidedAsync(leaver)).Find(leaver.Uid)!.CommittedState);
    }

    [Fact]
    public async Task A_node_that_leaves_on_stop_is_no_longer_a_member_afterward()
    {
        await using var cluster = await new ClusterBuilder(3).Options(options =>
        {
            options.PlacementInterval = TimeSpan.FromMilliseconds(50);
            options.OnStop = StopMeaning.Leave;
        }).StartAsync();
        await cluster.Nodes[1].PrepareStopAsync(Soon);
        Assert.Equal("left", await cluster.Nodes[1].Left.WaitAsync(Soon));
        await cluster.Nodes[1].StopAsync();
        await cluster.Nodes[0].KnowsAsync(m => m.Find(cluster.Nodes[1].Uid) is { State: MemberState.Removed, HasLeft: true });
    }

    /// <summary>The node's leave request is dropped, as when the coordinator group has lost its majority.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leave_on_stop_falls_back_to_a_stop_on_timeout_or_failure(bool fails)
    {
        await using var cluster = await new ClusterBuilder().InMemory().Partitions(1).DefaultTimeouts().Setup(LongestStopTests.DropLeaveRequests)
            .Options(options => (options.OnStop, options.LeaveTimeout) = (StopMeaning.Leave, fails ? TimeSpan.FromHours(1) : TimeSpan.FromSeconds(1)))
            .StartAsync();
        var node = cluster.Node;
        var prepared = node.PrepareStopAsync(CancellationToken.None);
        if (fails) node.System.EventStream.Publish(new HostActorFailed("test", new IOException("a disk failed")));
        await prepared.WaitAsync(Soon);
        Assert.False(node.Left.IsCompleted);
    }

    [Fact]
    public async Task G8_A_member_that_is_removed_while_it_lives_is_back_as_another_incarnation_and_its_old_activations_are_dead()
    {
        await using var cluster = await new ClusterBuilder(3).StartAsync();
        var (removed, other) = (cluster.Nodes[2], cluster.Nodes[0]);
        await UntilAsync(() => removed.Groups.Any(g => g.Id.Value >= GroupId.FirstPartition && Leads(g)));
        var (identity, old) = await ActivatedAtAsync(other, removed);
        var incarnation = removed.Membership.Incarnation;
        var blocked = false;
        removed.System.EventStream.Subscribe<MemberBlocked>(member => blocked |= member.MemberId == removed.System.Id);

        // Commit the removal that the end of the grace period would cause.
        await DecideAsync(cluster, new RemoveDecision { Uid = removed.Uid.Value, Incarnation = incarnation, Reason = "unreachable for 30 s" });
        await other.KnowsAsync(m => m.Find(removed.Uid) is { State: MemberState.Up } back && back.Incarnation > incarnation);
        await removed.SeesAsync("n3", MemberState.Up);

        await Assert.ThrowsAsync<DeadLetterException>(() => other.System.Root.RequestAsync<CounterValue>(old, new CounterGet(), Soon));
        Assert.Equal(2, (await removed.Grains.CallAsync<CounterValue>("counter", identity, new CounterAdd { Amount = 1 }, Soon)).Value);
        Assert.False(blocked, "the engine shuts down a system that it takes for blocked");
    }

    /// <summary>Returns an identity whose activation is on the given node, and its PID.</summary>
    static async Task<(string Identity, PID Activation)> ActivatedAtAsync(ClusterNode asker, ClusterNode host)
    {
        for (var i = 0; ; i++)
        {
            var identity = $"x{i}";
            await asker.Grains.CallAsync<CounterValue>("counter", identity, new CounterAdd { Amount = 1 }, Soon);
            if (await asker.Cluster.GetAsync(identity, "counter", Soon) is { } pid && pid.Address == host.System.Address) return (identity, pid);
        }
    }

    static async Task DecideAsync(InProcessCluster cluster, RemoveDecision remove)
    {
        var command = new CoordinatorCommand { ClusterId = cluster.Nodes[0].Membership.ClusterId, Remove = remove }.ToByteString();
        await UntilAsync(async () =>
        {
            foreach (var node in cluster.Nodes)
                if ((await node.Membership.Coordinator!.ReplicateAsync(command, Soon)).Value is CoordinatorResult { Ok: true }) return true;
            return false;
        });
    }

    /// <summary>
    /// Waits until the node's member table has caught up with the coordinator. The response to a no-op decision gives the view to wait for.
    /// </summary>
    static async Task<MembershipSnapshot> AllDecidedAsync(ClusterNode node)
    {
        var decided = await node.DecideLeaveAsync("n1", stay: true, Soon);
        await node.KnowsAsync(members => members.View >= decided.View);
        return node.Membership.Current;
    }

    static bool Leads(IReplicaGroup group) => group.Status.Role == RaftRole.Leader;
}
