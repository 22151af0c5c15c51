using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using Proto;

namespace ActorCluster.Keyspace.Tests.Actors;

public class OpeningTests
{
    static readonly NodeUid Self = new(1);
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>A starting node may become leader of its first partitions while it is still loading the last ones.</summary>
    [Fact]
    public async Task While_a_large_replica_is_being_opened_those_before_it_serve()
    {
        await using var system = new ActorSystem();
        var options = new KeyspaceOptions();
        var state = new KeyspaceState(Self);
        var (service, router) = Requests.Of(state, options);
        var map = PartitionMapView.BuildFirst(3, 1, [Self]);
        var groups = map.Partitions.Select(p => new GroupId(p.Group)).ToArray();
        using var read = new ManualResetEventSlim();
        var store = new ReplicaStore(
            (group, _, _) =>
            {
                if (group == groups[1]) read.Wait(Patience);
                return new StillReplica(group);
            },
            _ => true, _ => Task.CompletedTask);
        var led = new TaskCompletionSource<PartitionLeadership>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.EventStream.Subscribe<PartitionLeadership>(leadership => led.TrySetResult(leadership));
        var host = PartitionHost.Spawn(system, new PartitionHost.Services(
            state, store, _ => { }, service, router, _ => [], options, TimeProvider.System));

        system.Root.Send(host, MembershipSnapshot.Empty(Self) with { Partitions = map });
        await system.Root.RequestAsync<Touched>(host, new Touch()).WaitAsync(Patience); // the host is processing messages
        system.EventStream.Publish(new GroupLeadershipChanged(groups[0], RaftRole.Leader, Term: 4, Self, LeaderReady: true));

        var leadership = await led.Task.WaitAsync(Patience);
        Assert.Equal((groups[0], 4ul, true), (leadership.Partition.Group, leadership.Term, leadership.Leads));
        Assert.Equal(
            (true, false, false),
            (state.Replica(groups[0]) is not null, state.Replica(groups[1]) is not null, state.Replica(groups[2]) is not null));

        read.Set();
        using var soon = new CancellationTokenSource(Patience);
        while (groups.Any(g => state.Replica(g) is null)) await Task.Delay(5, soon.Token);
    }
}
