using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Hosting;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Web.Admin;
using Google.Protobuf;

namespace ActorCluster.Node.Tests;

/// <summary>A node reports a problem in /health while it lasts, in the log when it starts and ends, and in a metric.</summary>
public sealed class WarningsTests
{
    const long MiB = 1024 * 1024;

    /// <summary>Each warning starts at its threshold, persists slightly below it, and clears when capacity or speed recovers.</summary>
    public static TheoryData<string, long, long, long, string> Conditions => new()
    {
        { "disk_full", 1, 1, 0, "its disk is full" },
        { "disk_slow", 100, 60, 49, "a sync, which every write waits for, takes 100 ms" },
        { "log_long", (2048 * MiB) + 1, 1900 * MiB, 1792 * MiB, "its log uses 2048 MiB, above the target of 2048" },
        { "partition_full", 1024 * MiB, 1000 * MiB, 900 * MiB, "partition 3 holds 1024 MiB of at most 1024" },
        { "memory_full", 64 * MiB, 62 * MiB, 60 * MiB, "the node's partitions hold 64 MiB and its memory allows 64" },
        { "nearly_full", 52 * MiB, 49 * MiB, 47 * MiB, "partitions use 81% of their 64 MiB" },
    };

    [Theory]
    [MemberData(nameof(Conditions))]
    public async Task A_warning_starts_at_its_threshold_and_clears_well_below_it(
        string name, long begins, long lasts, long ends, string reason)
    {
        long measured = 0;
        var memory = new MemoryShare("state", 64 * MiB);
        NodeCondition[] all =
        [
            DiskConditions.Full(() => measured > 0),
            DiskConditions.Slow(() => TimeSpan.FromMilliseconds(measured)),
            DiskConditions.LongLog(() => measured, 2048 * MiB),
            PartitionConditions.Full(() => [(2, 5), (3, measured)], 1024 * MiB),
            PartitionConditions.MemoryFull(memory),
            PartitionConditions.NearlyFull(() => [], 1024 * MiB, memory),
        ];
        var log = new LogLines();
        using var metrics = new PrometheusMetrics();
        using var warnings = new NodeWarnings("w1", new ManualTime(), log);
        warnings.Watch(all.Single(c => c.Name == name));
        var cluster = new KnownCluster();
        await using var api = ServedApi.Of(new InMemoryKv(1), cluster);
        await api.StartAsync(CancellationToken.None);
        using var http = new HttpClient { BaseAddress = api.Addresses[0] };

        Assert.Equal(("Healthy", 0, 0), await LookAsync(0));
        Assert.Equal(("Degraded", 1, 1), await LookAsync(begins));
        Assert.Equal(("Degraded", 1, 1), await LookAsync(lasts));
        Assert.Equal(("Healthy", 0, 0), await LookAsync(ends));
        Assert.Equal(("Healthy", 0, 0), await LookAsync(lasts == begins ? 0 : lasts));
        Assert.Equal(2, log.All.Count);
        Assert.StartsWith("Warning: w1: ", log.All[0], StringComparison.Ordinal);
        Assert.Contains(reason, log.All[0], StringComparison.Ordinal);
        Assert.StartsWith("Information: w1: warning cleared: ", log.All[1], StringComparison.Ordinal);

        async Task<(string? Status, int Warnings, int Metric)> LookAsync(long now)
        {
            measured = now;
            memory.Measured(now);
            warnings.Look();
            cluster.Warnings = warnings.Active;
            var answer = await http.GetAsync("/health");
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
            var json = JsonDocument.Parse(await answer.Content.ReadAsStringAsync()).RootElement;
            var metric = $"actorcluster_node_warnings{{node=\"w1\",condition=\"{name}\"}} ";
            var text = metrics.Write();
            var value = text[text.IndexOf(metric, StringComparison.Ordinal) + metric.Length] - '0';
            return (json.GetProperty("status").GetString(), json.GetProperty("warnings").GetArrayLength(), value);
        }
    }

    [Fact]
    public void Several_slow_syncs_or_one_hanging_sync_raise_the_slow_disk_warning()
    {
        var time = new ManualTime();
        var disk = new SlowLog(time);
        using var log = new TimedLog(disk, time);
        Sync(took: 1500);
        Assert.InRange(log.SyncTime.TotalMilliseconds, 90, 99); // one slow sync does not indicate a slow disk
        Sync(took: 200);
        Assert.True(log.SyncTime >= DiskConditions.SlowSync);
        for (var i = 0; i < 12; i++) Sync(took: 1);
        Assert.True(log.SyncTime < DiskConditions.SlowSync / 2);

        disk.WhileSyncing = () => Assert.True(log.SyncTime >= DiskConditions.SlowSync);
        Sync(took: 2000);
        time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(TimeSpan.Zero, log.SyncTime);

        void Sync(int took)
        {
            disk.Takes = TimeSpan.FromMilliseconds(took);
            log.Sync();
        }
    }

    /// <summary>Many members have default implementations, so the compiler would not report a missing one.</summary>
    [Fact]
    public void The_timed_log_forwards_every_call() =>
        Assert.All(typeof(TimedLog).GetInterfaceMap(typeof(INodeLog)).TargetMethods, m => Assert.Equal(typeof(TimedLog), m.DeclaringType));

