using System.Net;
using System.Text;
using System.Text.Json;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Client;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Sql.Tests.Fixture;
using Google.Protobuf.WellKnownTypes;
using static ActorCluster.Sql.Tests.Erasures.ErasureSteps;
using static ActorCluster.Sql.Tests.Erasures.Markers;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>The nodes rewrite their files after an erasure, also after a fault.</summary>
[Collection(TestServers.Name)]
public sealed class ErasureCleanupTests(TestServers servers)
{
    [Fact]
    public async Task Erasures_share_a_cleanup_that_covers_a_split_and_a_restart_does_not_repeat_it()
    {
        await using var cluster = await StartAsync(1, _ => { });
        await using var client = await cluster.ConnectAsync();
        await client.Person(Ann).Register(Marker);
        await client.PublishAsync("announcements", new StringValue { Value = Marker }, Soon);
        await client.Person(Bob).Register(OtherMarker);
        await SnapshotAsync(cluster, client, StatePlace.Disk);
        foreach (var partition in cluster.Nodes[0].Keyspace.Map!.Partitions.ToList())
            await Commands.SucceedsAsync("--seeds", cluster.Addresses[0], "partitions", "split", $"{partition.Id}");
        for (var i = 0; i < Sweep.Size("ERASURES", usual: 10, large: 1_000); i++)
            await client.Repair.EraseAsync(new() { Identity = $"ballast{i}", Kinds = { "person" } }, Soon);
        Assert.Equal([1ul], SegmentsOf(cluster));

        await Commands.SucceedsAsync("--seeds", cluster.Addresses[0], "topics", "clear", "announcements");
        Assert.Contains(await client.Access.AuditAsync(ct: Soon), entry => entry.What == "clear topic 'announcements'");
        var output = await Commands.SucceedsAsync("--seeds", cluster.Addresses[0], "erase", Ann, "--kind", "person", "--topic", "purchases", "--now");
        Assert.Contains("These nodes have rewritten their files: n1", output, StringComparison.Ordinal);
        Assert.Empty(FilesWith(Marker, cluster.DataDirectory(0)));
        var segment = Assert.Single(SegmentsOf(cluster));
        Assert.InRange(segment, 2ul, 3ul);

        await cluster.RestartAsync(0);
        Assert.Equal(OtherMarker, await client.Person(Bob).Read());
        await UntilAsync(() => cluster.Nodes[0].Keyspace.Replicas.All(replica => replica.CleanVersion > 0));
        Assert.Equal([segment], SegmentsOf(cluster));

        await Commands.SucceedsAsync("--seeds", cluster.Addresses[0], "partitions", "merge", "0");
        await UntilAsync(() => cluster.Nodes[0].Keyspace.Replicas.ToList() is { Count: 3 } all && all.TrueForAll(each => each.CleanVersion > 0));
    }

    [Fact]
    public async Task A_diverged_replica_loses_the_erased_bytes_and_a_restart_still_repairs_it()
    {
        await using var cluster = await StartAsync(3, options => (options.Partitions, options.ReplicaCheckInterval) = (1, TimeSpan.FromSeconds(1)));
        await using var client = await cluster.ConnectAsync();
        await client.Person(Ann).Register(Marker);
        await client.Person(Bob).Register(OtherMarker);
        var odd = cluster.Nodes.FindIndex(node => GroupOf(node).Status.Role == RaftRole.Follower);
        var bob = GrainRows.Of(GrainStatePart.KeyOf("person", Bob));
        await UntilAsync(async () => (await GroupOf(cluster.Nodes[odd]).ReadAsync(LoseBob, Soon)).Ok);
        await WriteUntilAsync(isDiverged: true);

        var receipt = await client.Repair.EraseAsync(new() { Identity = Ann, Kinds = { "person" }, Topics = { "purchases" }, Now = true }, Soon);
        Assert.Equal(["n1", "n2", "n3"], receipt.CleanNodes);
        Assert.True(GroupOf(cluster.Nodes[odd]).Status.IsDiverged);
        Assert.Empty(FilesWith(Marker, cluster.DataDirectory(odd)));

        await cluster.RestartAsync(odd);
        await UntilAsync(() => cluster.Nodes[odd].Keyspace.Replicas.Any(replica => replica.CleanVersion > 0));
        await WriteUntilAsync(isDiverged: false);
        await ExpectEqualChecksumsAsync(cluster);
        Assert.Empty(FilesWith(Marker, cluster.DataDirectory(odd)));

        bool LoseBob(IStateMachine machine)
        {
            ((Keyspace.IPartitionPart)((Keyspace.PartitionStateMachine)machine).Part<GrainStatePart>()).Rows!.Remove(bob);
            return true;
        }

        // Only a write causes a check.
        Task WriteUntilAsync(bool isDiverged) => UntilAsync(async () =>
        {
            await client.Diary("clock").Add("");
            await Task.Delay(100);
            return GroupOf(cluster.Nodes[odd]).Status.IsDiverged == isDiverged;
        });

        static IReplicaGroup GroupOf(ClusterNode node) => node.Keyspace.Replicas.Single().Group;
    }

