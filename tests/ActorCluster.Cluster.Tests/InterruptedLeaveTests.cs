using ActorCluster.Membership;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

/// <summary>Nodes whose process ends while they are leaving, and that are started again.</summary>
public class InterruptedLeaveTests
{
    [Fact]
    public async Task A_restart_cancels_the_leaves_that_a_stop_began_and_restores_all_replicas()
    {
        await using var cluster = await new ClusterBuilder(3)
            .Options(options => (options.OnStop, options.PlacementInterval) = (StopMeaning.Leave, TimeSpan.FromMilliseconds(50))).StartAsync();
        var put = new KvRequest { Put = new KvPut { Key = "a", Value = ByteString.CopyFromUtf8("kept") } };
        Assert.Null((await cluster.Nodes[0].Kv.ExecuteAsync("a", put, Soon)).Failure);

        // The last member cannot leave, so it exits immediately. The other two wait for it to take their replicas until they are killed.
        await cluster.Nodes[2].StopAsync();
        using var kill = new CancellationTokenSource();
        var stops = Task.WhenAll(cluster.Nodes.Take(2).Select(node => node.PrepareStopAsync(kill.Token)));
        await cluster.Nodes[0].KnowsAsync(members => members.Partitions!.Partitions.All(p => p.Replicas.Count == 1));
        await kill.CancelAsync();
        await stops;
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));

        for (var i = 0; i < 3; i++) await cluster.StartNodeAsync(i);
        var restored = Task.WhenAll(cluster.Nodes.Select(node => node.KnowsAsync(IsFullyReplicated)));
        await Task.WhenAny([restored, .. cluster.Nodes.Select(node => node.Left)]);
        Assert.DoesNotContain(cluster.Nodes, node => node.Left.IsCompleted);
        await restored;
        var read = await cluster.Nodes[1].Kv.ExecuteAsync("a", new KvRequest { Get = new KvGet { Key = "a" } }, Soon);
        Assert.Equal("kept", read.Value.ToStringUtf8());

        static bool IsFullyReplicated(MembershipSnapshot members) =>
            members.Members.Values.Count(m => m is { State: MemberState.Up, Incarnation: > 1 }) == 3
            && members.CoordinatorVoters.Length == 3
            && members.Partitions!.Partitions.All(p => p is { Replicas.Count: 3, Holders.Count: 0 });
    }

    [Fact]
    public async Task A_node_whose_leave_completed_joins_at_its_next_start_and_can_leave_again()
    {
        await using var cluster = await new ClusterBuilder(2).Partitions(1)
            .Options(options => (options.OnStop, options.PlacementInterval) = (StopMeaning.Leave, TimeSpan.FromMilliseconds(50))).StartAsync();
        await LeaveAsync();
        await cluster.StartNodeAsync(1);
        await cluster.Nodes[1].Joined.WaitAsync(Soon);
        await LeaveAsync();

        async Task LeaveAsync()
        {
            await cluster.Nodes[1].PrepareStopAsync(Soon);
            Assert.True(cluster.Nodes[1].Left.IsCompletedSuccessfully);
            await cluster.Nodes[1].StopAsync();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leave_that_an_operator_ordered_resumes_after_a_restart(bool isOrderedBeforeTheStop)
    {
        var placement = TimeSpan.FromHours(1);
        await using var cluster = await new ClusterBuilder(2).Partitions(1)
            .Options(options => (options.OnStop, options.PlacementInterval) = (StopMeaning.Leave, placement)).StartAsync();
        if (isOrderedBeforeTheStop) await DrainAsync();
        using var kill = new CancellationTokenSource();
        var stop = cluster.Nodes[1].PrepareStopAsync(kill.Token);
        await cluster.Nodes[1].SeesAsync("n2", MemberState.Leaving);
        if (!isOrderedBeforeTheStop) await DrainAsync();
        await kill.CancelAsync();
        await stop;
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));

        placement = TimeSpan.FromMilliseconds(50);
        for (var i = 0; i < 2; i++) await cluster.StartNodeAsync(i);
        await cluster.Nodes[0].KnowsAsync(members => members.Find(cluster.Nodes[1].Uid) is { HasLeft: true });

        async Task DrainAsync()
        {
            await cluster.Nodes[0].DecideLeaveAsync("n2", stay: false, Soon);
            await cluster.Nodes[1].SeesAsync("n2", MemberState.Leaving);
        }
    }
}
