using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Tables.Tests;

/// <summary>The work and the space of nodes whose keys and grains are in files follow the change, and not the stored size.</summary>
public sealed class GrowthOnDiskTests
{
    const int Rows = 32;
    const int RowBytes = 128 * 1024;

    /// <summary>Each row is stored as a key and as a grain.</summary>
    const long DataBytes = 2L * Rows * RowBytes;

    readonly ObservedFiles _files = new();

    [Fact]
    public async Task A_split_copies_no_rows_and_survives_a_crash_at_each_step()
    {
        await using var cluster = await StartAsync(1);
        await FillAsync(cluster);
        var (read, written, images) = (_files.BytesRead, _files.BytesWritten, new List<string>());
        var steps = 0;
        _files.AtStep = () =>
        {
            // The first two steps are around the list of the files, and the later ones belong to the cleanup. PartitionsInFilesTests covers those.
            if (++steps is not (3 or 4)) return;
            if (steps == 4) (read, written) = (_files.BytesRead - read, _files.BytesWritten - written);
            images.Add($"{cluster.DataDirectory(0)}-{images.Count}");
            ObservedFiles.Copy(cluster.DataDirectory(0), images[^1]);
        };

        await SplitAsync(cluster, partition: 0);
        await AssertRowsAsync(cluster.Nodes[0], Rows);

        Assert.Equal(2, images.Count);
        Assert.InRange(read + written, 0, DataBytes / 20);
        foreach (var image in images)
        {
            await cluster.Nodes[0].DisposeAsync();
            cluster.Wipe(0);
            Directory.Move(image, cluster.DataDirectory(0));
            await cluster.StartNodeAsync(0);
            await SettledAsync(cluster, partitions: 2);
            await AssertRowsAsync(cluster.Nodes[0], Rows);
        }

        // Both halves release the other's rows, although neither gets another write.
        await UntilAsync(() => BytesOfFiles(cluster) is > DataBytes * 9 / 10 and < DataBytes * 14 / 10, () => $"{BytesOfFiles(cluster)} bytes");
    }

    [Fact]
    public async Task The_rows_in_memory_are_written_before_requests_wait_for_a_split()
    {
        await using var cluster = await StartAsync(2, options => options.RequestTimeout = WaitTimeout);
        await FillAsync(cluster);
        for (var n = 0; n < Rows; n++) await PutAsync(cluster.Nodes[0], n, BytesOf(n).ToByteArray());
        await UntilAsync(() => cluster.Nodes.Select(node => Partitions(node).Single().Status.AppliedIndex).Distinct().Count() == 1);
        int? partitionsAtFirstSnapshot = null;
        _files.AtStep = () => partitionsAtFirstSnapshot ??= cluster.Nodes[0].Membership.Current.Partitions!.Partitions.Count;

        await SplitAsync(cluster, partition: 0);

        Assert.Equal(1, partitionsAtFirstSnapshot);
        await AssertRowsAsync(cluster.Nodes[1], Rows);
    }

    [Fact]
    public async Task A_split_releases_the_databases_of_the_parent_without_a_restart()
    {
        await using var cluster = await StartAsync(1);
        await FillAsync(cluster);
        var parents = Directory.GetDirectories(Path.Combine(cluster.DataDirectory(0), "rows"));
        Assert.NotEmpty(parents);

        await SplitAsync(cluster, partition: 0);

        await UntilAsync(() => !parents.Any(Directory.Exists));
        await AssertRowsAsync(cluster.Nodes[0], Rows);
    }

    [Fact]
    public async Task Calls_execute_once_through_splits_and_replicas_on_disk_equal_one_in_memory()
    {
        await using var cluster = await StartAsync(3, options =>
        {
            (options.ReplicaCheckInterval, options.ReplicaCheckMegabytesPerSecond) = (TimeSpan.FromSeconds(1), 0);
            if (options.Name == "n3") options.KeysOn = options.GrainsOn = StatePlace.Memory;
        });
        await FillAsync(cluster);
        using var isEnough = new CancellationTokenSource();
        var writers = Enumerable.Range(0, 6).Select(writer => Task.Run(async () =>
        {
            // A lost, repeated or stale write would break the sequence of a counter that has only one caller.
            for (var count = 1L; !isEnough.IsCancellationRequested; count++)
                Assert.Equal(count, (await cluster.Nodes[writer % 3].Grains.CallAsync<Int64Value>("tally", $"{writer}", new Empty(), Soon)).Value);
        })).ToArray();

        await SplitAsync(cluster, partition: 0);
        await SplitAsync(cluster, partition: 1);
        await isEnough.CancelAsync();
        await Task.WhenAll(writers);

        foreach (var node in cluster.Nodes) await AssertRowsAsync(node, Rows);
        await UntilAsync(() => cluster.Nodes.All(node => node.Raft.OldestUnchecked == TimeSpan.Zero));
        Assert.All(cluster.Nodes.SelectMany(node => node.Groups), group => Assert.Null(group.Status.Divergence));
    }

