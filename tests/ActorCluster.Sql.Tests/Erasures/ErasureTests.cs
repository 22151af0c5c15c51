using System.Net;
using System.Net.Http.Json;
using System.Reflection;
using System.Text;
using System.Text.Json;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Grains.Storage;
using ActorCluster.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using ActorCluster.Raft.Checking;
using ActorCluster.Raft.Storage;
using ActorCluster.Sql.Tests.Fixture;
using ActorCluster.Web;
using ActorCluster.Workflows;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>A marker is written through every feature, is erased, and is then searched for everywhere.</summary>
[Collection(TestServers.Name)]
public sealed class ErasureTests(TestServers servers)
{
    const string Ann = "ann-4711", Bob = "bob";

    /// <summary>The markers share no sequence with anything else, so a compressed file still has them in one piece.</summary>
    const string Marker = "QZXJKWVYQJZKXWQV", OtherMarker = "HGFMPBHUGMFPUBHM", LaterMarker = "DTCNRLSDNTLRCSLD";

    static ErasureRequest Request => new()
    {
        Identity = Ann,
        Kinds = { "person", "diary" },
        Workflows = { "label" },
        Topics = { PersonGrain.Purchases.Name },
    };

    /// <summary>The test of a split also covers rows on disk, and that of lost files covers a backup without a key.</summary>
    public static TheoryData<StatePlace> Places => Sweep.IsLarge ? [StatePlace.Memory, StatePlace.Disk] : [StatePlace.Memory];

