using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;
using Proto.Cluster;

namespace ActorCluster.Grains.Tests;

/// <summary>A failure is NotExecuted only when the turn cannot have written anything through the runtime.</summary>
public sealed class OutcomeTests : IAsyncLifetime
{
    /// <summary>Performs the action that its identity names, and then fails as its message specifies.</summary>
    sealed class FailingGrain : ReplicatedGrain<StringValue>
    {
        public FailingGrain(OutcomeTests test) => On<StringValue>(async how =>
        {
            await DoAsync(test);
            if (how.Value == "throw") throw new InvalidOperationException("as planned");
            if (how.Value == "refuse") throw new GrainRefusedException("as planned");
            if (how.Value == "grow") State.Value = new string('x', Limits.MaxValueBytes + 1);
        });

        Task DoAsync(OutcomeTests test) => Identity switch
        {
            "writes a grain" => Grains.CallAsync<CounterValue>("counter", "a", new CounterAdd { Amount = 1 }),
            "writes a key" => test.Node.Runtime.Kv.AddAsync("a", 1),
            "writes through Proto.Cluster" =>
                test.Node.Cluster.RequestAsync<CounterValue>("a", "counter", new CounterAdd { Amount = 1 }, TestCluster.Soon()),
            "writes through a grain that changes nothing itself" => Grains.CallAsync<Empty>("failing", "writes a grain", new StringValue()),
            "catches a failure after a write" => Caught(Grains.CallAsync<Empty>("failing", "writes a grain", new StringValue { Value = "throw" })),
            "does not await its write" => Task.FromResult(Grains.CallAsync<CounterValue>("counter", "a", new CounterAdd { Amount = 1 })),
            "starts a timer" => Task.FromResult(StartTimer(TimeSpan.FromDays(1), Timeout.InfiniteTimeSpan, new StringValue())),
            "reads a grain" => Grains.CallAsync<CounterValue>("counter", "a", new CounterGet()),
            "reads a key" => test.Node.Runtime.Kv.ListAsync(new KeyQuery()),
            "reads through another grain" => Grains.CallAsync<Empty>("failing", "reads a grain", new StringValue()),
            "has its write rejected" => Caught(Grains.CallAsync<Empty>("unknown", "a", new Empty())),
            _ => Task.CompletedTask,
        };

        static Task Caught(Task call) => Assert.ThrowsAsync<GrainCallException>(() => call);
    }

    TestCluster _cluster = null!;

    TestNode Node => _cluster.Nodes[0];

    public async Task InitializeAsync() => _cluster = await TestCluster.StartAsync(
        1, 1, 1, () => new GrainKinds().Add("failing", () => new FailingGrain(this)), config => config.WithTrackedRequests());

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    Task<GrainCallException> FailAsync(string identity, string how) => Assert.ThrowsAsync<GrainCallException>(
        () => Node.Runtime.Grains.CallAsync<Empty>("failing", identity, new StringValue { Value = how }, TestCluster.Soon()));

    [Theory]
    [InlineData("writes a grain", OutcomeKind.Unknown)]
    [InlineData("writes a key", OutcomeKind.Unknown)]
    [InlineData("writes through Proto.Cluster", OutcomeKind.Unknown)]
    [InlineData("writes through a grain that changes nothing itself", OutcomeKind.Unknown)]
    [InlineData("catches a failure after a write", OutcomeKind.Unknown)]
    [InlineData("does not await its write", OutcomeKind.Unknown)]
    [InlineData("starts a timer", OutcomeKind.Unknown)]
    [InlineData("calls nothing", OutcomeKind.NotExecuted)]
    [InlineData("reads a grain", OutcomeKind.NotExecuted)]
    [InlineData("reads a key", OutcomeKind.NotExecuted)]
    [InlineData("reads through another grain", OutcomeKind.NotExecuted)]
    [InlineData("has its write rejected", OutcomeKind.NotExecuted)]
    public async Task A_turn_that_may_have_written_through_the_runtime_does_not_fail_as_not_executed(string what, OutcomeKind outcome)
    {
        foreach (var (how, code) in new[] { ("throw", ErrorCode.GrainFailed), ("refuse", ErrorCode.Refused), ("grow", ErrorCode.ValueTooLarge) })
        {
            var error = await FailAsync(what, how);
            Assert.Equal((outcome, code), (error.Outcome, error.Error));
        }
    }
}
