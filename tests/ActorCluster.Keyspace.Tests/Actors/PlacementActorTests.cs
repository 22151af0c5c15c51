using System.Collections.Immutable;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using Proto;

namespace ActorCluster.Keyspace.Tests.Actors;

public class PlacementActorTests
{
    /// <summary>Each node has at most one replica, which is balanced; only its zone makes the fourth node a better choice.</summary>
    [Fact]
    public async Task Members_report_their_zones_and_replicas_are_spread_over_them()
    {
        var members = Enumerable.Range(1, 4).Select(i => Up((ulong)i, zone: i < 4 ? "a" : "b")).ToImmutableSortedDictionary(m => m.Uid, m => m);
        var map = PartitionMapView.BuildFirst(1, 3, [new(1), new(2), new(3)]);
        var snapshot = new MembershipSnapshot(new NodeUid(1), "c", 1, members, [], map);
        var proposed = new TaskCompletionSource<PartitionMapCommand>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var system = new ActorSystem();
        system.Root.Spawn(Props.FromProducer(() => new PlacementActor(new PlacementActor.Services(
            () => snapshot,
            () => true,
            (command, _) =>
            {
                proposed.TrySetResult((PartitionMapCommand)command);
                return Task.CompletedTask;
            },
            new PlacementOptions(),
            TimeSpan.FromMilliseconds(10),
            TimeProvider.System))));
        var plan = (await proposed.Task.WaitAsync(TimeSpan.FromSeconds(60))).Map;
        Assert.Contains(4ul, plan.Partitions[0].Replicas);
        Assert.Equal(3, plan.Partitions[0].Replicas.Count);
    }

    /// <summary>This node did not observe the partitions while another node led the coordinator.</summary>
    [Fact]
    public async Task A_reelected_coordinator_waits_as_long_before_merging_as_a_new_one()
    {
        var map = new PartitionMapPart();
        map.Apply(new PartitionMapCommand { Map = PartitionMapView.BuildFirst(1, 1, [new(1)]) });
        map.Apply(new PartitionMapCommand { Split = new PlanSplit { Partition = 0, Generation = 1 } });
        map.Apply(new PartitionMapCommand { Settled = new ReplicasSettled { Partition = 1, ReplicasVersion = 1, Index = 5 } });
        var members = ImmutableSortedDictionary<NodeUid, Member>.Empty.Add(new NodeUid(1), Up(1, "a"));
        var snapshot = new MembershipSnapshot(new NodeUid(1), "c", 1, members, [], map.Partitions, Capabilities.Current);
        var (clock, looked, leads) = (new SetClock(), new SemaphoreSlim(0), true);
        var proposed = new TaskCompletionSource<PartitionMapCommand>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var system = new ActorSystem();
        var actor = system.Root.Spawn(Props.FromProducer(() => new PlacementActor(new PlacementActor.Services(
            () => snapshot,
            () =>
            {
                looked.Release();
                return Volatile.Read(ref leads);
            },
            (command, _) =>
            {
                proposed.TrySetResult((PartitionMapCommand)command);
                return Task.CompletedTask;
            },
            new PlacementOptions(),
            TimeSpan.FromMilliseconds(10),
            clock)
        { Merges = new MergePolicy(new MergePolicyOptions { IdleMs = 1000 }, mostBytes: 100) })));
        system.Root.Send(actor, new PartitionLoads { Partitions = { new PartitionLoad { Partition = 0 }, new PartitionLoad { Partition = 1 } } });

        await LookAsync();
        Volatile.Write(ref leads, false);
        await LookAsync();
        clock.Now += TimeSpan.FromHours(1);
        Volatile.Write(ref leads, true);
        await LookAsync();
        Assert.False(proposed.Task.IsCompleted);
        clock.Now += TimeSpan.FromSeconds(1);
        Assert.Equal(0u, (await proposed.Task.WaitAsync(TimeSpan.FromSeconds(60))).Merge.Partition);

        // Each check starts with this call, so two checks are complete by the third call.
        async Task LookAsync()
        {
            while (looked.Wait(0))
            {
            }

            for (var asked = 0; asked < 3; asked++) Assert.True(await looked.WaitAsync(TimeSpan.FromSeconds(60)));
        }
    }

    static Member Up(ulong uid, string zone) =>
        new(new NodeUid(uid), new NodeInfo { Uid = uid, Zone = zone }, MemberState.Up, MemberState.Up, false, 1, 1, "");
}