    [Theory]
    [MemberData(nameof(Places))]
    public async Task An_erased_marker_is_in_no_API_file_mirror_or_restore(StatePlace place)
    {
        var (archive, key) = (servers.NewFolder(), Path.Combine(Directory.CreateDirectory(servers.NewFolder()).FullName, "key"));
        await File.WriteAllTextAsync(key, new string('a', 32) + new string('5', 32));
        void WithKey(SqlMirrorOptions options) => options.BackupKey = key;
        await using var cluster = await StartAsync(3, options => (options.BackupTo, options.BackupKey, options.GrainsOn) = (archive, key, place));
        await using var client = await ConnectAsync(cluster);
        var mirrors = await servers.CreateEachAsync();
        await WriteEverywhereAsync(cluster, client);
        await SnapshotAsync(cluster, client, place);
        var written = await Shop.BackedUpAsync(client, archive);
        var before = TimeProvider.System.GetUtcNow();
        await using var follower = new Follower(mirrors[0].Options(archive, WithKey));
        await follower.UntilPointAsync(written);
        foreach (var mirror in mirrors.Skip(1)) await mirror.CopyAsync(archive, WithKey);
        Assert.NotEmpty(FilesWith(Marker, Path.GetDirectoryName(mirrors[0].To)!));
        foreach (var kept in new[] { "log/1.log.damaged", "snapshots/1.snapshot.damaged", "snapshots/1.snapshot.healed", "snapshots/1.diverged" })
            await File.WriteAllTextAsync(Path.Combine(cluster.DataDirectory(1), kept), Marker);

        var found = await client.Repair.EraseAsync(new ErasureRequest(Request) { DryRun = true }, Soon);
        Assert.Equal(["person", "diary", "workflow-label"], found.Kinds);
        Assert.Equal((1u, 3u, 1u), (found.Subscriptions, found.Messages, found.DeadLetters));
        Assert.True(found is { Events: >= 2, Replies: >= 3, Id: "" }, $"{found}");
        Assert.Equal(Marker, await client.Person(Ann).Read());

        // One node is away, and another one fails without handing anything over.
        await cluster.Nodes[2].DisposeAsync();
        var interrupted = client.Repair.EraseAsync(Request, Soon);
        await UntilAsync(() => client.DeadLetters.ListAsync(ct: Soon), page => page.Letters.Count < 2);
        cluster.Nodes[0].Raft.Fail(new IOException("the test has killed the node"), "a test");
        await RestartAsync(cluster, 0);
        await ((Task)interrupted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var receipt = await client.Repair.EraseAsync(Request, Soon);
        Assert.Contains("n3", receipt.Remaining.Single(copy => copy.Location == "node-files").Description, StringComparison.Ordinal);
        Assert.NotEmpty(FilesWith(Marker, cluster.DataDirectory(2)));

        var urgent = client.Repair.EraseAsync(new ErasureRequest(Request) { Now = true }, Soon);
        await UntilAsync(() => cluster.Nodes[1].Keyspace.Replicas.All(replica => replica.CleanVersion > 0));
        await RestartAsync(cluster, 2);
        Assert.Equal(["n1", "n2", "n3"], (await urgent).CleanNodes);
        Assert.DoesNotContain((await urgent).Remaining, copy => copy.Location is "node-files" or "next-backup-point" or "sent-messages");
        for (var node = 0; node < 3; node++)
        {
            Assert.Empty(FilesWith(Marker, cluster.DataDirectory(node)));
            Assert.NotEmpty(FilesWith(OtherMarker, cluster.DataDirectory(node)));
        }

        await ExpectEqualChecksumsAsync(cluster);
        await ExpectErasedAsync(client);
        var retry = await Assert.ThrowsAnyAsync<RequestFailedException>(() => client.Once("registration").Person(Ann).Register(Marker));
        Assert.Equal(ErrorCode.Interrupted, retry.Error);
        Assert.Equal(OtherMarker, await client.Once("registration").Person(Bob).Register(OtherMarker));
        Assert.Equal(0ul, (await client.Repair.InspectAsync("person", Ann, Soon)).Version);
        var audit = string.Join('\n', await client.Access.AuditAsync(ct: Soon));
        Assert.Contains($"complete erasure {receipt.Id}", audit, StringComparison.Ordinal);
        Assert.DoesNotContain(Ann, audit, StringComparison.Ordinal);

        await follower.UntilPointAsync(await Shop.BackedUpAsync(client, archive));
        Assert.Empty(FilesWith(Marker, Path.GetDirectoryName(mirrors[0].To)!));
        foreach (var mirror in mirrors.Skip(1)) await mirror.CopyAsync(archive, WithKey);
        foreach (var mirror in mirrors) await mirror.ExpectAsync("SELECT email FROM person WHERE email <> ''", OtherMarker);
        foreach (var mirror in await servers.CreateEachAsync())
        {
            await mirror.CopyAsync(archive, WithKey, before);
            await mirror.ExpectAsync("SELECT email FROM person WHERE email <> ''", OtherMarker);
            if (mirror.IsSqlite) Assert.Empty(FilesWith(Marker, Path.GetDirectoryName(mirror.To)!));
        }

        await client.Repair.DeleteStateAsync("diary", Bob, ifVersion: null, Soon);
        await Commands.SucceedsAsync(
            "--seeds", cluster.Addresses[0], "grain", "restore", "diary", "--all", "--deleted", "--at", $"{before:O}", "--backup-key", key);
        Assert.Equal(Bob, Assert.Single((await client.ListGrains("diary").ToPageAsync(ct: Soon)).Items).Identity);
        await client.Person(Ann).Register(LaterMarker);
        await Shop.BackedUpAsync(client, archive);
        var (_, rewound) = await Commands.RunAsync(
            ["--seeds", cluster.Addresses[0], "grain", "restore", "person", Ann, "--at", $"{before:O}", "--backup-key", key]);
        Assert.Contains("it was erased and created again", rewound, StringComparison.Ordinal);
        Assert.Equal(LaterMarker, await client.Person(Ann).Read());
        var backup = new BackupFolder(archive).WithKey(key);
        await ExpectRestoreAsync(backup, before, ExpectErasedAsync);
        await ExpectRestoreAsync(backup, at: null, async restored => Assert.Equal(LaterMarker, await restored.Person(Ann).Read()));
    }

    [Fact]
    public async Task Erasures_share_a_cleanup_that_covers_a_split_and_a_restart_does_not_repeat_it()
    {
        await using var cluster = await StartAsync(1, _ => { });
        await using var client = await ConnectAsync(cluster);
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

        await RestartAsync(cluster, 0);
        Assert.Equal(OtherMarker, await client.Person(Bob).Read());
        await UntilAsync(() => cluster.Nodes[0].Keyspace.Replicas.All(replica => replica.CleanVersion > 0));
        Assert.Equal([segment], SegmentsOf(cluster));

        await Commands.SucceedsAsync("--seeds", cluster.Addresses[0], "partitions", "merge", "0");
        await UntilAsync(() => cluster.Nodes[0].Keyspace.Replicas.ToList() is { Count: 3 } all && all.TrueForAll(each => each.CleanVersion > 0));
    }

    [Fact]
    public async Task The_route_erases_from_a_large_topic_and_rejects_mistakes()
    {
        await using var cluster = await StartAsync(1, _ => { });
        var (address, time, logs) = (Ports.TakeAddress(), TimeProvider.System, NullLoggerFactory.Instance);
        var operations = new NodeOperations(cluster.Nodes[0]);
        using var api = new HttpApi(new HttpApiSettings("n1", WaitTimeout, Metrics: false), operations, operations, time, logs);
        await using var server = new HttpServer(api, HostPort.Parse(address), tls: null, MemoryBudget.OfProcess(), time, logs);
        await server.StartAsync(Soon);
        await using var client = await ConnectAsync(cluster);
        await SubscribeToLargeTopicAsync(client);
        await client.Person(Ann).Write(Marker);
        await Assert.ThrowsAnyAsync<Exception>(() => client.Person(Ann).Reject(Marker));
        Assert.NotNull((await client.Repair.InspectAsync("person", Ann, Soon)).LastException);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        object[] mistakes =
        [
            new { identity = Ann }, new { identity = Ann, kinds = (string[])["person"], dry_run = true }, new { kinds = (string[])["person"] },
            new { identity = Ann, kinds = (string[])["person", "persno"] }, new { identity = Ann, topics = (string[])["none"] },
            new { identity = Ann, kinds = (string[])["topic-shard"] },
        ];
        foreach (var mistake in mistakes)
        {
            using var rejected = await http.PostAsJsonAsync("/v1/erasures", mistake, Soon);
            Assert.True(rejected.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.NotFound, $"{mistake}: {rejected.StatusCode}");
        }

        using var response = await http.PostAsJsonAsync("/v1/erasures", new { identity = Ann, kinds = (string[])["person"] }, Soon);
        var receipt = await response.Content.ReadFromJsonAsync<JsonElement>(Soon);
        Assert.Equal(("person", 1), (receipt.GetProperty("kinds")[0].GetString(), receipt.GetProperty("subscriptions").GetInt32()));
        var files = receipt.GetProperty("remaining")[0];
        Assert.Equal(TimeSpan.FromDays(1), files.GetProperty("until").GetDateTimeOffset() - receipt.GetProperty("erasedAt").GetDateTimeOffset());
        Assert.Null((await client.Repair.InspectAsync("person", Ann, Soon)).LastException);
        Assert.Equal(1_000u, (await client.GetSubscribersAsync("large", Soon)).Count);
    }

    [Fact]
    public async Task A_restore_does_not_bring_back_a_subscription_to_a_large_topic()
    {
        var archive = servers.NewFolder();
        await using var cluster = await StartAsync(1, options => options.BackupTo = archive);
        await using var client = await ConnectAsync(cluster);
        await SubscribeToLargeTopicAsync(client);
        await client.SubscribeAsync("large", client.Person(Bob), Soon);
        await client.Person("other").Write(OtherMarker);
        await Shop.BackedUpAsync(client, archive);
        var before = TimeProvider.System.GetUtcNow();
        foreach (var person in new[] { Ann, Bob }) await client.Repair.EraseAsync(new() { Identity = person, Kinds = { "person" } }, Soon);
        await Shop.BackedUpAsync(client, archive);

        await ExpectRestoreAsync(new BackupFolder(archive), before, async restored =>
        {
            Assert.DoesNotContain((await restored.GetSubscribersAsync("large", Soon)).Grains, grain => grain.Identity is Ann or Bob);
            await restored.SubscribeAsync("large", restored.Person(Bob), Soon);
            await restored.PublishAsync("large", new StringValue { Value = "hello" }, Soon);
            await UntilAsync(() => restored.Repair.InspectAsync("person", Bob, Soon), bob => bob.Version > 0);
            await UntilAsync(() => restored.Repair.InspectAsync("topic", "large", Soon), topic => topic.PendingSends.Count == 0);
            Assert.Equal(0ul, (await restored.Repair.InspectAsync("person", Ann, Soon)).Version);
            Assert.Equal(1_001u, (await restored.GetSubscribersAsync("large", Soon)).Count);
        });
    }

    [Fact]
    public async Task A_diverged_replica_loses_the_erased_bytes_and_a_restart_still_repairs_it()
    {
        await using var cluster = await StartAsync(3, options => (options.Partitions, options.ReplicaCheckInterval) = (1, TimeSpan.FromSeconds(1)));
        await using var client = await ConnectAsync(cluster);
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

        await RestartAsync(cluster, odd);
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
    public async Task A_lost_or_damaged_file_of_erasures_fails_every_reader_of_an_earlier_point()
    {
        var archive = servers.NewFolder();
        await using var cluster = await StartAsync(1, options => options.BackupTo = archive);
        await using var client = await ConnectAsync(cluster);
        await client.Person(Ann).Write(Marker);
        await Shop.BackedUpAsync(client, archive);
        var before = TimeProvider.System.GetUtcNow();
        foreach (var identity in new[] { Ann, Bob })
        {
            await client.Repair.EraseAsync(new() { Identity = identity, Kinds = { "person" } }, Soon);
            await Shop.BackedUpAsync(client, archive);
        }

        await using var empty = await StartAsync(1, _ => { });
        var mirror = (await servers.CreateEachAsync())[0];
        string[][] commands =
        [
            ["backup", "verify", archive], ["backup", "verify", archive, "--at", $"{before:O}"],
            ["--seeds", empty.Addresses[0], "backup", "restore", archive, "--at", $"{before:O}"],
            ["--seeds", cluster.Addresses[0], "grain", "restore", "person", "--all", "--deleted", "--at", $"{before:O}"],
            ["mirror", archive, "--to", mirror.To, "--at", $"{before:O}"],
        ];
        var files = Directory.GetFiles(archive, "erasures-*");
        Assert.Equal(2, files.Length);
        foreach (var file in files)
        {
            var intact = await File.ReadAllBytesAsync(file);
            foreach (var content in new[] { null, [], intact[1..], await File.ReadAllBytesAsync(files.Single(other => other != file)) })
            {
                if (content is null) File.Delete(file);
                else await File.WriteAllBytesAsync(file, content);
                foreach (var command in commands)
                {
                    var (code, output) = await Commands.RunAsync(command);
                    Assert.True(code != 0 && output.Contains(Path.GetFileName(file), StringComparison.Ordinal), $"{command[^3]}: {output}");
                }

                await mirror.CopyAsync(archive);
            }

            await File.WriteAllBytesAsync(file, intact);
        }

        foreach (var command in commands) await Commands.SucceedsAsync(command);
    }

    [Fact]
    public void A_receipt_can_name_every_location_of_the_guide()
    {
        var root = typeof(ErasureTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(each => each.Key == "RepositoryRoot").Value!;
        var rows = File.ReadLines(Path.Combine(root, "docs/guides/personal-data.md")).Where(line => line.StartsWith("| `", StringComparison.Ordinal));
        var status = new EraseFindings { PendingNodes = { "n1" }, BackupRetentionMs = 1 };
        var copies = Calls.RemainingCopies.Of(new() { SentMessages = 1 }, status, hasWorkflows: true);
        Assert.Equal(rows.Select(row => row.Split('`')[1]), copies.Select(copy => copy.Location));
    }

    [Fact]
    public async Task A_grain_on_an_application_node_is_erased_with_its_activation_and_its_exception()
    {
        await using var storage = await InProcessCluster.StartAsync(1, configure: options => options.Partitions = 2);
        var kinds = new GrainKinds();
        AddKinds(kinds);
        var options = new ActorClusterOptions { Storage = false, Name = "a1", Seeds = [storage.Addresses[0]] };
        options.RequestTimeout = TimeSpan.FromSeconds(30);
        await using var application = new ClusterNode(options, new ClusterNodeSetup { Kinds = kinds });
        await application.StartAsync();
        await application.Joined.WaitAsync(WaitTimeout);
        await using var client = await ConnectAsync(storage);
        await client.Person(Bob).Register(OtherMarker);
        await client.Person(Ann).Register(Marker);
        await client.Person(Ann).Confirm();
        await Assert.ThrowsAnyAsync<Exception>(() => client.Person(Ann).Reject(Marker));
        await UntilAsync(() => client.Repair.InspectAsync("person", Ann, Soon), grain => grain is { LastException: not null, ActiveOn: "a1" });

        // A client that never calls again leaves its last reply in its session.
        await using var idle = await ConnectAsync(storage);
        await idle.Person(Ann).Register(Marker);
        var request = new ErasureRequest { Identity = Ann, Kinds = { "person" }, Topics = { "purchases" }, Now = true };
        Assert.Equal(["n1"], (await application.Repair.EraseAsync(request, Soon)).CleanNodes);
        Assert.True(await client.Repair.InspectAsync("person", Ann, Soon) is { Version: 0, LastException: null, ActiveOn: "" });
        Assert.Empty(FilesWith(Marker, storage.DataDirectory(0)));
        Assert.Equal(("", OtherMarker), (await client.Person(Ann).Read(), await client.Person(Bob).Read()));
    }

    [Fact]
    public async Task A_node_with_a_full_disk_warns_that_its_cleanup_is_overdue_and_finishes_it_later()
    {
        var (time, disk) = (new JumpingTime(), new FullDisk());
        await using var cluster = await InProcessCluster.StartAsync(
            1, AddKinds, options => options.Partitions = 1, time, (_, setup) => setup with { Files = disk });
        await using var client = await ConnectAsync(cluster);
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
        await using var client = await ConnectAsync(cluster);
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

    static Task<InProcessCluster> StartAsync(int nodes, Action<ActorClusterOptions> configure) => InProcessCluster.StartAsync(
        nodes, AddKinds, options =>
        {
            (options.Partitions, options.BackupInterval, options.GrainsOn) = (2, TimeSpan.FromMilliseconds(200), StatePlace.Disk);
            options.DeadLetterAfter = TimeSpan.FromSeconds(1);
            configure(options);
        });

    static void AddKinds(GrainKinds kinds) => kinds
        .Add<PersonGrain>("person").Add<ClerkGrain>("clerk").Add<DiaryGrain>("diary").Add<DiaryGrain>("order")
        .AddWorkflows(() => new LabelWorkflow());

    static Task<ActorClusterClient> ConnectAsync(InProcessCluster cluster) =>
        ActorClusterClient.ConnectAsync(cluster.Addresses, new() { RequestTimeout = WaitTimeout });

    static async Task RestartAsync(InProcessCluster cluster, int node)
    {
        await cluster.Nodes[node].DisposeAsync();
        cluster.Nodes[node] = await cluster.StartNodeAsync(node, AddKinds);
        await cluster.Nodes[node].Joined.WaitAsync(WaitTimeout);
    }

    static async Task ExpectEqualChecksumsAsync(InProcessCluster cluster)
    {
        foreach (var group in cluster.Nodes[0].Keyspace.Replicas.Select(replica => replica.Partition.Group))
        {
            var reads = await UntilAsync(
                () => Task.WhenAll(cluster.Nodes.Select(node => node.Raft.Find(group)!.ReadAsync(machine => machine.Capture(), Soon))),
                all => Array.TrueForAll(all, read => read.Ok && read.Value!.AppliedIndex == all[0].Value!.AppliedIndex));
            Assert.Single(reads.Select(read => StateHasher.Of(read.Value!, _ => { })).Distinct());
        }
    }

    static List<ulong> SegmentsOf(InProcessCluster cluster) =>
        NodeLog.SegmentsOf(OsFileSystem.Instance, Path.Combine(cluster.DataDirectory(0), "log"));

    /// <summary>The subscribers outgrow the topic's state.</summary>
    static async Task SubscribeToLargeTopicAsync(ActorClusterClient client)
    {
        foreach (var readers in Enumerable.Range(0, 1_000).Chunk(100))
            await Task.WhenAll(readers.Select(number => client.SubscribeAsync("large", client.Person($"reader{number}"), Soon)));
        await client.SubscribeAsync("large", client.Person(Ann), Soon);
    }

    static async Task WriteEverywhereAsync(InProcessCluster cluster, ActorClusterClient client)
    {
        foreach (var (person, email) in new[] { (Ann, Marker), (Bob, OtherMarker) })
        {
            await client.Once("registration").Person(person).Register(email);
            await client.Clerk("desk").Enroll(person, email);
            await client.Diary(person).Add(email);
            await client.Workflow<LabelWorkflow>(person).StartAsync(email);
            await client.Workflow<LabelWorkflow>(person).GetResultAsync(Soon);
        }

        await client.GetGrain<IDiary>(Ann, "order").Add(OtherMarker);
        await client.PublishAsync(PersonGrain.Purchases, Ann, new Purchase(PersonGrain.Parking + Marker), Soon);
        await UntilAsync(() => new TopicOperations(client).GetStatusAsync(PersonGrain.Purchases.Name, Soon), status => status.Parked.Count == 1);
        await UntilAsync(() => client.DeadLetters.ListAsync(ct: Soon), page => page.Letters.Count == 2);
        PersonGrain.IsBlocked = true;
        await client.Clerk("desk").Post(Ann, Marker);

        // A client that never calls again leaves its last reply in its session.
        await using var idle = await ConnectAsync(cluster);
        await idle.Person(Ann).Confirm();
    }

    /// <summary>Only a replica with enough rows has files.</summary>
    static async Task SnapshotAsync(InProcessCluster cluster, ActorClusterClient client, StatePlace place)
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

    static async Task ExpectErasedAsync(ActorClusterClient client)
    {
        // Neither a pending message, a subscription nor a rewound topic creates the grain again.
        PersonGrain.IsBlocked = false;
        var topics = new TopicOperations(client);
        foreach (var parked in (await topics.GetStatusAsync("purchases", Soon)).Parked) await topics.RetryAsync("purchases", "person", parked.Key);
        await topics.RewindAsync("purchases", "person", ct: Soon);
        await UntilAsync(() => topics.GetStatusAsync("purchases", Soon), status => status.Subscriptions is [{ Lag: 0, IsRewinding: false }]);
        Assert.Equal(1u, (await client.PublishAsync(PersonGrain.News, new StringValue { Value = "hello" }, Soon)).Subscribers);
        await UntilAsync(() => client.Repair.InspectAsync("clerk", "desk", Soon), clerk => clerk.PendingSends.Count == 0);
        foreach (var kind in new[] { "person", "diary", "workflow-label" })
        {
            Assert.True(await client.Repair.InspectAsync(kind, Ann, Soon) is { Version: 0, Collections.Count: 0, DeadLetters.Count: 0 }, kind);
            Assert.NotEqual(0ul, (await client.Repair.InspectAsync(kind, Bob, Soon)).Version);
        }

        Assert.NotEqual(0ul, (await client.Repair.InspectAsync("order", Ann, Soon)).Version);
        Assert.Equal(Bob, Assert.Single((await client.DeadLetters.ListAsync(ct: Soon)).Letters).Identity);
        Assert.Equal(0, await client.Query<PersonState>("person").Where(person => person.Email == Marker).CountAsync(Soon));
        await client.PublishAsync(PersonGrain.Purchases, Bob, new Purchase(OtherMarker), Soon);
        var wait = new TopicWait { From = 1, Shards = 2 };
        var page = await Calls.TopicShards.CallAsync<TopicWait, TopicEvents>(client, "purchases", PersonGrain.Purchases.ShardOf(Ann), wait, Soon);
        Assert.DoesNotContain(page.Events, stored => stored.Key == Ann);
    }

    static async Task ExpectRestoreAsync(IBackupPlace backup, DateTimeOffset? at, Func<ActorClusterClient, Task> expect)
    {
        await using var cluster = await StartAsync(1, _ => { });
        await using var client = await ConnectAsync(cluster);
        await client.Backups.RestoreWithOptionsAsync(backup, new RestoreOptions { At = at }, ct: Soon);
        await expect(client);
        Assert.Empty(FilesWith(Marker, cluster.DataDirectory(0)));
        Assert.NotEmpty(FilesWith(OtherMarker, cluster.DataDirectory(0)));
    }

    static List<string> FilesWith(string marker, string folder) =>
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

    /// <summary>A disk that has space for the log, but not for snapshots.</summary>
    sealed class FullDisk() : FileSystemDecorator(OsFileSystem.Instance)
    {
        public bool IsFull { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public override IStorageFile Open(string path, FileOpening mode) =>
            IsFull && path.EndsWith(".snapshot.new", StringComparison.Ordinal) ? throw new DiskFullException(path) : Files.Open(path, mode);
    }
}
