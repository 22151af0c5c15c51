using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace.Tests;

public class SplitPolicyTests
{
    const long TooLarge = 1000;

    readonly SplitPolicy _policy = new(new SplitPolicyOptions { Bytes = TooLarge, RequestsPerSecond = 100, LoadedMs = 3000, MostPartitions = 10 });
    long _now;

    [Fact]
    public void The_largest_is_split_first_and_again_only_when_that_helps()
    {
        Assert.Null(Look((1, 999, 0), (2, 10, 0)));
        Assert.Equal(Large(2), Look((1, 1500, 0), (2, 1800, 0)));
        Assert.Equal(Large(2), Look((1, 1500, 0), (2, 1800, 0))); // the split request was lost
        _policy.IsTried(Large(2));
        Assert.Equal(Large(1), Look((1, 1500, 0), (2, 1800, 0)));
        _policy.IsTried(Large(1));
        Assert.Null(Look((1, 1500, 0), (2, 1800, 0))); // all data is in one key
        Assert.Null(Look((1, 750, 0), (2, 3500, 0)));
        Assert.Equal(Large(2), Look((1, 900, 0), (2, 3600, 0)));
        _policy.IsTried(Large(2));
        Assert.Equal(Large(1), Look((1, 1000, 0), (2, 3600, 0)));
    }

    [Fact]
    public void Only_sustained_load_triggers_a_split()
    {
        Assert.Null(Look((1, 0, 5000)));
        Assert.Null(Look((1, 0, 5100)));
        Assert.Null(Look((1, 0, 5200)));
        Assert.Null(Look((1, 0, 5299)));
        Assert.Null(Look((1, 0, 5400)));
        Assert.Null(Look((1, 0, 5500)));
        Assert.Equal(Busy(1), Look((1, 0, 5600)));
        _policy.IsTried(Busy(1));
        Assert.Null(Look((1, 0, 5700)));
        Assert.Null(Look((1, 0, 5800)));
        Assert.Equal(Busy(1), Look((1, 0, 5900)));
        Assert.Null(Look((1, 0, 0))); // leadership started again
    }

    /// <summary>
    /// While nodes of an older version are members, every split is rejected. Finding the split point requires reading all stored data.
    /// </summary>
    [Fact]
    public void A_rejected_split_is_not_retried_immediately()
    {
        Assert.Equal(Large(1), Look((1, 5000, 0), (2, 1800, 0)));
        _policy.IsRefused(Large(1), _now);
        Assert.Equal(Large(2), Look((1, 5000, 0), (2, 1800, 0)));
        _policy.IsRefused(Large(2), _now);
        for (var second = 3; second <= 10; second++) Assert.Null(Look((1, 5000, 0), (2, 1800, 0)));
        Assert.Equal(Large(1), Look((1, 5000, 0), (2, 1800, 0)));
    }

    [Theory]
    [InlineData(70, false)]
    [InlineData(100, true)]
    public void Large_files_cause_a_split_only_if_their_rows_are_live(int liveMegabytes, bool isSplit)
    {
        var rows = Enumerable.Range(0, liveMegabytes).Select(i => ((ulong)i, 1L << 20));
        Assert.Equal(isSplit, SplitPoint.OfStored(HashRange.All, rows, minBytes: 96 << 20) is not null);
    }

    [Fact]
    public void A_split_occupies_all_nodes_with_its_replicas_and_no_others()
    {
        var partition = new Partition { Group = 1000, Generation = 1, Replicas = { 1, 2, 3 } };
        var before = PartitionMapView.Of(new() { Version = 1, ReplicationFactor = 3, Partitions = { partition } });
        var after = PartitionMapView.Of(SplitPlan.Apply(before, new() { Generation = 1 }, 1, new GroupId(1001)).Map!);
        Assert.False(SplitSteps.IsUnderWayOn(new NodeUid(3), before));
        Assert.True(SplitSteps.IsUnderWayOn(new NodeUid(3), after));
        Assert.False(SplitSteps.IsUnderWayOn(new NodeUid(4), after));
    }

