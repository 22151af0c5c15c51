using System.Collections.Concurrent;
using ActorCluster.Keyspace;
using ActorCluster.Raft;
using Proto;

namespace ActorCluster.Cluster.Tests;

/// <summary>On a busy machine, the partition host can see that a replica leads before it handles the events of that replica's election.</summary>
public sealed class LateLeadershipEventsTests
{
    [Fact]
    public async Task The_events_of_an_election_that_is_already_won_do_not_restart_the_leadership()
    {
        await using var cluster = await new ClusterBuilder().Partitions(1).StartAsync();
        var node = cluster.Nodes[0];
        var partition = node.Keyspace.Map!.Partitions[0];
        await UntilAsync(() => node.Keyspace.Replica(partition.Group)?.Group.Status.LeaderReady == true);
        var term = node.Keyspace.Replica(partition.Group)!.Group.Status.Term;
        var grain = PID.FromAddress(node.System.Address, KeyspaceState.KvGrainId(partition, term));
        await UntilAsync(() => node.System.ProcessRegistry.Get(grain) is ActorProcess);
        var ended = new ConcurrentQueue<PartitionLeadership>();
        node.System.EventStream.Subscribe<PartitionLeadership>(leadership => !leadership.Leads, ended.Enqueue);

        var host = PID.FromAddress(node.System.Address, PartitionHost.ActorName);
        node.System.Root.Send(host, new GroupLeadershipChanged(partition.Group, RaftRole.PreCandidate, term - 1, default, LeaderReady: false));
        node.System.Root.Send(host, new GroupLeadershipChanged(partition.Group, RaftRole.Candidate, term, default, LeaderReady: false));
        node.System.Root.Send(host, new GroupLeadershipChanged(partition.Group, RaftRole.Leader, term, node.Uid, LeaderReady: false));
        node.System.Root.Send(host, new GroupLeadershipChanged(partition.Group, RaftRole.Leader, term, node.Uid, LeaderReady: true));
        await Task.WhenAny(node.System.Root.RequestAsync<Touched>(host, new Touch(), Soon), node.Failed);

        Assert.Empty(ended);
        Assert.False(node.Failed.IsCompleted);
    }
}
