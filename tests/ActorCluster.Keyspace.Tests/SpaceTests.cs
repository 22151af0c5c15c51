using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Space;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Protocol.Space;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests;

/// <summary>Placement respects the space of the nodes, and operators learn of a shortage in time.</summary>
public sealed class SpaceTests
{
    const long MiB = 1024 * 1024;
    const long Limit = 1200 * MiB;

    static readonly PlacementPolicy Policy = new(new PlacementOptions { GrowsWithNodes = true });

    [Theory]
    [InlineData(false, 0.60, null)]
    [InlineData(false, 0.78, "memory")]
    [InlineData(true, 0.55, null)]
    [InlineData(true, 0.78, "disk space")]
    public void Four_nodes_warn_if_three_could_not_hold_the_data_and_a_repair_never_fills_them(bool onDisk, double fill, string? shortage)
    {
        var cluster = new SizedCluster(nodes: 4, partitions: 16, (long)(Limit * fill / 12), onDisk);
        var warning = cluster.Spare().FindUnabsorbedLoss(node => $"n{node.Value}", isWarning: false);
        Assert.Equal(
            shortage is null ? null : $"the cluster cannot absorb the loss of n1: the other nodes lack the {shortage} for its replicas", warning);
        Assert.Null(cluster.Spare().FindUnplaced());

        cluster.Nodes.Remove(new(4));
        cluster.Settle();

        Assert.InRange(cluster.HighestFill, fill, 0.9);
        var lacking = cluster.Map.Partitions.Count(partition => partition.Replicas.Count(cluster.Nodes.Contains) < 3);
        Assert.Equal(shortage is null, lacking == 0);
        Assert.Equal(
            shortage is null ? null : $"{lacking} partition(s) stay under-replicated or on a leaving node, because no node has enough {shortage}",
            cluster.Spare().FindUnplaced()?.Split(':')[0]);

        cluster.Nodes.Add(new(5));
        cluster.Settle();
        Assert.All(cluster.Map.Partitions, partition => Assert.Equal(3, partition.Replicas.Count(cluster.Nodes.Contains)));
    }

    [Fact]
    public void Nodes_that_report_no_sizes_get_every_replica()
    {
        var cluster = new SizedCluster(nodes: 4, partitions: 16, Limit / 13) { Reports = false };
        Assert.Null(cluster.Spare().FindUnabsorbedLoss(_ => "", isWarning: false));
        cluster.Nodes.Remove(new(4));
        cluster.Settle();
        Assert.True(cluster.HighestFill > 1);
    }

    [Fact]
    public void A_cluster_with_one_node_for_each_replica_needs_no_spare_capacity() =>
        Assert.Null(new SizedCluster(nodes: 3, partitions: 16, Limit / 16).Spare().FindUnabsorbedLoss(_ => "", isWarning: false));