    [Fact]
    public async Task A_node_with_a_full_disk_warns_that_its_cleanup_is_overdue_and_finishes_it_later()
    {
        var (time, disk) = (new JumpingTime(), new FullDisk());
        await using var cluster = await new ClusterBuilder().Partitions(1).Kinds(AddKinds).Clock(time).Files(disk).StartAsync();
        await using var client = await cluster.ConnectAsync();
        await client.Person(Ann).Write(Marker);
        await client.Person(Bob).Write(OtherMarker);
        disk.IsFull = true;
        var receipt = await client.Repair.EraseAsync(new() { Identity = Ann, Kinds = { "person" } }, Soon);
        Assert.Empty(receipt.CleanNodes);
        await PassUntilAsync(TimeSpan.FromMinutes(10), IsOverdue);
        Assert.InRange(time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds((long)receipt.ErasedMs), TimeSpan.FromHours(13), TimeSpan.MaxValue);
        Assert.Equal(0ul, cluster.Nodes[0].Keyspace.Replicas.Single().CleanVersion);
        Assert.NotEmpty(FilesWith(Marker, cluster.DataDirectory(0)));

        disk.IsFull = false;
        await PassUntilAsync(TimeSpan.FromSeconds(5), () => !IsOverdue());
        Assert.Empty(FilesWith(Marker, cluster.DataDirectory(0)));
        Assert.NotEmpty(FilesWith(OtherMarker, cluster.DataDirectory(0)));

        bool IsOverdue() => cluster.Nodes[0].Warnings.Any(warning => warning.Contains("still hold erased data", StringComparison.Ordinal));

        Task PassUntilAsync(TimeSpan step, Func<bool> condition) => UntilAsync(() =>
        {
            time.Jump(step);
            return condition();
        });
    }

    [LongFact("ERASURE_KILLS")]
    public async Task A_process_that_is_killed_during_an_erasure_or_its_cleanup_finishes_it_and_loses_nothing_else()
    {
        var (seeds, folder) = (Ports.TakeAddresses(3), Directory.CreateDirectory(servers.NewFolder()).FullName);
        var program = Programs.PathOf("tests/Programs/PurseNode", "PurseNode.dll");
        var nodes = seeds.Select((address, i) => new ServerProcess($"n{i}", new(IPAddress.Loopback, 0), $"{folder}/n{i}.log", "dotnet",
        [
            program, "node", "--name", $"n{i}", "--listen", address, "--seeds", string.Join(',', seeds), "--expect", "3", "--partitions", "2",
            "--data", $"{folder}/n{i}", "--request-timeout", "60s", $"--ActorCluster:GrainsOn={(i == 0 ? "memory" : "disk")}",
        ])).ToList();
        try
        {
            nodes.ForEach(node => node.Start());
            await using var client = await ActorClusterClient.ConnectAsync(seeds, new() { RequestTimeout = WaitTimeout });
            await ImportAsync(Bob, OtherMarker);
            for (var round = 0; round < 6; round++)
            {
                await ImportAsync($"ann{round}", Marker);
                var request = new ErasureRequest { Identity = $"ann{round}", Kinds = { "dossier" }, Now = true };
                var interrupted = client.Repair.EraseAsync(request, Soon);

                // The cleanup begins within a second.
                await Task.Delay(round * round * 40);
                nodes[round % 3].Kill();
                nodes[round % 3].Start();
                await ((Task)interrupted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (interrupted is not { IsCompletedSuccessfully: true } || (await interrupted).CleanNodes.Count < 3)
                    await UntilAsync(() => client.Repair.EraseAsync(request, Soon), receipt => receipt.CleanNodes.Count == 3);
                Assert.Empty(FilesWith(Marker, folder));
                Assert.Equal(Bob, Assert.Single((await client.ListGrains("dossier").ToPageAsync(ct: Soon)).Items).Identity);
                foreach (var node in nodes) Assert.NotEmpty(FilesWith(OtherMarker, $"{folder}/{node.Name}"));
            }

            async Task ImportAsync(string identity, string text)
            {
                using var line = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(new { identity, state = new { Text = text } }));
                await client.Transfer.ImportAsync("dossier", line, ct: Soon);
            }
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }
    }

    [LongFact("ERASURE_PAUSES")]
    public async Task An_erasure_among_many_grains_pauses_no_call_for_half_a_second()
    {
        await using var cluster = await StartAsync(1, options => options.Partitions = 8);
        await using var client = await cluster.ConnectAsync();
        var lines = Enumerable.Range(0, 1_000_000)
            .Select(number => $$$"""{"identity":"p{{{number}}}","state":{"Email":"{{{number}}}@example.org"}}""");
        using var import = new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        await client.Transfer.ImportAsync("person", import, ct: CancellationToken.None);
        for (var i = 0; i < 100; i++) await client.Person($"p{i}").Write("warm");

        var (erasing, longest) = (client.Repair.EraseAsync(new() { Identity = "p100", Kinds = { "person" }, Now = true }, Soon), TimeSpan.Zero);
        for (var i = 0; !erasing.IsCompleted; i++)
        {
            var began = TimeProvider.System.GetTimestamp();
            await client.Person($"p{i % 100}").Write($"{i}");
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, TimeProvider.System.GetElapsedTime(began).Ticks));
        }

        Assert.Equal(["n1"], (await erasing).CleanNodes);
        Assert.InRange(longest.TotalMilliseconds, 0, 500);
    }

    static List<ulong> SegmentsOf(InProcessCluster cluster) =>
        NodeLog.SegmentsOf(OsFileSystem.Instance, Path.Combine(cluster.DataDirectory(0), "log"));

    /// <summary>A disk that has space for the log, but not for snapshots.</summary>
    sealed class FullDisk() : FileSystemDecorator(OsFileSystem.Instance)
    {
        public bool IsFull { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public override IStorageFile Open(string path, FileOpening mode) =>
            IsFull && path.EndsWith(".snapshot.new", StringComparison.Ordinal) ? throw new DiskFullException(path) : Files.Open(path, mode);
    }
}
