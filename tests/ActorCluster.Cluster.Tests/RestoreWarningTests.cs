using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cluster.Tests;

public sealed class RestoreWarningTests : IDisposable
{
    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-restore-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_restore_that_holds_back_messages_and_reminders_is_a_warning_until_it_ends()
    {
        await using var cluster = await new ClusterBuilder().InMemory().Partitions(2).StartAsync();
        var node = cluster.Nodes[0];
        await using var client = await ActorClusterClient.ConnectAsync([node.System.Address]);
        for (var i = 0; i < 20; i++) await client.Grains.CallAsync<CounterValue>("counter", $"c{i}", new CounterAdd { Amount = 1 });
        var place = new PausingFolder(new BackupFolder(_folder.FullName));
        await client.Backups.TakeAsync(place);

        // The first restore counts the reads, and the second one pauses before the last of them.
        var reads = 0;
        place.BeforeRead = () => Task.FromResult(Interlocked.Increment(ref reads));
        await client.Backups.RestoreAsync(place);
        place.BeforeRead = () => Interlocked.Decrement(ref reads) == 0 ? node.WarnsAsync("restore of a backup") : Task.CompletedTask;
        await client.Backups.RestoreAsync(place);
        Assert.Equal(0, reads);
        await node.StopsWarningAsync("restore of a backup");
    }

    sealed class PausingFolder(IBackupPlace folder) : IBackupPlace
    {
        public Func<Task> BeforeRead { get; set; } = static () => Task.CompletedTask;

        public ValueTask<Stream> CreateAsync(string name, CancellationToken ct) => folder.CreateAsync(name, ct);

        public async ValueTask<Stream> OpenAsync(string name, CancellationToken ct)
        {
            await BeforeRead();
            return await folder.OpenAsync(name, ct);
        }

        public ValueTask<bool> ExistsAsync(string name, CancellationToken ct) => folder.ExistsAsync(name, ct);
    }
}