    /// <summary>Uses a real node. Another file takes the space for the log's reserve, and is then deleted.</summary>
    [Fact]
    public async Task A_node_reports_a_full_disk_until_space_is_freed()
    {
        var files = new InMemoryFileSystem(160 * MiB);
        files.CreateDirectory("other");
        using (var other = files.Open("other/file", FileOpening.Create)) other.Preallocate(90 * MiB);
        var log = new LogLines();
        await using var cluster = new InProcessCluster(Logging(log).Files(files).Options(options => options.Tick = TimeSpan.FromMilliseconds(5)));
        var node = await cluster.StartNodeAsync(0);

        await log.SaysAsync("Warning: n1: its disk is full");
        Assert.Contains("its disk is full", Assert.Single(new NodeOperations(node).Warnings), StringComparison.Ordinal);
        files.Delete("other/file");
        await log.SaysAsync("Information: n1: warning cleared: its disk is full");
        Assert.Empty(node.Warnings);
    }

    /// <summary>The log has its reserve, but the node cannot save the next view of the cluster.</summary>
    [Fact]
    public async Task A_node_whose_disk_has_no_free_byte_warns_and_keeps_running()
    {
        var files = new InMemoryFileSystem(160 * MiB);
        var log = new LogLines();
        await using var cluster = await Logging(log).Files(files).StartAsync();
        var node = cluster.Node;
        files.CreateDirectory("other");
        using (var other = files.Open("other/file", FileOpening.Create))
        {
            for (var step = 128 * MiB; step > 0; step /= 2)
                Assert.True(Record.Exception(() => other.Preallocate(other.Length + step)) is null or DiskFullException);
        }

        var change = MapEdits.Lead(node.Keyspace.Map!, partition: 0, node.Uid).Command!;
        Assert.Null((await node.MapChanges.AskAsync(change, CancellationToken.None)).Failure);

        await await Task.WhenAny(log.SaysAsync("Warning: n1: its disk is full"), node.Failed);
        files.Delete("other/file");
        await await Task.WhenAny(log.SaysAsync("Information: n1: warning cleared: its disk is full"), node.Failed);
    }

    [Fact]
    public async Task A_node_reports_a_full_partition_until_keys_are_deleted()
    {
        using var metrics = new PrometheusMetrics();
        var log = new LogLines();

        // The metrics are those of the whole process, so the name must differ from those of the nodes in other tests.
        await using var cluster = await Logging(log).InMemory()
            .Options(options => (options.Name, options.Keyspace) = ("full", options.Keyspace with { MaxPartitionBytes = 100_000 })).StartAsync();
        var node = cluster.Node;

        Assert.Null(await DoAsync(new KvRequest { Put = new KvPut { Key = "a", Value = ByteString.CopyFrom(new byte[100_000]) } }));
        await log.SaysAsync("Warning: full: partition 0 holds");
        Assert.Equal(ErrorCode.Overloaded, (await DoAsync(new KvRequest { Put = new KvPut { Key = "b", Value = ByteString.Empty } }))?.Code);
        Assert.Single(node.Warnings);
        var measured = Regex.Matches(metrics.Write(), "warnings{node=\"full\",condition=\"(.*)").Select(m => m.Groups[1].Value);
        string[] inactive =
        [
            "awaiting_deployment", "dead_letter_queue_full", "dead_letters", "deliveries_delayed", "disk_full", "disk_slow", "grain_threads",
            "grains_not_indexed", "activations_full", "clock_wrong", "clocks_disagree", "nearly_full", "time_ahead",
            "join_rejected", "log_long", "memory_full", "native_library_missing", "open_files", "peer_quarantined", "peer_unreachable",
            "restore_unfinished", "seeds_unreadable", "snapshot_failing", "suspect", "time_zone_missing", "udp_unavailable", "unserved_grains",
            "topic_keys_parked", "topic_nearly_full", "grain_crashes", "diskless_majority", "deliveries_held", "restore_abandoned",
            "application_crashes", "application_impaired", "kinds_contested", "impaired", "grain_misuse", "message_rejected",
            "disk_nearly_full", "no_spare_capacity", "replicas_unplaced", "partition_large", "splits_ending", "many_rows", "connections_nearly_full",
            "replicas_lost", "insecure", "secret_readable", "upgrade_incomplete", "erasure_overdue",
        ];
        string[] expected = [.. inactive.Select(condition => $"{condition}\"}} 0"), "partition_full\"} 1"];
        Assert.Equal(expected.Order(StringComparer.Ordinal), measured.Order(StringComparer.Ordinal));

        Assert.Null(await DoAsync(new KvRequest { Delete = new KvDelete { Key = "a" } }));
        await log.SaysAsync("Information: full: warning cleared: partition 0 holds");
        Assert.Empty(node.Warnings);

        async Task<Failure?> DoAsync(KvRequest request) => (await node.Kv.ExecuteAsync("a", request, default)).Failure;
    }

    static ClusterBuilder Logging(LogLines log) => new ClusterBuilder().Partitions(1).DefaultShutdown().Setup(setup => setup with { Loggers = log });

    sealed class SlowLog(ManualTime time) : INodeLog
    {
        public TimeSpan Takes { get; set; }

        public Action? WhileSyncing { get; set; }

        public IReadOnlyList<RecoveredGroup> Recovered => [];

        public long SizeBytes => 0;

        public void Append(IReadOnlyList<LogWrite> batch)
        {
        }

        public void Sync()
        {
            time.Advance(Takes);
            WhileSyncing?.Invoke();
        }

        public void Seal()
        {
        }

        public void Dispose()
        {
        }
    }
}
