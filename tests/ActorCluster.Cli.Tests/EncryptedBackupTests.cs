using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Cli.Tests.Places;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Grains;
using ActorCluster.Sql;

namespace ActorCluster.Cli.Tests;

/// <summary>Tests nodes with the setting BackupKey, and the commands with --backup-key.</summary>
public sealed class EncryptedBackupTests : IDisposable
{
    readonly KeyedFolders _folders = new();

    /// <summary>The keys of the next node that starts.</summary>
    string _keys = "a";

    public EncryptedBackupTests() => Directory.CreateDirectory(Backup);

    string Backup => _folders.PathOf("backup");

    public void Dispose() => _folders.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_reader_needs_the_key_and_names_a_missing_or_wrong_one(bool isContinuous)
    {
        await using var source = await StartAsync(isContinuous);
        await FillAsync(source, isContinuous);
        await source.Nodes[0].StopAsync();
        await using var target = await StartAsync(isContinuous: false);
        var ctl = new CommandLine(target.Addresses[0]);
        string[][] commands =
        [
            ["backup", "list", Backup], ["backup", "verify", Backup], ["backup", "restore", Backup, "--yes"],
            ["grain", "restore", "counter", "a", "--from", Backup, "--at", "0s ago", "--yes"],
            ["mirror", Backup, "--to", _folders.PathOf("mirror.db"), "--at", "0s ago"],
        ];

        foreach (var command in commands.SkipLast(isContinuous ? 0 : 1))
        {
            (await ctl.RunAsync(command)).FailedWith(ActorCtl.Failed, "is encrypted with the key", "--backup-key");
            (await ctl.RunAsync([.. command, "--backup-key", _folders.KeyFile("b")])).FailedWith(ActorCtl.Failed, "the key file has only");
            (await ctl.RunAsync([.. command, "--backup-key", _folders.KeyFile("ba")])).Succeeded();
        }

        Assert.Equal(1, await target.Nodes[0].Kv.AddAsync("count", 0));
        Assert.All(Directory.GetFiles(Backup).Select(File.ReadAllBytes), file => Assert.True(file is [] || ChunkHeader.IsAtStartOf(file)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_verification_finds_every_file_that_was_tampered_with(bool isContinuous)
    {
        // The other backup has the same key, and files with the same names.
        var other = _folders.PathOf("other");
        await BackUpAsync();
        Directory.Move(Backup, other);
        Directory.CreateDirectory(Backup);
        await BackUpAsync();
        var (place, ctl) = (_folders.Open("backup", "a"), new CommandLine("127.0.0.1:1"));
        var files = Directory.GetFiles(Backup).Where(file => new FileInfo(file).Length > 0).ToArray();

        foreach (var (file, neighbor) in files.Zip(files.Skip(1).Append(files[0])))
        {
            var (name, stored) = (Path.GetFileName(file), await File.ReadAllBytesAsync(file));
            using var plain = new MemoryStream();
            await using (var decrypted = await place.OpenAsync(name, Soon)) await decrypted.CopyToAsync(plain);
            var foreign = await Task.WhenAll(Directory.GetFiles(other, name).Select(path => File.ReadAllBytesAsync(path)));
            byte[][] forgeries = [[], stored[..^1], [.. stored[..^1], (byte)~stored[^1]], plain.ToArray(), await File.ReadAllBytesAsync(neighbor)];
            foreach (var forgery in forgeries.Concat(foreign))
            {
                await File.WriteAllBytesAsync(file, forgery);
                Assert.Equal((name, ActorCtl.Failed), (name, await VerifyAsync()));
            }

            await File.WriteAllBytesAsync(file, stored);
        }

        Assert.Equal(ActorCtl.Done, await VerifyAsync());
        await File.WriteAllTextAsync(Path.Combine(Backup, BackupClient.ManifestName), """{"format":2}""");
        Assert.Equal(ActorCtl.Failed, await VerifyAsync());

        async Task<int> VerifyAsync() => (await ctl.RunAsync("backup", "verify", Backup, "--json", "--backup-key", _folders.KeyFile("a"))).Code;

        async Task BackUpAsync()
        {
            await using var cluster = await StartAsync(isContinuous);
            await FillAsync(cluster, isContinuous);
        }
    }

    [Fact]
    public async Task After_a_rotation_and_the_retention_period_an_idle_cluster_needs_only_the_new_key()
    {
        await using var cluster = await StartAsync(isContinuous: true, options =>
            (options.DataDirectory, options.BackupRetention) = (_folders.PathOf("data"), TimeSpan.FromSeconds(1)));
        await FillAsync(cluster, isContinuous: true);

        await RestartAsync(cluster, "ba");

        await UntilAsync(() => Record.ExceptionAsync(() => BackupClient.VerifyAsync(_folders.Open("backup", "b"))), error => error is null);
        await RestartAsync(cluster, "b");
        await FillAsync(cluster, isContinuous: true);
        Assert.Equal("", cluster.Nodes[0].Members().Backup.Error);
    }

    [Theory]
    [InlineData("", "a", "is not encrypted, although a key is set")]
    [InlineData("a", "", "specify its key file with BackupKey")]
    [InlineData("a", "b", "add that key to the file")]
    public async Task A_node_whose_key_does_not_match_the_archive_writes_nothing(string before, string after, string error)
    {
        _keys = before;
        await using var cluster = await StartAsync(isContinuous: true, options => options.DataDirectory = _folders.PathOf("data"));
        await FillAsync(cluster, isContinuous: true);
        await cluster.Nodes[0].StopAsync();
        var files = Contents();

        await RestartAsync(cluster, after);
        await cluster.Nodes[0].Kv.AddAsync("count");

        await UntilAsync(() => cluster.Nodes[0].Warnings.Count(warning => warning.Contains(error, StringComparison.Ordinal)) == 2);
        Assert.Equal(files, Contents());

        string[] Contents() => [.. Directory.GetFiles(Backup).Order(StringComparer.Ordinal).Select(file => file + File.ReadAllText(file))];
    }

    [Fact]
    public async Task A_damaged_archive_is_repaired_with_the_same_key()
    {
        await using var cluster = await StartAsync(isContinuous: true);
        await FillAsync(cluster, isContinuous: true);

        foreach (var file in Directory.GetFiles(Backup, "data-*").Append(Path.Combine(Backup, Archive.OwnerName))) File.Delete(file);

        await UntilAsync(() => cluster.Nodes[0].Members().Backup is { Error: "", History.Gaps: [{ IsDamage: true }, ..] });
        await UntilAsync(() => Record.ExceptionAsync(ReadNewestAsync), error => error is null);

        async Task ReadNewestAsync()
        {
            var point = await BackupPoint.OpenAsync(_folders.Open("backup", "a"), at: null, Soon);
            Assert.NotEqual(Archive.UnknownOwner, point.Manifest.ClusterId);
            await point.ForEachPieceAsync(static (_, _) => { }, progress: null, Soon);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("0123456789abcdef0123456789abcdef")]
    [InlineData("short.key")]
    public async Task An_invalid_key_file_is_rejected_without_showing_a_key(string path)
    {
        if (path == "short.key") await File.WriteAllTextAsync(path = _folders.PathOf(path), "0123456789");

        var listed = await new CommandLine("127.0.0.1:1").RunAsync("backup", "list", Backup, "--backup-key", path);

        listed.FailedWith(ActorCtl.Failed, "openssl rand -hex 32");
        Assert.DoesNotContain("0123456789", listed.Errors, StringComparison.Ordinal);
        if (path.Length == 0) return;
        var node = Assert.Throws<ActorClusterOptionsException>(() => new ClusterNode(new() { BackupTo = Backup, BackupKey = path }, new()));
        var mirror = Assert.Throws<SqlMirrorException>(() => new SqlMirror(new() { From = Backup, To = "mirror.db", BackupKey = path }));
        Assert.Contains(node.Problems, problem => problem.Field == "BackupKey");
        Assert.DoesNotContain("0123456789", node.Message + mirror.Message, StringComparison.Ordinal);
    }

    Task<InProcessCluster> StartAsync(bool isContinuous, Action<ActorClusterOptions>? configure = null) =>
        new ClusterBuilder().InMemory().Partitions(2).Options(options =>
        {
            if (isContinuous) (options.BackupTo, options.BackupInterval) = (Backup, TimeSpan.FromMilliseconds(100));
            options.BackupKey = _keys.Length > 0 ? _folders.KeyFile(_keys) : null;
        }).Options(configure).StartAsync();

    async Task RestartAsync(InProcessCluster cluster, string keys)
    {
        _keys = keys;
        await cluster.RestartAsync(0);
    }

    /// <summary>Writes a key and a grain, and backs them up.</summary>
    async Task FillAsync(InProcessCluster cluster, bool isContinuous)
    {
        var ctl = new CommandLine(cluster.Addresses[0]) { Variables = { ["ACTORCTL_BACKUP_KEY"] = _folders.KeyFile("a") } };
        await cluster.Nodes[0].Kv.AddAsync("count");
        await cluster.Nodes[0].Grains.CallAsync<CounterValue>("counter", "a", new CounterAdd { Amount = 1 });
        var nowMs = (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        if (isContinuous) await UntilAsync(() => cluster.Nodes[0].Members().Backup.RestorableMs > nowMs);
        else (await ctl.RunAsync("backup", "take", Backup)).Succeeded();
    }
}
