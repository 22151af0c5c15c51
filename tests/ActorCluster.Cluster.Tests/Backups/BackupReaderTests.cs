using ActorCluster.Client;
using ActorCluster.Client.Backups;

namespace ActorCluster.Cluster.Tests.Backups;

public sealed class BackupReaderTests
{
    /// <summary>A backup ends by reading several files concurrently. If each kept its thread, the process's calls would have none.</summary>
    [Fact]
    public async Task Other_work_gets_the_thread_between_two_pieces_of_a_file()
    {
        await using var cluster = await new ClusterBuilder().Partitions(1).StartAsync();
        await using var client = await ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address]);
        for (var i = 0; i < 8; i++) await client.Kv.PutAsync($"k{i}", new byte[256 * 1024], ct: Soon);
        var place = new BackupFolder(cluster.DataDirectory(1));
        var part = (await client.Backups.TakeAsync(place, ct: Soon)).Parts.Single();
        var oneThread = new TaskFactory(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);

        var (pieces, delayed) = await oneThread.StartNew(async () =>
        {
            var (read, waited, other) = (0, 0, Task.CompletedTask);
            await foreach (var piece in BackupReader.PiecesAsync(place, part, Soon))
            {
                read++;
                if (!other.IsCompleted) waited++;
                other = oneThread.StartNew(piece.CalculateSize);
            }

            return (read, waited);
        }).Unwrap();

        Assert.True(pieces > 8);
        Assert.Equal(0, delayed);
    }
}
