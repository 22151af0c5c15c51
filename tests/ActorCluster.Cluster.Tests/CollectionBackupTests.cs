using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cluster.Tests;

/// <summary>Tests a durable collection that is larger than a state, on a node that keeps its grains on disk.</summary>
public sealed class CollectionBackupTests : IDisposable
{
    const int Pages = 40;

    static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-collections-").FullName;

    [Fact]
    public async Task A_collection_on_disk_survives_a_restart_a_backup_and_repeated_restores()
    {
        var backup = new BackupFolder(Path.Combine(_folder, "backup"));
        await using (var source = await StartAsync(Path.Combine(_folder, "data"), partitions: 1))
        {
            for (var i = 0; i < Pages; i++) await source.Nodes[0].Grains.CallAsync<Empty>("book", "a", new Int32Value());
            await source.Nodes[0].StopAsync();
            await source.StartNodeAsync(0);
            await using var reader = await ConnectAsync(source);
            Assert.Equal(Pages, await CountAsync(reader));
            await reader.Backups.TakeAsync(backup);
        }

        await using var target = await StartAsync(ActorClusterOptions.InMemory, partitions: 3);
        await using var client = await ConnectAsync(target);
        for (var round = 0; round < 2; round++)
        {
            await client.Backups.RestoreAsync(backup);
            Assert.Equal(Pages, await CountAsync(client));
            await client.Grains.CallAsync<Empty>("book", "a", new Int32Value());
            Assert.Equal(Pages + 1, await CountAsync(client));
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    static Task<InProcessCluster> StartAsync(string data, int partitions) => new ClusterBuilder().Partitions(partitions).RequestTimeout(Patience)
        .Kinds(AddKinds).Options(options =>
        {
            options.DataDirectory = data;
            (options.GrainsOn, options.Raft) = (StatePlace.Disk, options.Raft with { SnapshotEntries = 15 });
        }).StartAsync();

    static Task<ActorClusterClient> ConnectAsync(InProcessCluster cluster) =>
        ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address], new() { RequestTimeout = Patience });

    static async Task<int> CountAsync(ActorClusterClient client) => (await client.Grains.CallAsync<Int32Value>("book", "a", new Empty())).Value;

    static void AddKinds(GrainKinds kinds) => kinds.Add<BookGrain>("book");

    sealed class BookGrain : ReplicatedGrain<Empty>
    {
        public BookGrain()
        {
            var pages = GetList<string>("pages");
            On<Int32Value>(_ => pages.Add(TextOf(pages.Count)));
            OnRead<Empty>(_ => new Int32Value { Value = pages.Where((text, number) => text == TextOf(number)).Count() });
        }

        static string TextOf(int page) => $"{page}".PadRight(60_000, '.');
    }
}
