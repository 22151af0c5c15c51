using ActorCluster.Keyspace.Actors;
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

namespace ActorCluster.Tests;

/// <summary>Members that are to leave, and one that was removed while it lives: whole nodes. Under load, with real processes: the tests of the same name there.</summary>
public class LeavingTests
{
    static CancellationToken Soon => new CancellationTokenSource(TimeSpan.FromSeconds(60)).Token;

    /// <summary>Its replicas never begin to move, so that it is needed for as long as the test takes.</summary>
    [Fact]
    public async Task A_member_that_is_drained_leads_nothing_and_takes_its_place_again_when_it_is_to_stay()
    {
        await using var cluster = await InProcessCluster.StartAsync(3, configure: options =>
        {
            options.PlacementInterval = TimeSpan.FromHours(1);
            options.LeaderBalanceAfter = TimeSpan.FromMilliseconds(200);
            options.OnStop = StopMeaning.Leave;
        });
        var (asked, leaver) = (cluster.Nodes[0], cluster.Nodes[1]);
        await UntilAsync(() => leaver.Groups.Any(Leads));
        await asked.DecideLeaveAsync("n2", stay: false, Soon);
        await InProcessCluster.SeesAsync(leaver, "n2", MemberState.Leaving);
        await UntilAsync(() => !leaver.Groups.Any(Leads));
        await InProcessCluster.SeesAsync(asked, "n2", MemberState.Leaving);
        Assert.Contains("replicas have not begun to move", asked.Members().Members_.Single(m => m.Name == "n2").Note, StringComparison.Ordinal);

        await asked.DecideLeaveAsync(leaver.System.Address, stay: true, Soon);
        await InProcessCluster.SeesAsync(leaver, "n2", MemberState.Up);
        await UntilAsync(() => leaver.Groups.Any(Leads));
        Assert.False(leaver.Left.IsCompleted);

        var nobody = await Assert.ThrowsAsync<MembershipException>(() => asked.DecideLeaveAsync("n9", stay: false, Soon));
        Assert.Equal(ErrorCode.NotFound, nobody.Failure.Code);

        // One that has failed stops without a leave: it could hand nothing over.
        leaver.System.EventStream.Publish(new HostActorFailed("test", new IOException("a disk failed")));
        await leaver.PrepareStopAsync(Soon);
        Assert.Equal(MemberState.Up, (await AllDecidedAsync(leaver)).Find(leaver.Uid)!.CommittedState);
    }

    [Fact]
    public async Task A_node_whose_stop_is_a_leave_is_a_member_no_more_when_it_stops()
    {
        await using var cluster = await InProcessCluster.StartAsync(3, configure: options =>
        {
            options.PlacementInterval = TimeSpan.FromMilliseconds(50);
            options.OnStop = StopMeaning.Leave;
        });
        await cluster.Nodes[1].PrepareStopAsync(Soon);
        Assert.Equal("left", await cluster.Nodes[1].Left.WaitAsync(Soon));
        await cluster.Nodes[1].StopAsync();
        await InProcessCluster.KnowsAsync(cluster.Nodes[0], m => m.Find(cluster.Nodes[1].Uid) is { State: MemberState.Removed, HasLeft: true });
    }

    /// <summary>Nobody hears that the node wants to leave: as when the coordinator group has lost its majority.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stop_that_is_a_leave_goes_on_as_a_stop_when_its_time_is_over_or_the_node_fails(bool fails)
    {
        var address = Ports.TakeAddresses(1);
        var options = new ActorClusterOptions
        {
            Name = "n1",
            Listen = address[0],
            Seeds = address,
            Expect = 1,
            DataDirectory = ActorClusterOptions.InMemory,
            Partitions = 1,
            OnStop = StopMeaning.Leave,
            LeaveTimeout = fails ? TimeSpan.FromHours(1) : TimeSpan.FromSeconds(1),
        };
        await using var node = new ClusterNode(options, new ClusterNodeSetup
        {
            ConfigureSystem = config => config.WithConfigureProps(props => props.WithReceiverMiddleware(
                next => (context, envelope) => envelope.Message is LeaveRequest ? Task.CompletedTask : next(context, envelope))),
        });
        await node.StartAsync();
        await node.Joined.WaitAsync(Soon);
        var prepared = node.PrepareStopAsync(CancellationToken.None);
        if (fails) node.System.EventStream.Publish(new HostActorFailed("test", new IOException("a disk failed")));
        await prepared.WaitAsync(Soon);
        Assert.False(node.Left.IsCompleted);
    }

    [Fact]
    public async Task G8_A_member_that_is_removed_while_it_lives_is_back_as_another_incarnation_and_its_old_activations_are_dead()
    {
        await using var cluster = await InProcessCluster.StartAsync(3);
        var (removed, other) = (cluster.Nodes[2], cluster.Nodes[0]);
        await UntilAsync(() => removed.Groups.Any(g => g.Id.Value >= GroupId.FirstPartition && Leads(g)));
        var (identity, old) = await ActivatedAtAsync(other, removed);
        var incarnation = removed.Membership.Incarnation;
        var blocked = false;
        removed.System.EventStream.Subscribe<MemberBlocked>(member => blocked |= member.MemberId == removed.System.Id);

        // What the grace period would bring.
        await DecideAsync(cluster, new RemoveDecision { Uid = removed.Uid.Value, Incarnation = incarnation, Reason = "unreachable for 30 s" });
        await InProcessCluster.KnowsAsync(other, m => m.Find(removed.Uid) is { State: MemberState.Up } back && back.Incarnation > incarnation);
        await InProcessCluster.SeesAsync(removed, "n3", MemberState.Up);

        await Assert.ThrowsAsync<DeadLetterException>(() => other.System.Root.RequestAsync<CounterValue>(old, new CounterGet(), Soon));
        Assert.Equal(2, (await removed.Grains.CallAsync<CounterValue>("counter", identity, new CounterAdd { Amount = 1 }, Soon)).Value);
        Assert.False(blocked, "the engine shuts down a system that it takes for blocked");
    }

    /// <summary>An identity whose activation is on a node, and its PID.</summary>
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
        while (true)
        {
            foreach (var node in cluster.Nodes)
                if ((await node.Membership.Coordinator!.ProposeAsync(command, Soon)).Value is CoordinatorResult { Ok: true }) return;
        }
    }

    /// <summary>A node's table lags behind the coordinator. A decision that changes nothing is answered with the view that it has to reach.</summary>
    static async Task<MembershipSnapshot> AllDecidedAsync(ClusterNode node)
    {
        var decided = await node.DecideLeaveAsync("n1", stay: true, Soon);
        await InProcessCluster.KnowsAsync(node, members => members.View >= decided.View);
        return node.Membership.Current;
    }

    static bool Leads(Raft.Actors.IReplicaGroup group) => group.Status.Role == RaftRole.Leader;

    static async Task UntilAsync(Func<bool> reached)
    {
        var ct = Soon;
        using var again = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!reached()) await again.WaitForNextTickAsync(ct);
    }
}