    [Fact]
    public async Task Rows_that_compress_well_count_toward_a_split_with_their_full_size()
    {
        await using var cluster = await StartAsync(1, options => options.SplitMegabytes = 6);

        // No more than a quarter of the rows is ever in memory.
        for (var quarter = 1; quarter <= 4; quarter++)
        {
            for (var n = (quarter - 1) * Rows / 4; n < quarter * Rows / 4; n++) await PutAsync(cluster.Nodes[0], n, new byte[2 * RowBytes]);
            await SnapshotAsync(cluster.Nodes[0]);
        }

        Assert.InRange(BytesOfFiles(cluster), 1, DataBytes / 10);
        await SettledAsync(cluster, partitions: 2);
    }

    [Fact]
    public async Task Deleted_rows_release_their_space_without_another_write()
    {
        await using var cluster = await StartAsync(1);
        await FillAsync(cluster);
        for (var n = 2; n < Rows; n++)
        {
            Assert.Null((await cluster.Nodes[0].Kv.ExecuteAsync($"{n}", new KvRequest { Delete = new KvDelete { Key = $"{n}" } }, Soon)).Failure);
            await cluster.Nodes[0].Grains.CallAsync<Empty>("note", $"{n}", new BytesValue(), Soon); // A smaller state frees space too.
        }

        await UntilAsync(
            () => BytesOfFiles(cluster) is > 0 and < DataBytes / 8 && BytesOfFiles(cluster, "rows") < DataBytes / 8,
            () => $"snapshots {BytesOfFiles(cluster)}, databases {BytesOfFiles(cluster, "rows")}");

        await cluster.Nodes[0].DisposeAsync();
        await cluster.StartNodeAsync(0);
        await SettledAsync(cluster, partitions: 1);
        await AssertRowsAsync(cluster.Nodes[0], 2);
    }

    [Fact]
    public async Task A_new_replica_writes_the_rows_that_it_receives_only_into_their_files()
    {
        await using var cluster = await StartAsync(1, options => options.PlacementInterval = TimeSpan.FromMilliseconds(50));
        await FillAsync(cluster);
        var before = _files.BytesWritten;

        var added = await cluster.StartNodeAsync(1, node => node.Files(_files));
        await UntilAsync(() => Partitions(added).Any(group => group.Status is { SnapshotIndex: > 0 } status && status.Voters.Contains(added.Uid)));

        Assert.InRange(_files.BytesWritten - before, 0, DataBytes / 20);
        Assert.InRange(BytesOfFiles(cluster, node: 1), DataBytes, DataBytes * 21 / 20);
        await AssertRowsAsync(added, Rows);
    }

    [Fact]
    public async Task Many_small_replicas_move_to_files_when_together_they_exceed_the_limit_of_the_node()
    {
        // The cache leaves 1 MiB for rows in memory, and no replica reaches the size that would give it files of its own accord.
        await using var cluster = await StartAsync(1, options => (options.Partitions, options.CacheMegabytes) = (12, 4));
        for (var n = 0; n < Rows; n++) await PutAsync(cluster.Nodes[0], n, BytesOf(n).ToByteArray());

        await UntilAsync(() => BytesOfFiles(cluster) > Rows * RowBytes / 2, () => $"{BytesOfFiles(cluster)} bytes");
    }

    static void Notes(GrainKinds kinds) => kinds.Add<Note>("note").Add<Tally>("tally");

    static IReplicaGroup[] Partitions(ClusterNode node) => [.. node.Groups.Where(group => group.Id.Value >= GroupId.FirstPartition)];

