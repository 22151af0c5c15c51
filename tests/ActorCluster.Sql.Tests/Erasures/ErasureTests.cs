using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Sql.Tests.Fixture;
using static ActorCluster.Sql.Tests.Erasures.ErasureSteps;
using static ActorCluster.Sql.Tests.Erasures.Markers;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>A marker is written through every feature, is erased, and is then searched for everywhere.</summary>
[Collection(TestServers.Name)]
public sealed class ErasureTests(TestServers servers)
{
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
        await using var client = await cluster.ConnectAsync();
        var mirrors = await servers.CreateEachAsync();
        await EveryFeature.WriteAsync(cluster, client);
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
        await cluster.RestartAsync(0);
        await ((Task)interrupted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var receipt = await client.Repair.EraseAsync(Request, Soon);
        Assert.Contains("n3", receipt.Remaining.Single(copy => copy.Location == "node-files").Description, StringComparison.Ordinal);
        Assert.NotEmpty(FilesWith(Marker, cluster.DataDirectory(2)));

        var urgent = client.Repair.EraseAsync(new ErasureRequest(Request) { Now = true }, Soon);
        await UntilAsync(() => cluster.Nodes[1].Keyspace.Replicas.All(replica => replica.CleanVersion > 0));
        await cluster.RestartAsync(2);
        Assert.Equal(["n1", "n2", "n3"], (await urgent).CleanNodes);
        Assert.DoesNotContain((await urgent).Remaining, copy => copy.Location is "node-files" or "next-backup-point" or "sent-messages");
        for (var node = 0; node < 3; node++)
        {
            Assert.Empty(FilesWith(Marker, cluster.DataDirectory(node)));
            Assert.NotEmpty(FilesWith(OtherMarker, cluster.DataDirectory(node)));
        }

        await ExpectEqualChecksumsAsync(cluster);
        await EveryFeature.ExpectErasedAsync(client);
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
        await ExpectRestoreAsync(backup, before, EveryFeature.ExpectErasedAsync);
        await ExpectRestoreAsync(backup, at: null, async restored => Assert.Equal(LaterMarker, await restored.Person(Ann).Read()));
    }
}
