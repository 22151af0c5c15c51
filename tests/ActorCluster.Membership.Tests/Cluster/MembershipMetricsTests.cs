using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership.Tests;

/// <summary>Tests the metrics, traces and events that a node provides for monitoring.</summary>
public class MembershipMetricsTests
{
    [Fact]
    public async Task TransitionsEventsAndConvergence_AreMeasured_AndTraced()
    {
        var measured = new ConcurrentQueue<(string NodeId, string Name, string Tags, double Value)>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, l) =>
        {
            if (instrument.Meter.Name != "ActorCluster.Membership") return;
            l.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((i, v, tags, _) => Keep(i, v, tags));
        listener.SetMeasurementEventCallback<long>((i, v, tags, _) => Keep(i, v, tags));
        listener.SetMeasurementEventCallback<double>((i, v, tags, _) => Keep(i, v, tags));
        listener.Start();
        var traced = new ConcurrentQueue<Activity>();
        using var activities = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ActorCluster.Membership",
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = traced.Enqueue,
        };
        ActivitySource.AddActivityListener(activities);

        await using var fixture = new ClusterFixture(1);
        var node = await fixture.StartAsync(0, expect: 1);
        await node.EventAsync<MemberStateChanged>(c => c.Current == MemberState.Up);
        await node.EventAsync<Confirmed>(_ => true);
        var uid = node.Membership.Uid.ToString();
        listener.RecordObservableInstruments();

        Assert.Equal(1, Of("transitions", "from=Joining,to=Up"));
        Assert.Equal(2, Of("events", "event=MemberStateChanged"));
        Assert.Equal(1, Of("members", "state=Up"));
        Assert.Equal(0, Of("members", "state=Unreachable"));
        Assert.Equal(0, Of("quarantined", ""));
        Assert.Equal(node.Membership.Current.View, Of("view", ""));
        Assert.Contains(measured, m => m.NodeId == uid && m.Name == "actorcluster.membership.convergence.duration");
        Assert.Equal(
            ["join", "up"],
            traced.Where(a => uid.Equals(a.GetTagItem("node_id"))).Select(a => a.GetTagItem("cluster.lifecycle.transition")));

        void Keep(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var id = instrument.Meter.Tags!.First(t => t.Key == "node_id").Value!.ToString()!;
            measured.Enqueue((id, instrument.Name, string.Join(',', tags.ToArray().Select(t => $"{t.Key}={t.Value}")), value));
        }

        double Of(string name, string tags) =>
            measured.Where(m => m.NodeId == uid && m.Name == "actorcluster.membership." + name && m.Tags == tags).Sum(m => m.Value);
    }

    /// <summary>Every event that appears on the event stream, in the log or in <c>actorctl watch</c> can be looked up in the documentation.</summary>
    [Fact]
    public async Task EveryEvent_IsDocumented()
    {
        var documented = await File.ReadAllTextAsync(Path.Combine(SourceTree.Root, "docs", "internals", "membership.md"));
        var events = typeof(MembershipEvent).Assembly.GetTypes().Where(t => t.IsSubclassOf(typeof(MembershipEvent))).Select(t => t.Name).ToArray();
        Assert.True(events.Length > 15);
        Assert.All(events, name => Assert.Contains($"`{name}`", documented, StringComparison.Ordinal));
    }
}
