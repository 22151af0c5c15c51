using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Raft.Checking;
using ActorCluster.Sql.Tests.Fixture;
using ActorCluster.Workflows;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>The cluster, the markers and the checks that the tests of erasures share.</summary>
static class ErasureCluster
{
    public const string Ann = "ann-4711", Bob = "bob";

    /// <summary>The markers share no sequence with anything else, so a compressed file still has them in one piece.</summary>
    public const string Marker = "QZXJKWVYQJZKXWQV", OtherMarker = "HGFMPBHUGMFPUBHM", LaterMarker = "DTCNRLSDNTLRCSLD";

    public static Task<InProcessCluster> StartAsync(int nodes, Action<ActorClusterOptions> configure) => InProcessCluster.StartAsync(
        nodes, AddKinds, options =>
        {
            (options.Partitions, options.BackupInterval, options.GrainsOn) = (2, TimeSpan.FromMilliseconds(200), StatePlace.Disk);
            options.DeadLetterAfter = TimeSpan.FromSeconds(1);
            configure(options);
        });

    public static void AddKinds(GrainKinds kinds) => kinds
        .Add<PersonGrain>("person").Add<ClerkGrain>("clerk").Add<DiaryGrain>("diary").Add<DiaryGrain>("order")
        .AddWorkflows(() => new LabelWorkflow());

    public static Task<ActorClusterClient> ConnectAsync(InProcessCluster cluster) =>
        ActorClusterClient.ConnectAsync(cluster.Addresses, new() { RequestTimeout = WaitTimeout });

    public static async Task RestartAsync(InProcessCluster cluster, int node)
    {
        await cluster.Nodes[node].DisposeAsync();
        cluster.Nodes[node] = await cluster.StartNodeAsync(node, AddKinds);
        await cluster.Nodes[node].Joined.WaitAsync(WaitTimeout);
    }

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
        await using var client = await ConnectAsync(cluster);
        await client.Backups.RestoreWithOptionsAsync(backup, new RestoreOptions { At = at }, ct: Soon);
        await expect(client);
        Assert.Empty(FilesWith(Marker, cluster.DataDirectory(0)));
        Assert.NotEmpty(FilesWith(OtherMarker, cluster.DataDirectory(0)));
    }

    public static List<string> FilesWith(string marker, string folder) =>
        [.. Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Where(file => Holds(file, Encoding.UTF8.GetBytes(marker)))];

    static bool Holds(string path, byte[] marker)
    {
        try
        {
            if (new FileInfo(path).Length == 0 || Path.GetFileName(path) == "lock") return false;
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            var content = new byte[file.Length];
            return content.AsSpan(0, file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false)).IndexOf(marker) >= 0;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    }
}
