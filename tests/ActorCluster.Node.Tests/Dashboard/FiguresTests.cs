using ActorCluster.Admin;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Membership;
using ActorCluster.Web.Dashboard;
using ActorCluster.Web.Dashboard.Figures;

namespace ActorCluster.Node.Tests.Dashboard;

/// <summary>Tests the statistics and events that a node records for the dashboard.</summary>
public class FiguresTests
{
    readonly ManualTime _time = new();

    public FiguresTests() => _time.Advance(TimeSpan.FromDays(1));

    [Fact]
    public void A_node_counts_requests_only_while_it_is_polled()
    {
        using var measures = new NodeMeasures(() => new(), _ => 0, () => ["the disk is slow"], _time);
        Assert.False(measures.IsMeasuring);
        var first = measures.Tell(new GetFigures());
        Assert.Equal(["the disk is slow"], first.Warnings);
        Assert.True(measures.IsMeasuring);

        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(first.MeasuringSince, measures.Tell(new GetFigures()).MeasuringSince);
        _time.Advance(TimeSpan.FromSeconds(14));
        Assert.True(measures.IsMeasuring);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(measures.IsMeasuring);
        Assert.NotEqual(first.MeasuringSince, measures.Tell(new GetFigures()).MeasuringSince);
    }

    [Fact]
    public void Counters_that_were_reset_yield_no_rate()
    {
        var rates = new MemberRates();
        rates.Take(Reads(1000, since: 1), at: 1);
        Assert.Equal(0, rates.Reads.Sum());
        rates.Take(Reads(1300, since: 1), at: 3);
        Assert.Equal(150, rates.Reads.Sum());
        rates.Take(Reads(1400, since: 2), at: 4);
        Assert.Equal(0, rates.Reads.Sum());

        static NodeFigures Reads(ulong count, ulong since)
        {
            var buckets = new ulong[TimeBuckets.Count];
            buckets[3] = count;
            return new NodeFigures { MeasuringSince = since, Reads = { buckets } };
        }
    }

    [Theory]
    [InlineData(0.00001)]
    [InlineData(0.0005)]
    [InlineData(0.02)]
    [InlineData(3)]
    [InlineData(170)]
    public void A_percentile_is_accurate_to_ten_percent(double seconds)
    {
        var counts = new double[TimeBuckets.Count];
        counts[TimeBuckets.Of(seconds)] = 5;
        counts[TimeBuckets.Of(seconds / 10)] += 5;
        var found = TimeBuckets.Percentile(counts, 0.99);
        if (seconds > 0.00002) Assert.InRange(found / seconds, 0.9, 1.1);
        else Assert.True(found < 0.00002);
    }

    [Fact]
    public void Leadership_gained_at_the_same_time_is_merged_into_one_event()
    {
        var events = new RecentEvents(_time);
        events.Leads(3);
        var before = Assert.Single(events.After(0));
        _time.Advance(TimeSpan.FromSeconds(1));
        events.Leads(5);
        var both = Assert.Single(events.After(before.Number));
        Assert.Equal((before.Id, 2), (both.Id, both.Partitions.Count));
        _time.Advance(TimeSpan.FromSeconds(5));
        events.Leads(7);
        events.Add(EventTopic.Members, EventLevel.Bad, "n3 is unreachable", "no answer");
        Assert.Equal(2, events.After(both.Number).Count);

        for (uint i = 0; i < 300; i++) events.Add(EventTopic.Members, EventLevel.Info, "n4 joins");
        Assert.Equal(RecentEvents.Most, events.After(0).Count);
    }

    [Fact]
    public void Splits_and_moves_are_reported_as_readable_events()
    {
        var before = new PartitionMap { Partitions = { Of(0, 1, 2), Of(1, 2, 3) } };
        var after = new PartitionMap { Partitions = { Of(0, 1, 2), Of(2, 1, 2), Of(1, 1, 3) } };
        Assert.Equal(
            ["Partition 0 was split: its upper half is partition 2", "Partition 1 is moving to n1, n3"],
            PartitionMapDiff.Between(before, after, NameOf));
        Assert.Equal(
            ["Partition 1 is moving to n2, n3", "Partition 2 was merged into its neighbor"],
            PartitionMapDiff.Between(after, before, NameOf));

        static Partition Of(uint id, params ulong[] replicas) => new() { Id = id, Replicas = { replicas } };
        static string NameOf(NodeUid uid) => $"n{uid.Value}";
    }
}
