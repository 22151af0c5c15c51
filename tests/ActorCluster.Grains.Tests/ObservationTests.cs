using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Threading.Channels;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Protocol;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>Tests the traces and metrics of grains, and the call limit of a kind.</summary>
public sealed class ObservationTests : IAsyncLifetime
{
    sealed class SeenGrain : ReplicatedGrain<StringValue>
    {
        public SeenGrain(SemaphoreSlim begun, Task gate)
        {
            On<StringValue>(add => new StringValue { Value = State.Value += add.Value });
            On<Empty>(async _ =>
            {
                var reply = await Grains.CallAsync<StringValue>("seen", "second", new StringValue { Value = "a" });
                Send("seen", "third", new StringValue { Value = "b" });
                Remind("now", TimeSpan.Zero, new StringValue());
                State.Value = reply.Value;
                return reply;
            });
            On<Int64Value>(async _ => await Grains.CallAsync<StringValue>("seen", "second", new StringValue()));
            On<BoolValue>(async _ =>
            {
                begun.Release();
                await gate;
            });
            On<Int32Value>(_ => throw new InvalidOperationException("no numbers"));
        }
    }

    readonly SemaphoreSlim _begun = new(0);
    readonly TaskCompletionSource _gate = new();
    TestCluster _cluster = null!;

    GrainClient Grains => _cluster.Nodes[0].Runtime.Grains;

    public async Task InitializeAsync() => _cluster = await TestCluster.StartAsync(
        nodes: 1,
        partitions: 1,
        replicas: 1,
        kinds: () => new GrainKinds().Add("seen", () => new SeenGrain(_begun, _gate.Task), new GrainKindOptions { MaxCalls = 2 }));

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _begun.Dispose();
    }

    Task<StringValue> CallAsync(IMessage message, string identity = "first") =>
        Grains.CallAsync<StringValue>("seen", identity, message, TestCluster.Soon());

    [Fact]
    public async Task One_trace_spans_the_caller_and_the_log_entry_and_later_sends_are_linked()
    {
        await CallAsync(new StringValue());
        var ended = Channel.CreateUnbounded<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "ActorCluster.Grains" or "test",
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = activity => ended.Writer.TryWrite(activity),
        };
        ActivitySource.AddActivityListener(listener);
        using var source = new ActivitySource("test");
        var root = source.StartActivity("request")!;
        root.TraceStateString = "shop=1";
        await CallAsync(new Empty());
        root.Stop();

        var seen = new Dictionary<string, Activity>(StringComparer.Ordinal);
        var later = new Dictionary<string, Activity>(StringComparer.Ordinal);
        while (later.Count < 2 || !seen.ContainsValue(root))
        {
            var activity = await ended.Reader.ReadAsync(TestCluster.Soon());
            if (activity.TraceId == root.TraceId)
                seen.Add($"{activity.DisplayName} {activity.GetTagItem("grain.identity")} {activity.Parent?.GetTagItem("grain.identity")}", activity);
            else if (activity.Links.Any(link => link.Context.TraceId == root.TraceId))
                later.Add($"{activity.DisplayName} {activity.GetTagItem("grain.identity")}", activity);
        }

        string[] inOrder = ["request  ", "call seen first ", "turn seen first ", "call seen second first", "turn seen second ", "commit  second"];
        Assert.Equal([.. inOrder, "commit  first"], seen.Keys.OrderBy(k => k == "commit  first" ? 99 : Array.IndexOf(inOrder, k)));
        for (var i = 1; i < inOrder.Length; i++) Assert.Equal(seen[inOrder[i - 1]].SpanId, seen[inOrder[i]].ParentSpanId);
        Assert.Equal("shop=1", seen["turn seen second "].TraceStateString);
        Assert.Equal(["deliver seen third", "remind seen first"], later.Keys.Order());
        Assert.All(later.Values, activity => Assert.Equal(seen["turn seen first "].SpanId, activity.Links.Single().Context.SpanId));
    }

    [Fact]
    public async Task A_kind_limits_and_counts_its_concurrent_calls()
    {
        var counted = new ConcurrentDictionary<string, double>(StringComparer.Ordinal);
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, l) =>
            {
                if (instrument.Meter.Name == "ActorCluster.Grains")
                    l.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Count(instrument, value, tags, add: false));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Count(instrument, value, tags, add: true));
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Count(instrument, 1, tags, add: true));
        listener.Start();

        Task[] waiting = [CallAsync(new BoolValue(), "slow"), CallAsync(new Int64Value())];
        await waiting[1]; // its nested call of the same kind is admitted too
        waiting[1] = CallAsync(new BoolValue(), "slower");
        for (var i = 0; i < 2; i++) await _begun.WaitAsync(TestCluster.Soon());
        var full = await Assert.ThrowsAsync<GrainCallException>(() => CallAsync(new StringValue()));
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.Overloaded), (full.Failure.Outcome, full.Failure.Code));
        Assert.Contains("2 concurrent calls of kind 'seen'", full.Message, StringComparison.Ordinal);
        listener.RecordObservableInstruments();
        Assert.Equal(2, counted["actorcluster.grains.calls seen"]);
        Assert.Equal(4, counted["actorcluster.grains.activations seen"]);

        _gate.SetResult();
        foreach (var call in waiting) await Assert.ThrowsAsync<InvalidOperationException>(() => call); // they return Empty
        await Assert.ThrowsAsync<GrainCallException>(() => CallAsync(new Int32Value()));
        Assert.Equal(1, counted["actorcluster.grains.call.failures seen Overloaded"]);
        Assert.Equal(1, counted["actorcluster.grains.call.failures seen GrainFailed"]);
        Assert.Equal(5, counted["actorcluster.grains.call.duration seen"]);

        var counts = GrainMetrics.Of("seen");
        counts.Begin();
        counts.End(TimeSpan.Zero, Failures.NotExecuted(ErrorCode.NotLeader, "another node leads"));
        Assert.DoesNotContain("actorcluster.grains.call.failures seen NotLeader", counted.Keys);
        Assert.Equal(5, counted["actorcluster.grains.call.duration seen"]);

        void Count(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags, bool add)
        {
            var name = instrument.Name;
            foreach (var tag in tags) name += $" {tag.Value}";
            counted.AddOrUpdate(name, value, (_, before) => add ? before + value : value);
        }
    }
}
