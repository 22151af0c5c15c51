using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;
using Proto.Cluster;

namespace ActorCluster.Grains.Tests;

/// <summary>What a handler threw reaches the caller, the log and the trace.</summary>
public sealed class HandlerExceptionTests : IDisposable
{
    [GrainException]
    class BankException(string message) : Exception(message);

    sealed class OverdrawnException(string account, decimal missing) : BankException($"{account} lacks {missing}")
    {
        public decimal Missing { get; } = missing;

        public Stack<string> Hints { get; init; } = [];
    }

    [GrainException]
    sealed class UnserializableException() : Exception("holds a delegate")
    {
        public Action Retry { get; } = static () => { };
    }

    sealed class ThrowingGrain : ReplicatedGrain<Empty>
    {
        public ThrowingGrain() => On<StringValue>(async what =>
        {
            if (Identity == "outer") await Grains.CallAsync<Empty>(Kind, "inner", what);
            ThrowFromHelper(what.Value);
        });

        protected override Task OnActivateAsync(CancellationToken ct)
        {
            if (Identity == "unlucky") ThrowFromHelper("");
            return Task.CompletedTask;
        }

        [MethodImpl(MethodImplOptions.NoInlining)]
        static void ThrowFromHelper(string what) => throw (what switch
        {
            "overdrawn" => new OverdrawnException("ann", 12.5m) { Hints = new(["wait", "deposit"]) },
            "unserializable" => new UnserializableException(),
            "huge" => new AggregateException(new string('ü', 2_000_000), Enumerable.Range(0, 1000).Select(i => new IOException($"{i}"))),
            _ => new InvalidOperationException("the order cannot be saved", new IOException("the disk is full")),
        });
    }

    readonly LogEntries _log = new();

    public void Dispose() => _log.Dispose();

    static Task<TestCluster> StartAsync(string kind, int workers = 0) =>
        TestCluster.StartAsync(1, 1, 1, () => new GrainKinds().Add<ThrowingGrain>(kind, new GrainKindOptions { Workers = workers }));

    static Task<T> ThrowsAsync<T>(TestCluster cluster, string kind, string identity, string what = "") where T : Exception => Assert.ThrowsAsync<T>(
        () => cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>(kind, identity, new StringValue { Value = what }, TestCluster.Soon()));

    [Theory]
    [InlineData("throws", "x", 0)]
    [InlineData("throws-in-worker", "x", 1)]
    [InlineData("throws-in-activation", "unlucky", 0)]
    [InlineData("throws-in-worker-activation", "unlucky", 1)]
    public async Task The_caller_and_the_log_get_the_stack_trace_and_the_inner_exceptions(string kind, string identity, int workers)
    {
        await using var cluster = await StartAsync(kind, workers);
        var error = await ThrowsAsync<GrainCallException>(cluster, kind, identity);

        var remote = Assert.IsType<RemoteGrainException>(error.InnerException);
        Assert.Equal(("System.InvalidOperationException", "the order cannot be saved"), (remote.TypeName, remote.Message));
        Assert.Contains("ThrowFromHelper", remote.StackTrace, StringComparison.Ordinal);
        Assert.Equal("the disk is full", remote.InnerException!.Message);
        Assert.Contains("System.IO.IOException: the disk is full", error.ToString(), StringComparison.Ordinal);
        await _log.FirstWithAsync($"{kind}/{identity}", "ThrowFromHelper", "the disk is full");
    }

    [Fact]
    public async Task A_call_that_arrives_after_its_activation_has_failed_gets_the_cause()
    {
        await using var cluster = await TestCluster.StartAsync(
            1, 1, 1, () => new GrainKinds().Add<ThrowingGrain>("fails-early"), grains: new GrainOptions { ActivationTimeout = TestCluster.Patience });
        var node = cluster.Nodes[0];
        var pid = await node.Cluster.GetAsync("unlucky", "fails-early", TestCluster.Soon());
        await _log.FirstWithAsync("fails-early/unlucky");

        var call = new GrainCall { MessageType = StringValue.Descriptor.FullName };
        var failure = (await node.System.Root.RequestAsync<GrainReply>(pid!, call, TestCluster.Soon())).Failure;
        Assert.Equal((ErrorCode.ActivationFailed, "the order cannot be saved"), (failure.Code, failure.Exception.Message));
    }

    [Fact]
    public async Task A_recurring_exception_is_logged_once_per_interval_and_recorded_on_every_span()
    {
        var recorded = new ConcurrentQueue<string>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ActorCluster.Grains",
            Sample = (ref options) => options.Name == "turn recurs" ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = span =>
            {
                if (span.DisplayName != "turn recurs") return;
                foreach (var tag in span.Events.SelectMany(e => e.Tags).Where(tag => tag.Key == "exception.stacktrace"))
                    recorded.Enqueue($"{tag.Value}");
            },
        };
        ActivitySource.AddActivityListener(listener);
        await using var cluster = await StartAsync("recurs");
        var began = TimeProvider.System.GetTimestamp();
        for (var i = 0; i < 20; i++) await ThrowsAsync<GrainCallException>(cluster, "recurs", $"{i}");

        Assert.InRange(_log.With("recurs/").Length, 1, 1 + (TimeProvider.System.GetElapsedTime(began) / HandlerLog.Interval));
        Assert.Equal(20, recorded.Count(trace => trace.Contains("ThrowFromHelper", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("x")]
    [InlineData("outer")]
    public async Task An_opted_in_exception_is_caught_by_its_type_also_through_another_grain(string identity)
    {
        await using var cluster = await StartAsync("bank");
        var error = await ThrowsAsync<OverdrawnException>(cluster, "bank", identity, "overdrawn");
        Assert.Equal(("ann lacks 12.5", 12.5m, "deposit"), (error.Message, error.Missing, error.Hints.Peek()));
        Assert.Contains("ThrowFromHelper", error.StackTrace, StringComparison.Ordinal);
        Assert.Equal(OutcomeKind.NotExecuted, Assert.IsAssignableFrom<RequestFailedException>(error.InnerException).Outcome);
    }

    [Fact]
    public async Task An_exception_that_cannot_be_fully_serialized_still_fails_the_call_with_its_description()
    {
        await using var cluster = await StartAsync("odd");
        var plain = await ThrowsAsync<GrainCallException>(cluster, "odd", "x", "unserializable");
        Assert.Equal("holds a delegate", plain.InnerException!.Message);

        var huge = await ThrowsAsync<GrainCallException>(cluster, "odd", "x", "huge");
        Assert.Equal(7, ((RemoteGrainException)huge.InnerException!).InnerExceptions.Count);
        Assert.InRange(huge.Failure.CalculateSize(), 1, 64 * 1024);
    }
}