    /// <summary>Returns the size of the row files in a directory of a node, or -1 if they changed meanwhile.</summary>
    static long BytesOfFiles(InProcessCluster cluster, string directory = "snapshots", int node = 0)
    {
        try
        {
            var files = new DirectoryInfo(Path.Combine(cluster.DataDirectory(node), directory)).GetFiles("*.sst", SearchOption.AllDirectories);
            return files.Sum(file => file.Length);
        }
        catch (IOException)
        {
            return -1;
        }
    }

    static ByteString BytesOf(int number)
    {
        var bytes = new byte[RowBytes];
        new Random(number).NextBytes(bytes);
        return ByteString.CopyFrom(bytes);
    }

    static async Task PutAsync(ClusterNode node, int number, byte[] value) => Assert.Null((await node.Kv.ExecuteAsync(
        $"{number}", new KvRequest { Put = new KvPut { Key = $"{number}", Value = ByteString.CopyFrom(value) } }, Soon)).Failure);

    static async Task FillAsync(InProcessCluster cluster)
    {
        for (var n = 0; n < Rows; n++)
        {
            await PutAsync(cluster.Nodes[0], n, BytesOf(n).ToByteArray());
            await cluster.Nodes[0].Grains.CallAsync<Empty>("note", $"{n}", new BytesValue { Value = BytesOf(n) }, Soon);
        }

        foreach (var node in cluster.Nodes) await SnapshotAsync(node);
        await UntilAsync(() => BytesOfFiles(cluster) >= DataBytes);
    }

    static Task SnapshotAsync(ClusterNode node) => UntilAsync(() =>
    {
        var behind = Partitions(node).Where(group => group.Status is var status && status.SnapshotIndex < status.CommitIndex).ToList();
        behind.ForEach(group => node.Raft.AskForSnapshot(group.Id));
        return behind.Count == 0;
    });

    static async Task AssertRowsAsync(ClusterNode node, int count)
    {
        for (var n = 0; n < count; n++)
        {
            Assert.Equal(BytesOf(n), (await node.Kv.ExecuteAsync($"{n}", new KvRequest { Get = new KvGet { Key = $"{n}" } }, Soon)).Value);
            Assert.Equal(BytesOf(n), (await node.Grains.CallAsync<BytesValue>("note", $"{n}", new Empty(), Soon)).Value);
        }

        // Each half still stores the rows of the other, and must not list them.
        await using var client = await ActorClusterClient.ConnectAsync([node.System.Address]);
        var keys = await client.Kv.ScanAsync(new(), Soon).Select(entry => entry.Key).ToListAsync(Soon);
        Assert.Equal(Enumerable.Range(0, count).Select(n => $"{n}").Order(StringComparer.Ordinal), keys);
    }

    static async Task SplitAsync(InProcessCluster cluster, uint partition)
    {
        var count = cluster.Nodes[0].Membership.Current.Partitions!.Partitions.Count;
        await using var client = await ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address]);
        await client.Admin.ChangePartitionAsync(new ChangePartition { Partition = partition }, Soon);
        await SettledAsync(cluster, count + 1);
    }

    static Task SettledAsync(InProcessCluster cluster, int partitions) => UntilAsync(() => cluster.Nodes.All(node =>
        node.Membership.Current.Partitions?.Partitions is { } all && all.Count == partitions && all.All(p => p.CarriedBy == 0 && p.Holders.Count == 0)
        && Partitions(node).Count(group => !group.Status.Leader.IsNone) == partitions));

    Task<InProcessCluster> StartAsync(int nodes, Action<ActorClusterOptions>? configure = null) => new ClusterBuilder(nodes).Partitions(1)
        .Kinds(Notes).Node(0, node => node.Files(_files)).Options(options =>
        {
            (options.KeysOn, options.GrainsOn) = (StatePlace.Disk, StatePlace.Disk);
            options.Raft = options.Raft with { KeepTailEntries = 0 };
        }).Options(configure).StartAsync();

    sealed class Note : ReplicatedGrain<BytesValue>
    {
        public Note()
        {
            On<BytesValue>(text =>
            {
                State.Value = text.Value;
                return new Empty();
            });
            OnRead<Empty>(_ => State);
        }
    }

    sealed class Tally : ReplicatedGrain<Int64Value>
    {
        public Tally() => On<Empty>(_ => new Int64Value { Value = ++State.Value });
    }
}