    [Fact]
    public void Large_values_that_have_moved_are_removed_in_small_steps()
    {
        var store = new KvStore();
        var entry = new KvEntry(Google.Protobuf.ByteString.CopyFrom(new byte[1 << 20]), 1);
        for (var i = 0; i < 10; i++) store.Put($"{i}", entry);
        var left = new List<int>();
        while (store.Tidy(new HashRange(0, 0), atMost: 5_000)) left.Add(store.Count);
        Assert.Equal([6, 2, 0], left.Append(store.Count));
    }

    [Fact]
    public void There_are_never_too_many_partitions() => Assert.Null(_policy.Decide(0, [new PartitionWork(1, 5000, 0)], 10));

    /// <summary>
    /// Requests or stored values are concentrated in a small part of the hash range, so splitting in the middle would not halve them.
    /// </summary>
    [Fact]
    public void A_split_halves_the_data_and_not_the_hash_range()
    {
        var random = new Xoshiro256(1);
        var requests = new HashSample();
        for (var second = 0; second < 12; second++)
        {
            for (var i = 0; i < 5000; i++) requests.Add((ulong)random.Next(1000));
            requests.Pace();
        }

        Assert.InRange(SplitPoint.Of(HashRange.All, requests.Take())!.Value, 400ul, 600ul);
        Assert.InRange(SplitPoint.Of(HashRange.All with { First = 500 }, requests.Take())!.Value, 650ul, 850ul);
        var stored = Enumerable.Range(0, 20_000).Select(i => ((ulong)i, i < 15_000 ? 100L : 1000L)).ToArray();
        Assert.InRange(SplitPoint.Of(HashRange.All, SplitPoint.SampleOf(stored))!.Value, 16_500ul, 17_000ul);
    }

    /// <summary>When a client alternates between two keys, the sample contains both.</summary>
    [Fact]
    public void Two_busy_keys_are_separated_and_not_split_further()
    {
        var requests = new HashSample();
        for (var i = 0; i < 60_000; i++)
        {
            requests.Add(i % 2 == 0 ? "a" : "b");
            if (i % 5000 == 0) requests.Pace();
        }

        var at = SplitPoint.Of(HashRange.All, requests.Take())!.Value;
        Assert.Equal(Math.Max(StableHash.Of("a"), StableHash.Of("b")), at);
        var (lower, upper) = HashRange.All.DivideAt(at);
        Assert.Null(SplitPoint.Of(lower, requests.Take()));
        Assert.Null(SplitPoint.Of(upper, requests.Take()));
    }

    /// <summary>
    /// One key has most of the requests, and the rest alone would exceed the limit too. A few splits nearly isolate the key, and then splitting
    /// stops.
    /// </summary>
    [Theory]
    [InlineData(0.5)]
    [InlineData(0.7)]
    [InlineData(0.95)]
    public void A_partition_that_is_busy_for_one_key_is_not_split_again_and_again(double share)
    {
        var random = new Xoshiro256(7);
        var key = random.NextUInt64();
        var sample = Enumerable.Range(0, 2000).Select(_ => random.Chance(share) ? key : random.NextUInt64()).ToArray();
        var (range, splits) = (HashRange.All, 0);
        while (SplitPoint.Of(range, sample) is { } at)
        {
            range = range.DivideAt(at) is var (lower, upper) && lower.Contains(key) ? lower : upper;
            splits++;
        }

        Assert.InRange(splits, share > 0.8 ? 0 : 1, 3);
    }

    [Fact]
    public void A_partition_with_one_hash_or_no_data_is_not_split()
    {
        Assert.Null(SplitPoint.Of(HashRange.All, []));
        Assert.Null(SplitPoint.Of(HashRange.All, [5, 5, 5]));
        Assert.Null(SplitPoint.Of(new HashRange(10, 20), [1, 2, 3, 40]));
        Assert.Equal(2ul, SplitPoint.Of(HashRange.All, [2, 1]));
    }

    static DueSplit Large(uint partition) => new(partition, IsForLoad: false);

    static DueSplit Busy(uint partition) => new(partition, IsForLoad: true);

    DueSplit? Look(params (uint Partition, long Bytes, long Requests)[] led) =>
        _policy.Decide(_now += 1000, [.. led.Select(p => new PartitionWork(p.Partition, p.Bytes, p.Requests))], 2);
}
