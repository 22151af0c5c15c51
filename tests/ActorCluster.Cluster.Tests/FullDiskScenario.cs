using ActorCluster.Hosting;
using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft.Storage;
using ActorCluster.Testing.Disks;
using ActorCluster.Web.Admin;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

/// <summary>Three nodes with one partition whose keys are in row files, each on its own small disk. A fourth node has a large disk.</summary>
sealed class FullDiskScenario : InProcessCluster
{
    const int Keys = 96;
    const string FullWarning = "its disk is full";

    readonly FillingDisk[] _disks = [new(), new(), new()];
    readonly Dictionary<string, ByteString?> _expected = [];
    readonly Random _random = new(1);

    FullDiskScenario()
        : base(new ClusterBuilder(3).Options(Configure).Connected()) =>
        Builder = Builder.EachNode((number, node) =>
            _disks.ElementAtOrDefault(number) is { } disk ? node.Files(disk).Options(options => options.DataDirectory = disk.DataDirectory) : node);

    public string BackupDirectory => DataDirectory(9);

    public int Partitions => Node.Membership.Current.Partitions!.Partitions.Count;

    public static Task<FullDiskScenario> StartAsync() => StartAsync(new FullDiskScenario());

    public void Fill()
    {
        foreach (var disk in _disks) disk.Fill();
    }

    public void FillAtNextSnapshot()
    {
        foreach (var disk in _disks) disk.FillsAtNextSnapshot = true;
    }

    public void Free()
    {
        foreach (var disk in _disks) disk.Free();
    }

    /// <summary>Writes every key, and retries each write that is rejected.</summary>
    public async Task WriteAllAsync()
    {
        for (var key = 0; key < Keys; key++) await UntilAsync(async () => await PutAsync(key) is null);
    }

    public async Task WriteUntilRejectedAsync()
    {
        Failure? failure;
        for (var key = 0; (failure = await PutAsync(key % Keys)) is null; key++) Assert.True(key < 100 * Keys, "The disks never filled up.");
        Assert.True(failure.Code == ErrorCode.Overloaded && failure.Message.Contains("disk", StringComparison.Ordinal), failure.ToString());
        await UntilAllAsync(node => node.Warnings.Any(warning => warning.Contains(FullWarning, StringComparison.Ordinal)) || !node.Raft.IsDiskFull);
    }

    public async Task DeleteOneAsync()
    {
        var key = _expected.First(pair => pair.Value is not null).Key;
        Assert.Null((await ExecuteAsync(key, new KvRequest { Delete = new KvDelete { Key = key } })).Failure);
        _expected[key] = null;
    }

    public async Task ReadsAllAsync()
    {
        foreach (var (key, value) in _expected)
        {
            var reply = await ExecuteAsync(key, new KvRequest { Get = new KvGet { Key = key } });
            Assert.Null(reply.Failure);
            Assert.Equal(value, reply.Found ? reply.Value : null);
        }

        Assert.Equal(7, (await Node.Grains.CallAsync<CounterValue>("counter", "c", new CounterGet(), Soon)).Value);
    }

    public Task FailsSnapshotAsync() => UntilAllAsync(node =>
    {
        foreach (var replica in node.Keyspace.Replicas) node.Raft.AskForSnapshot(replica.Partition.Group);
        return _disks[Nodes.IndexOf(node)].HasFailedSnapshot;
    });

    /// <summary>Requests a change, and waits until it has ended with a number of partitions.</summary>
    public async Task ChangeAsync(ChangePartition change, int partitions)
    {
        await Client.Admin.ChangePartitionAsync(change, Soon);
        await UntilAllAsync(node => node.Membership.Current.Partitions is { } map && map.Partitions.Count == partitions && IsSettled(map));
    }

    /// <summary>Plans a merge without the checks of a request, as for idle partitions, and waits until it has ended either way.</summary>
    public async Task MergeAsCoordinatorAsync()
    {
        var map = Node.Membership.Current.Partitions!;
        var command = new PartitionMapCommand { Merge = new PlanMerge { Generation = map.Partitions[0].Generation } };
        var result = await UntilAsync(
            () => Task.WhenAll(Nodes.Select(node => node.Membership.ProposeAsync(PartitionMapPart.PartName, command, Soon))),
            results => results.Any(one => one.Value is CoordinatorResult));
        var planned = Assert.IsType<PartitionMapReply>(result.Select(one => one.Value).OfType<CoordinatorResult>().First().Reply);
        Assert.Null(planned.Failure);
        await UntilAllAsync(node => node.Membership.Current.Partitions is { } now && now.Version > planned.Version && IsSettled(now));
    }

    public async Task AddLargeNodeAsync()
    {
        await StartNodeAsync(3);
        await UntilAllAsync(node => node.Joined.IsCompleted && node.Members().Members_.Any(member => member.Name == "n4"));
    }