    [Fact]
    public void A_drain_waits_for_space_instead_of_dropping_replicas()
    {
        var cluster = new SizedCluster(nodes: 4, partitions: 16, Limit * 78 / 1200);
        cluster.Nodes.Remove(new(4));
        cluster.Leaving.Add(new(4));
        cluster.Settle();
        Assert.All(cluster.Map.Partitions, partition => Assert.Equal(3, partition.Replicas.Count));
        Assert.NotNull(cluster.Spare().FindUnplaced());

        cluster.Nodes.Add(new(5));
        cluster.Settle();
        Assert.DoesNotContain(cluster.Map.Partitions, partition => partition.HasReplica(new(4)));
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 12)]
    public void Balancing_gives_a_node_with_little_memory_only_what_fits(bool isOnDisk, int replicas)
    {
        var cluster = new SizedCluster(nodes: 3, partitions: 16, 50 * MiB)
        {
            Adjust = report =>
            {
                if (report.Uid == 4) (report.Memory.LimitBytes, report.GrainsOnDisk) = (210 * MiB, isOnDisk);
            },
        };
        cluster.Nodes.Add(new(4));
        cluster.Settle();
        Assert.Equal(replicas, cluster.Map.Partitions.Count(partition => partition.HasReplica(new(4))));
    }

    [Fact]
    public void Large_replicas_wait_for_the_first_report_of_a_node()
    {
        var cluster = new SizedCluster(nodes: 3, partitions: 16, 50 * MiB);
        var space = new ClusterSpace(cluster.Map, cluster.Report()) { Awaited = new HashSet<NodeUid> { new(4) } };
        Assert.False(space.Fits(cluster.Map.Partitions[0], new(4), ClusterSpace.RepairShare));
    }

    [Fact]
    public void The_moves_at_a_time_grow_with_the_nodes_but_one_node_receives_at_most_four()
    {
        var cluster = new SizedCluster(nodes: 21, partitions: 210, MiB);
        cluster.Nodes.Remove(new(21));
        Assert.Equal(20, cluster.Plan()!.Partitions.Count(partition => !partition.IsSettled));
        cluster.Settle();

        cluster.Nodes.Add(new(22));
        Assert.Equal(4, cluster.Plan()!.Partitions.Count(partition => !partition.IsSettled));
        cluster.Nodes.Remove(new(20));
        Assert.Equal(4, cluster.Plan()!.Partitions.Count(partition => partition.HasReplica(new(22))));
    }

    [Fact]
    public void The_time_left_follows_steady_growth_and_ignores_the_loading_at_a_start()
    {
        var (growing, loaded) = (new GrowthRate(), new GrowthRate());
        for (var minute = 0; minute < 10; minute++)
        {
            Assert.Equal(minute >= 6, growing.SecondsLeft(MiB) is not null);
            growing.Observe(minute * 60_000, minute * 60 * MiB);
            loaded.Observe(minute * 60_000, minute == 0 ? 0 : 500 * MiB);
        }

        Assert.Equal(300, growing.SecondsLeft(300 * MiB));
        Assert.Null(loaded.SecondsLeft(300 * MiB));
    }

    [Fact]
    public void Only_a_full_follower_in_memory_stops_a_leader_on_disk_and_only_while_it_reports()
    {
        var map = new SizedCluster(nodes: 4, partitions: 4, MiB).Map;
        var (held, other) = (map.Partitions.First(p => p.HasReplica(new(2))).Id, map.Partitions.First(p => !p.HasReplica(new(2))).Id);
        var full = new NodeSpace { Uid = 2, Memory = new() { UsedBytes = Limit, LimitBytes = Limit } };
        var followers = new FullFollowers();

        followers.Record(own: new NodeSpace(), full, "n2", nowMs: 0);
        Assert.Null(followers.Check(map, held, factor: 1));

        followers.Record(new NodeSpace { GrainsOnDisk = true }, full, "n2", nowMs: 0);
        Assert.Contains("set GrainsOn", followers.Check(map, held, factor: 1)?.Message, StringComparison.Ordinal);
        Assert.Null(followers.Check(map, held, factor: 1.125));
        Assert.Null(followers.Check(map, other, factor: 1));

        followers.Refresh(FullFollowers.LifetimeMs + 1);
        Assert.Null(followers.Check(map, held, factor: 1));
    }

    [Theory]
    [InlineData(128, 512, 127, null)]
    [InlineData(128, 1024, 50, null)]
    [InlineData(128, 1024, 103, "automatic splits end at 1024, or about 128 GiB")]
    [InlineData(128, 16, 512, "partition 7 holds 512 MiB and has not been split")]
    [InlineData(1024, 16, 1000, null)]
    [InlineData(0, 16, 1024, "SplitMegabytes is 0")]
    public void A_node_warns_before_splits_end_and_when_a_partition_outgrows_them(int splitMegabytes, int partitions, int largest, string? expected)
    {
        var options = new KeyspaceOptions { Splits = new() { Bytes = splitMegabytes * MiB } };
        var conditions = new SplitConditions(() => [(3, MiB), (7, largest * MiB)], options);
        var warning = conditions.Ending(() => partitions).Look(false) ?? conditions.Large.Look(false);
        if (expected is null) Assert.Null(warning);
        else Assert.Contains(expected, warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1_999_999, false, false)]
    [InlineData(2_000_000, false, true)]
    [InlineData(1_900_000, true, true)]
    [InlineData(1_700_000, true, false)]
    public void A_node_warns_of_so_many_rows_in_memory_that_collections_stall_it(long rows, bool isWarning, bool warns) =>
        Assert.Equal(warns, RowConditions.Many(() => rows).Look(isWarning) is not null);

    [Fact]
    public void The_size_of_a_key_range_is_estimated_from_a_few_of_its_rows()
    {
        var (random, rows) = (new Random(1), new OrderedStore<byte[], int, BytesOrder>());
        var exact = new long[4];
        for (var i = 0; i < 200_000; i++)
        {
            var key = new byte[9];
            random.NextBytes(key);
            key[0] = (byte)(i % 1000 == 0 ? 1 : i % 10 == 0 ? 0 : 3);
            var size = random.Next(100, 1000 * (key[0] + 1));
            rows.Set(key, size, out _);
            exact[key[0]] += size;
        }

        for (byte first = 0; first < 4; first++)
        {
            var read = 0;
            var estimate = rows.Capture().EstimateSum([first], first == 3 ? null : [(byte)(first + 1)], (_, size) => size + (0 * read++));
            Assert.InRange(estimate, exact[first] * (first == 1 ? 1 : 0.75), exact[first] * (first == 1 ? 1 : 1.25));
            Assert.InRange(read, 0, 10_000);
        }

        var store = new MemoryRowStore();
        store.Set([1], ByteString.CopyFromUtf8("value"));
        Assert.Equal(new Footprint(store.Bytes, 0), store.Capture().Estimate([], null));
    }

    /// <summary>A coordinator's map of partitions of one size, whose moves finish one at a time.</summary>
    sealed class SizedCluster
    {
        readonly PartitionMapPart _part = new();
        readonly long _bytes;
        readonly bool _onDisk;

        public SizedCluster(int nodes, uint partitions, long bytes, bool onDisk = false)
        {
            (_bytes, _onDisk) = (bytes, onDisk);
            Nodes = [.. Enumerable.Range(1, nodes).Select(node => new NodeUid((ulong)node))];
            var members = Nodes.Select(node => new NodeInfo { Uid = node.Value });
            _part.Formed(new FormedCluster { Partitions = partitions, ReplicationFactor = 3, Members = { members } });
        }

        public HashSet<NodeUid> Nodes { get; }

        public HashSet<NodeUid> Leaving { get; } = [];

        public bool Reports { get; init; } = true;

        public Action<NodeSpace>? Adjust { get; init; }

        public PartitionMapView Map => _part.Current!;

        /// <summary>Gets the highest share of its limit that a node has ever held.</summary>
        public double HighestFill { get; private set; }

        public SpareCapacity Spare() => new(Map, new ClusterSpace(Map, Report()), Nodes, [.. Nodes]);

        public PartitionMapView? Plan() =>
            Policy.PlanWithin(new ClusterSpace(Map, Report()), Map, Nodes.ToDictionary(node => node, _ => true), Leaving) is { } plan
                ? PartitionMapView.Of(plan)
                : null;

        public void Settle()
        {
            for (var step = 0; step < 1000; step++)
            {
                HighestFill = Math.Max(HighestFill, Nodes.Max(node => Map.Partitions.Count(p => p.HasReplica(node))) * _bytes / (double)Limit);
                var command = Plan() is { } plan ? new PartitionMapCommand { ExpectedVersion = Map.Version, Map = plan.Map }
                    : Map.Partitions.FirstOrDefault(p => !p.IsSettled) is { } moved
                        ? new PartitionMapCommand { Settled = new() { Partition = moved.Id, ReplicasVersion = moved.ReplicasVersion } }
                        : null;
                if (command is null) return;
                Assert.Null(_part.Apply(command).Failure);
            }

            Assert.Fail("The placement did not settle.");
        }

        /// <summary>A node reports a replica only once it has arrived.</summary>
        public Dictionary<NodeUid, NodeSpace> Report() => Nodes.Union(Leaving).Where(_ => Reports).ToDictionary(node => node, node =>
        {
            var report = new NodeSpace
            {
                Uid = node.Value,
                GrainsOnDisk = _onDisk,
                Memory = new() { LimitBytes = Limit },
                Disk = new() { LimitBytes = _onDisk ? Limit : 10 * Limit },
            };
            Adjust?.Invoke(report);
            var memory = report.GrainsOnDisk ? 0 : _bytes;
            foreach (var partition in Map.Partitions.Where(p => (p.IsSettled ? p.Replicas : p.Holders).Contains(node)))
            {
                var replica = new ReplicaSpace { Partition = partition.Id, DiskBytes = _bytes, StateBytes = _bytes };
                (replica.MemoryBytes, replica.GrainsBytes) = (memory, memory);
                report.Replicas.Add(replica);
                report.Memory.UsedBytes += memory;
                report.Disk.UsedBytes += _bytes;
            }

            return report;
        });
    }
}
