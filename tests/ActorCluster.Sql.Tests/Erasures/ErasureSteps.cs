using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Raft.Checking;
using ActorCluster.Sql.Tests.Fixture;
using ActorCluster.Workflows;
using static ActorCluster.Sql.Tests.Erasures.Markers;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>The cluster, the steps and the checks that the tests of erasures share.</summary>
static class ErasureSteps
{
    public const string Ann = "ann-4711", Bob = "bob";

    public static Task<InProcessCluster> StartAsync(int nodes, Action<ActorClusterOptions> configure) => new ClusterBuilder(nodes).Partitions(2)
        .Kinds(AddKinds).Options(options =>
        {
            (options.BackupInterval, options.GrainsOn) = (TimeSpan.FromMilliseconds(200), StatePlace.Disk);
            options.DeadLetterAfter = TimeSpan.FromSeconds(1);
            configure(options);
        }).StartAsync();

    public static void AddKinds(GrainKinds kinds) => kinds
        .Add<PersonGrain>("person").Add<ClerkGrain>("clerk").Add<DiaryGrain>("diary").Add<DiaryGrain>("order")
        .AddWorkflows(() => new LabelWorkflow());

    public static async Task ExpectEqualChecksumsAsync(InProcessCluster cluster)
    {
        foreach (var group in cluster.Nodes[0].Keyspace.Replicas.Select(replica => replica.Partition.Group))
        {
            var reads = await UntilAsync(
                () => Task.WhenAll(cluster.Nodes.Select(node => node.Raft.Find(group)!.ReadAsync(machine => machine.Capture(), Soon))),
                all => Array.TrueForAll(all, read => read.Ok && read.Value!.AppliedIndex == all[0].Value!.AppliedIndex));
            Assert.Single(reads.Select(read => StateHasher.Of(read.Value!, _ => { })).Distinct());
        }
    }

    /// <summary>The subscribers outgrow the topic's state.</summary>
    public static async Task SubscribeToLargeTopicAsync(ActorClusterClient client)
    {
        foreach (var readers in Enumerable.Range(0, 1_000).Chunk(100))
            await Task.WhenAll(readers.Select(number => client.SubscribeAsync("large", client.Person($"reader{number}"), Soon)));
        await client.SubscribeAsync("large", client.Person(Ann), Soon);
    }

    /// <summary>Only a replica with enough rows has files.</summary>
    public static async Task SnapshotAsync(InProcessCluster cluster, ActorClusterClient client, StatePlace place)
    {
        foreach (var numbers in Enumerable.Range(0, Sweep.Size("ERASURE_BALLAST", usual: 40, large: 400)).Chunk(40))
            await Task.WhenAll(numbers.Select(number => client.Person($"ballast{number}").Write(new string('.', 100_000))));
        foreach (var (number, node) in cluster.Nodes.Index())
        {
            await UntilAsync(() =>
            {
                foreach (var replica in node.Keyspace.Replicas) node.Raft.AskForSnapshot(replica.Partition.Group);
                var files = FilesWith(Marker, Path.Combine(cluster.DataDirectory(number), "snapshots"));
                return files.Exists(file => file.EndsWith(place == StatePlace.Disk ? ".sst" : ".snapshot", StringComparison.Ordinal));
            });
        }
    }

    public static async Task ExpectRestoreAsync(IBackupPlace backup, DateTimeOffset? at, Func<ActorClusterClient, Task> expect)
    {
        await using var cluster = await StartAsync(1, _ => { });
        await using var client = await cluster.ConnectAsync();
        await client.Backups.RestoreWithOptionsAsync(backup, new RestoreOptions { At = at }, ct: Soon);
        await expect(client);
        Assert.Empty(FilesWith(Marker, cluster.DataDirectory(0)));
        Assert.NotEmpty(FilesWith(OtherMarker, cluster.DataDirectory(0)));
    }
}
