using ActorCluster.Client;
using ActorCluster.Client.Backups;

namespace ActorCluster.Cluster.Tests.Joining;

/// <summary>An empty node that hears from no member forms a second cluster, which serves only as long as the first has no quorum.</summary>
public sealed class SecondClusterTests
{
    [Fact]
    public async Task A_restored_cluster_serves_next_to_a_surviving_node_and_stops_once_the_older_cluster_has_a_quorum()
    {
        await using var grown = await GrownCluster.StartAsync(3);
        var backup = new BackupFolder(grown.Cluster.DataDirectory(0) + "-backup");
        await using (var client = await ConnectAsync(grown.Nodes[0])) await client.Backups.TakeAsync(backup);
        await Task.WhenAll(grown.Nodes.Select(node => node.StopAsync()));
        grown.Cluster.Wipe(0);

        var first = await grown.StartAgainAsync(0, listens: false);
        await first.Joined.WaitAsync(Soon);
        var survivor = await grown.StartAgainAsync(1);
        await UntilAsync(() => survivor.Membership.Quarantined.Count > 0);
        await using (var client = await ConnectAsync(first)) await client.Backups.RestoreAsync(backup);
        Assert.Equal(GrownCluster.Value, await GrownCluster.ReadAsync(first));
        grown.Nodes.Add(await grown.Cluster.StartNodeAsync(3));
        await grown.Nodes[3].Joined.WaitAsync(Soon);
        Assert.False(first.Failed.IsCompleted);

        await grown.StartAgainAsync(2);
        foreach (var node in new[] { first, grown.Nodes[3] })
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => node.Failed.WaitAsync(Soon));
            Assert.Contains($"older cluster {grown.Id}", failure.Message, StringComparison.Ordinal);
            await node.StopAsync();
        }

        // A supervisor's restart must not serve the second cluster again, even for a moment.
        var rejected = await Assert.ThrowsAnyAsync<Raft.Storage.StorageException>(() => grown.StartAgainAsync(0));
        Assert.Contains($"older cluster {grown.Id}", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(GrownCluster.Value, await GrownCluster.ReadAsync(survivor));
    }

    static Task<ActorClusterClient> ConnectAsync(ClusterNode node) =>
        ActorClusterClient.ConnectAsync([node.System.Address], new() { RequestTimeout = WaitTimeout });
}