    public Task HasReplicaAsync(int number) => UntilAllAsync(node => node.Membership.Current.Partitions!.Partitions
        .All(partition => partition.Holders.Count == 0 && partition.Replicas.Contains(Nodes[number].Uid.Value)));

    public async Task LoseNodeAsync(int number)
    {
        await StopAsync(Nodes[number]);
        await UntilAllAsync(node => !HealthOf(node).IsWhole);
    }

    /// <summary>Restarts all nodes. Whatever space their stop has freed is taken before they start.</summary>
    public async Task RestartAllAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.StopAsync()));
        Fill();
        for (var number = 0; number < _disks.Length; number++) await StartNodeAsync(number);
        await UntilAllAsync(node => node.Joined.IsCompleted && HealthOf(node).IsReady);
    }

    public Task IsHealthyAsync() => UntilAllAsync(node =>
        HealthOf(node) is { IsWhole: true } && !node.Warnings.Any(warning => warning.Contains(FullWarning, StringComparison.Ordinal)));

    public override async ValueTask DisposeAsync()
    {
        var failures = Nodes.Select(node => node.Failed.Exception).OfType<Exception>().ToList();
        await base.DisposeAsync();
        foreach (var disk in _disks) disk.Dispose();
        if (failures.Count > 0) throw new AggregateException("A node has ended.", failures);
    }

    protected override async Task PrepareAsync()
    {
        await Client.Grains.CallAsync<CounterValue>("counter", "c", new CounterAdd { Amount = 7 }, Soon);
        await WriteAllAsync();

        // A new replica then needs the snapshot, because the log no longer has the first entries.
        await UntilAllAsync(node => node.Keyspace.Replicas.All(replica =>
        {
            node.Raft.AskForSnapshot(replica.Partition.Group);
            return replica.Group.Status is { FirstIndex: > Keys / 2 } status && status.SnapshotIndex == status.LastIndex;
        }));
    }

    static bool IsSettled(PartitionMap map) => map.Partitions.All(partition => partition is { CarriedBy: 0, Holders.Count: 0, TakesNext: false });

    static HealthReport HealthOf(ClusterNode node) => new NodeHealth(node.Name, new NodeOperations(node)).Report();

    static void Configure(ActorClusterOptions options)
    {
        (options.Partitions, options.KeysOn, options.SnapshotEntries) = (1, StatePlace.Disk, Keys);
        options.PlacementInterval = TimeSpan.FromMilliseconds(100);
        options.Log = new NodeLogOptions(SegmentBytes: 2 * 1024 * 1024);
        options.Raft = options.Raft with { KeepTailEntries = 4 };
    }

    Task UntilAllAsync(Func<ClusterNode, bool> condition) => UntilAsync(
        () => Running.Select(node => node.Failed.Exception is { } failure ? throw failure : condition(node)).ToList().TrueForAll(holds => holds),
        () => string.Join('\n', Running.Select(node => $"{string.Join("; ", [.. HealthOf(node).Broken, .. node.Warnings])} {node.Partitions()}")));

    async Task<Failure?> PutAsync(int number)
    {
        var (key, bytes) = ($"k{number}", new byte[16 * 1024]);
        _random.NextBytes(bytes);
        var value = ByteString.CopyFrom(bytes);
        var failure = (await ExecuteAsync(key, new KvRequest { Put = new KvPut { Key = key, Value = value } })).Failure;
        if (failure is null) _expected[key] = value;
        return failure;
    }

    async Task<KvReply> ExecuteAsync(string key, KvRequest request) => await Node.Kv.ExecuteAsync(key, request, Soon);

    sealed class FillingDisk() : FileSystemDecorator(OsFileSystem.Instance), IDisposable
    {
        readonly SmallDisk _disk = SmallDisk.Mount(megabytes: 64);
        readonly Lock _gate = new();
        int _fillers;
        int _snapshotsWhileFull;

        public string DataDirectory => Path.Combine(_disk.Path, "data");

        public bool FillsAtNextSnapshot { get; set; }

        /// <summary>Gets whether the node has begun another snapshot after one that did not fit.</summary>
        public bool HasFailedSnapshot => Volatile.Read(ref _snapshotsWhileFull) > 1;

        public override IStorageFile Open(string path, FileOpening mode)
        {
            if (!path.EndsWith(".snapshot.new", StringComparison.Ordinal)) return Files.Open(path, mode);
            lock (_gate)
            {
                if (FillsAtNextSnapshot) Fill();
                if (_fillers > 0) _snapshotsWhileFull++;
            }

            return Files.Open(path, mode);
        }

        public void Fill()
        {
            lock (_gate)
            {
                FillsAtNextSnapshot = false;
                SmallDisk.Fill(Path.Combine(_disk.Path, $"filler-{_fillers++}"));
            }
        }

        public void Free()
        {
            lock (_gate)
            {
                (FillsAtNextSnapshot, _fillers) = (false, 0);
                foreach (var filler in Directory.GetFiles(_disk.Path)) File.Delete(filler);
            }
        }

        public void Dispose() => _disk.Dispose();
    }
}
