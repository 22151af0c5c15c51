using ActorCluster.Client.Backups;

namespace ActorCluster.Cluster.Tests.Joining;

/// <summary>An empty node that hears from no member forms a second cluster, which serves only as long as the first has no quorum.</summary>
public sealed class SecondClusterTests
{
    [Fact]
    public async Task A_restored_cluster_serves_next_to_a_surviving_node_and_stops_once_the_older_cluster_has_a_quorum()
    {
        await using var grown = await Growth.FirstNode.StartAsync();
        var id = await grown.GrowAsync(3);
        var backup = new BackupFolder(grown.DataDirectory(0) + "-backup");
        await using (var client = await grown.ConnectAsync(node: 0)) await client.Backups.TakeAsync(backup);
        await Task.WhenAll(grown.Nodes.Select(node => node.StopAsync()));
        grown.Wipe(0);

        var first = await grown.StartNodeAsync(0);
        await first.Joined.WaitAsync(Soon);
        var survivor = await grown.StartNodeAsync(1, Growth.Listening);
        await UntilAsync(() => survivor.Membership.Quarantined.Count > 0);
        await using (var client = await grown.ConnectAsync(node: 0)) await client.Backups.RestoreAsync(backup);
        Assert.Equal(Growth.Value, await Growth.ReadAsync(first));
        await grown.AddNodeAsync(Growth.Listening);
        Assert.False(first.Failed.IsCompleted);

        await grown.StartNodeAsync(2, Growth.Listening);
        foreach (var node in new[] { first, grown.Nodes[3] })
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => node.Failed.WaitAsync(Soon));
            Assert.Contains($"older cluster {id}", failure.Message, StringComparison.Ordinal);
            await node.StopAsync();
        }

        // A supervisor's restart must not serve the second cluster again, even for a moment.
        var rejected = await Assert.ThrowsAnyAsync<Raft.Storage.StorageException>(() => grown.StartNodeAsync(0, Growth.Listening));
        Assert.Contains($"older cluster {id}", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(Growth.Value, await Growth.ReadAsync(survivor));
    }
}
