using System.Net;
using System.Net.Sockets;
using ActorCluster.Admin;
using ActorCluster.Features;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

/// <summary>Conditions that need an operator appear in the health report, and disappear when they end.</summary>
public sealed class HealthWarningTests : IDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-warnings-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_certificate_near_its_end_and_unusable_files_are_warnings_until_the_renewal()
    {
        using var certificates = new NodeCertificates();
        using var old = certificates.Authority.Sign("n1", DateTimeOffset.UtcNow.AddHours(1));
        var (time, settings) = (new JumpingTime(), new ActorClusterOptions());
        await using var cluster = await new ClusterBuilder().Clock(time).Options(options => certificates.Give(settings = options, old)).StartAsync();
        var node = cluster.Nodes[0];
        await node.WarnsAsync("expires at");

        await File.WriteAllTextAsync(settings.TlsKey!, "not a key");
        time.Jump(TimeSpan.FromSeconds(5));
        await node.WarnsAsync("TLS files cannot be used");

        certificates.Give(settings);
        time.Jump(TimeSpan.FromSeconds(5));
        await node.StopsWarningAsync("TLS");
    }

    [Fact]
    public async Task Snapshots_that_find_no_space_are_a_warning_until_one_is_written()
    {
        var disk = new SnapshotQuota();
        await using var cluster = await new ClusterBuilder().Partitions(1).Files(disk).StartAsync();
        var node = cluster.Nodes[0];
        Assert.Null(await PutAsync(node, bytes: 1));
        using var requests = RequestSnapshots(node);
        await node.WarnsAsync("cannot write a snapshot");
        disk.IsExceeded = false;
        await node.StopsWarningAsync("snapshot");
    }

    [Fact]
    public async Task A_replica_that_lost_its_snapshot_is_a_warning_until_a_leader_repairs_it()
    {
        await using var cluster = await new ClusterBuilder(3).Partitions(1).StartAsync();
        Assert.Null(await PutAsync(cluster.Nodes[0], bytes: 1));
        await SnapshotAsync(cluster.Nodes[0]);
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        cluster.Lose(0, "snapshots");

        await cluster.StartNodeAsync(0);
        await cluster.StartNodeAsync(1);
        await cluster.Nodes[0].WarnsAsync("lost data");
        await cluster.StartNodeAsync(2);
        await cluster.Nodes[0].StopsWarningAsync("lost data");
    }

    [Fact]
    public async Task A_taken_UDP_port_and_an_unreadable_seed_file_are_warnings()
    {
        var seeds = Path.Combine(_directory.FullName, "seeds");
        using var occupant = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        await using var cluster = await new ClusterBuilder().StartAsync();
        await cluster.AddNodeAsync(node => node.InMemory().DefaultTimeouts().Options(options =>
        {
            options.Seeds = [cluster.Address, $"file:{seeds}"];
            occupant.Bind(IPEndPoint.Parse(options.Listen));
        }));
        await cluster.Nodes[1].WarnsAsync("UDP");
        await cluster.Nodes[1].WarnsAsync("cannot resolve seeds");
        await File.WriteAllTextAsync(seeds, cluster.Nodes[0].System.Address);
        await cluster.Nodes[1].StopsWarningAsync("seeds");
    }

    [Fact]
    public async Task An_issuer_that_does_not_respond_is_a_warning()
    {
        await using var cluster = await new ClusterBuilder().Secret().Options(options =>
        {
            options.Tokens = true;
            (options.Issuer, options.IssuerAudience, options.IssuerRoles) = ($"http://{Ports.TakeAddress()}", "cluster", "ops=reader");
        }).StartAsync();
        await cluster.Nodes[0].WarnsAsync("OpenID Connect issuer");
    }

    [Fact]
    public async Task Without_RocksDB_a_node_keeps_its_rows_in_memory_and_warns_unless_its_snapshots_need_the_library()
    {
        string? problem = "librocksdb.so was not found";
        await using var cluster = await new ClusterBuilder().Partitions(1)
            .Setup(setup => setup with { RowEngine = new FailingEngine(setup.RowEngine!, () => problem) })
            .Options(options => options.KeysOn = StatePlace.Disk).StartAsync();
        await cluster.Nodes[0].WarnsAsync(problem);
        Assert.False(await WritesRowFilesAsync());

        problem = null;
        await cluster.StartNodeAsync(0);
        await cluster.Nodes[0].Joined.WaitAsync(Soon);
        Assert.True(await WritesRowFilesAsync());

        problem = "librocksdb.so was not found";
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.StartNodeAsync(0));
        Assert.Contains(problem, error.Message, StringComparison.Ordinal);

        async Task<bool> WritesRowFilesAsync()
        {
            for (var i = 0; i < 3; i++) Assert.Null(await PutAsync(cluster.Nodes[0], bytes: 500_000, $"k{i}"));
            await SnapshotAsync(cluster.Nodes[0]);
            await cluster.Nodes[0].StopAsync();
            return Directory.EnumerateFiles(cluster.DataDirectory(0), "*.sst", SearchOption.AllDirectories).Any();
        }
    }

    [Fact]
    public void Open_files_are_a_warning_from_nine_tenths_of_the_limit_until_they_fall_below_eight()
    {
        var (time, measured) = (new JumpingTime(), (Open: 0UL, Most: 0UL));
        var condition = new OpenFilesWatch(() => measured, time).Condition;
        var isWarning = false;
        (ulong Open, ulong Most)[] measurements = [(850, 1000), (900, 1000), (0, 0), (850, 1000), (799, 1000)];
        Assert.Equal([false, true, true, true, false], measurements.Select(Check).ToArray());

        bool Check((ulong Open, ulong Most) next)
        {
            measured = next;
            time.Jump(TimeSpan.FromSeconds(10));
            return isWarning = condition.Look(isWarning) is not null;
        }
    }

    static async Task<Protocol.Failure?> PutAsync(ClusterNode node, int bytes, string key = "k")
    {
        var put = new KvPut { Key = key, Value = ByteString.CopyFrom(new byte[bytes]) };
        return (await node.Kv.ExecuteAsync(key, new KvRequest { Put = put }, Soon)).Failure;
    }

    static ITimer RequestSnapshots(ClusterNode node) => TimeProvider.System.CreateTimer(
        _ => node.Raft.AskForSnapshot(node.Groups[^1].Id), null, TimeSpan.Zero, TimeSpan.FromMilliseconds(50));

    /// <summary>Waits until the only partition has a snapshot of everything that was written.</summary>
    static async Task SnapshotAsync(ClusterNode node)
    {
        Assert.Null((await node.Kv.ExecuteAsync("k", new KvRequest { Get = new KvGet { Key = "k" } }, Soon)).Failure);
        using var requests = RequestSnapshots(node);
        await UntilAsync(() => node.Groups[^1].Status is { SnapshotIndex: > 0 } status && status.SnapshotIndex >= status.LastIndex);
    }

    /// <summary>A disk that has space for the log, but not for snapshots.</summary>
    sealed class SnapshotQuota() : FileSystemDecorator(OsFileSystem.Instance)
    {
        volatile bool _isExceeded = true;

        public bool IsExceeded
        {
            get => _isExceeded;
            set => _isExceeded = value;
        }

        public override IStorageFile Open(string path, FileOpening mode) =>
            IsExceeded && path.EndsWith(".snapshot.new", StringComparison.Ordinal) ? throw new DiskFullException(path) : Files.Open(path, mode);
    }

    /// <summary>The real engine, whose native library is missing while a function returns a problem.</summary>
    sealed class FailingEngine(IRowEngine real, Func<string?> problem) : IRowEngine
    {
        public string? Check() => problem() ?? real.Check();

        public IRowStoreFactory Open(string directory, long cacheBytes, Action<GroupId, FilesDamagedException> damaged) =>
            real.Open(directory, cacheBytes, damaged);
    }
}
