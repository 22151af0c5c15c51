using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Reflection;
using ActorCluster.Web.Admin;

namespace ActorCluster.Node.Tests;

public class PrometheusMetricsTests
{
    [Fact]
    public void B103_CountersGaugesAndHistograms_InPrometheusFormat()
    {
        using var metrics = new PrometheusMetrics();
        using var meter = new Meter("ActorCluster.Test", null, [new("node", "n1")]);
        using var other = new Meter("SomebodyElse");
        other.CreateCounter<long>("not.ours").Add(1);
        var counter = meter.CreateCounter<long>("test.things", "{thing}", "Things that happened");
        counter.Add(2, new KeyValuePair<string, object?>("kind", "a \"b\"\n"));
        counter.Add(1, new KeyValuePair<string, object?>("kind", "a \"b\"\n"));
        var sizes = new List<int> { 7, 8 };
        meter.CreateObservableGauge("test.sizes", () => sizes.Select(s => new Measurement<int>(s, new KeyValuePair<string, object?>("at", s))));
        var duration = meter.CreateHistogram<double>("test.duration", "s");
        duration.Record(0.002);
        duration.Record(100);

        var text = metrics.Write();
        Assert.Contains(
            "# HELP test_things_total Things that happened\n# TYPE test_things_total counter\ntest_things_total{node=\"n1\",kind=\"a "
                + "\\\"b\\\"\\n\"} 3\n", text, StringComparison.Ordinal);
        Assert.Contains("test_sizes{node=\"n1\",at=\"7\"} 7\ntest_sizes{node=\"n1\",at=\"8\"} 8\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "test_duration_seconds_bucket{node=\"n1\",le=\"0.001\"} 0\ntest_duration_seconds_bucket{node=\"n1\",le=\"0.0025\"} 1\n",
            text,
            StringComparison.Ordinal);
        Assert.Contains(
            "le=\"30\"} 1\ntest_duration_seconds_bucket{node=\"n1\",le=\"+Inf\"} 2\ntest_duration_seconds_sum{node=\"n1\"} "
                + "100.002\ntest_duration_seconds_count{node=\"n1\"} 2\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("not_ours", text, StringComparison.Ordinal);

        sizes.Remove(7);
        Assert.DoesNotContain("at=\"7\"", metrics.Write(), StringComparison.Ordinal);
    }

    /// <summary>A node that stops disposes its meters at any time. Here the first gauge does so, before the second is read.</summary>
    [Fact]
    public void A_meter_may_be_disposed_during_a_scrape()
    {
        using var metrics = new PrometheusMetrics(["Disposed.Test"]);
        using var stopping = new Meter("Disposed.Test");
        using var running = new Meter("Disposed.Test");
        stopping.CreateObservableGauge("test.first", () =>
        {
            stopping.Dispose();
            return 1;
        });
        stopping.CreateObservableGauge("test.second", () => 2);
        running.CreateObservableGauge("test.third", () => 3);

        var text = metrics.Write();

        Assert.Contains("test_third 3\n", text, StringComparison.Ordinal);
        Assert.Contains("actorcluster_metrics_dropped_total 0\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_gauge_that_throws_is_counted_and_does_not_hide_the_others()
    {
        using var metrics = new PrometheusMetrics(["Throwing.Test"]);
        using var meter = new Meter("Throwing.Test");
        meter.CreateObservableGauge("test.broken", int () => throw new InvalidOperationException());
        meter.CreateObservableGauge("test.working", () => 1);

        var text = metrics.Write();

        Assert.Contains("test_working 1\n", text, StringComparison.Ordinal);
        Assert.Contains("actorcluster_metrics_dropped_total 1\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Series_are_distinguished_by_the_names_and_values_of_all_tags()
    {
        using var metrics = new PrometheusMetrics(["Tags.Test"]);
        using var meter = new Meter("Tags.Test");
        var counter = meter.CreateCounter<long>("calls");
        var changing = new System.Text.StringBuilder();
        for (var round = 0; round < 2; round++)
        {
            counter.Add(1, new("route", "/a"), new("status", 200));
            counter.Add(10, new("route", "/a"), new("status", 503));
            counter.Add(100, new("route", "/a"), new("code", 200));
            counter.Add(1000, new("route", "/a"), new("status", "200"));
            counter.Add(7, new KeyValuePair<string, object?>("route", changing.Append('x')));
        }

        Assert.Equal(
            [
                "calls_total{route=\"/a\",code=\"200\"} 200",
                "calls_total{route=\"/a\",status=\"200\"} 2002",
                "calls_total{route=\"/a\",status=\"503\"} 20",
                "calls_total{route=\"x\"} 7", "calls_total{route=\"xx\"} 7",
            ],
            metrics.Write().Split('\n').Where(line => line.StartsWith("calls", StringComparison.Ordinal)));
    }

    /// <summary>
    /// An alert on an increase would miss the first event of a counter that did not exist before. This covers every counter of the runtime.
    /// </summary>
    [Fact]
    public async Task Every_counter_exists_right_after_a_node_starts()
    {
        using var metrics = new PrometheusMetrics();
        var counters = new ConcurrentBag<Instrument>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (IsOurs(instrument.Meter.Name) && IsCounter(instrument.GetType())) counters.Add(instrument);
        };
        listener.Start();
        await using var cluster = new InProcessCluster(new ClusterBuilder().InMemory().Partitions(1).DefaultShutdown().Options(o => o.Name = "m1"));
        await cluster.StartNodeAsync(0);
        var text = metrics.Write();

        // Counters in static classes are created on first use, which must come before the first event.
        var fields = AppDomain.CurrentDomain.GetAssemblies().Where(a => IsOurs(a.GetName().Name!)).SelectMany(a => a.GetTypes())
            .Where(t => !t.ContainsGenericParameters)
            .SelectMany(t => t.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
            .Where(f => IsCounter(f.FieldType));
        foreach (var field in fields) counters.Add((Instrument)field.GetValue(null)!);
        Assert.True(counters.Count > 4);
        Assert.All(counters, c => Assert.Matches($"(?m)^{c.Name.Replace('.', '_')}_total(\\{{.*\\}})? [0-9]+$", text));
        Assert.Contains("event=\"NodeQuarantined\"} 0\n", text, StringComparison.Ordinal);
        Assert.Matches("transitions_total\\{node=\"m1\".*from=\"Up\",to=\"Unreachable\"\\} 0\n", text);

        static bool IsOurs(string name) => name.StartsWith("ActorCluster.", StringComparison.Ordinal);

        static bool IsCounter(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Counter<>);
    }

    [Fact]
    public void A_counter_is_0_before_its_first_measurement()
    {
        using var metrics = new PrometheusMetrics();
        using var meter = new Meter("ActorCluster.Test", null, [new("node", "n1")]);
        var counter = meter.CreateCounter<long>("test.first");
        meter.CreateHistogram<double>("test.lasted", "s");
        Assert.Contains("test_first_total{node=\"n1\"} 0\n", metrics.Write(), StringComparison.Ordinal);
        Assert.Contains("test_lasted_seconds_count{node=\"n1\"} 0\n", metrics.Write(), StringComparison.Ordinal);
        counter.Add(1, new KeyValuePair<string, object?>("kind", "a"));
        Assert.DoesNotContain("test_first_total{node=\"n1\"} 0\n", metrics.Write(), StringComparison.Ordinal);
        Assert.Contains("test_first_total{node=\"n1\",kind=\"a\"} 1\n", metrics.Write(), StringComparison.Ordinal);
    }

    /// <summary>A gauge may need a lock that is held by a thread that is about to record a measurement.</summary>
    [Fact]
    public void A_gauge_that_waits_for_a_recording_thread_does_not_deadlock()
    {
        using var metrics = new PrometheusMetrics();
        using var meter = new Meter("ActorCluster.Test");
        var counter = meter.CreateCounter<long>("test.counted");
        meter.CreateObservableGauge("test.waited", () => Task.Run(() => counter.Add(1)).Wait(TimeSpan.FromSeconds(20)) ? 1 : 0);
        Assert.Contains("test_waited 1\n", metrics.Write(), StringComparison.Ordinal);
    }

    [Fact]
    public void Series_are_bounded_and_dropped_measurements_are_counted()
    {
        using var metrics = new PrometheusMetrics();
        using var meter = new Meter("ActorCluster.Test");
        var counter = meter.CreateCounter<long>("test.many");
        for (var i = 0; i < PrometheusMetrics.MaxSeries + 5; i++) counter.Add(1, new KeyValuePair<string, object?>("i", i));
        Assert.Contains("actorcluster_metrics_dropped_total 5\n", metrics.Write(), StringComparison.Ordinal);
    }
}
