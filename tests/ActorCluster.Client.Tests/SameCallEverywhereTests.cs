using ActorCluster.Grains;
using ActorCluster.Protocol;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Client.Tests;

/// <summary>A typed call has the same deadline, cancellation and exceptions from a client, from a node and from a handler.</summary>
public sealed class SameCallEverywhereTests : IAsyncLifetime
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    static readonly GrainMethod<StringValue, Empty> Act =
        new(StringValue.Descriptor.FullName, GrainFormat.Protobuf<StringValue>(), GrainFormat.Protobuf<Empty>());

    [GrainException]
    sealed class OverdrawnException(int missing) : Exception($"{missing} are missing")
    {
        public int Missing { get; } = missing;
    }

    sealed class ActingGrain : ReplicatedGrain<Empty>
    {
        public ActingGrain(SameCallEverywhereTests test)
        {
            On<Empty>(async _ => test._fromHandler.SetResult(await Record.ExceptionAsync(() => test._call(Grains))));
            On<StringValue>(async (what, ct) =>
            {
                if (what.Value == "pay, then throw") await Grains.CallAsync<Empty>(Kind, "payee", new BoolValue(), ct);
                if (what.Value.EndsWith("throw", StringComparison.Ordinal))
                    throw new InvalidOperationException("as planned", new IOException("cause"));
                if (what.Value == "overdraw") throw new OverdrawnException(5);
                if (what.Value != "wait") return;
                test._started.TrySetResult();
                await using var signal = ct.Register(() => test._signaled.TrySetResult());
                await test._end.Task;
            });
            On<BoolValue>(_ => Remind("paid", TimeSpan.FromDays(1), new BoolValue()));
        }
    }

    readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _signaled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource<Exception?> _fromHandler = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly JumpingTime _time = new();
    Func<IGrainCaller, Task> _call = null!;
    InProcessCluster _cluster = null!;
    ActorClusterClient _client = null!;

    public static TheoryData<string> Callers => ["client", "node", "handler"];

    ClusterNode Node => _cluster.Nodes[0];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _end.SetResult();
        await _cluster.DisposeAsync();
    }

    async Task StartAsync(TimeSpan requestTimeout)
    {
        _cluster = await new ClusterBuilder().RequestTimeout(requestTimeout).Partitions(1).DefaultShutdown()
            .Kinds(kinds => kinds.Add("acting", () => new ActingGrain(this))).Clock(_time).StartAsync();
        await Node.Grains.CallAsync<Empty>("acting", "caller", new StringValue(), Soon); // The partition has its leader.
        _client = await _cluster.ConnectWithAsync(new() { RequestTimeout = requestTimeout, AttemptTimeout = requestTimeout, Time = _time });
    }

    async Task<Exception?> FailureAsync(string from, string what, CancellationToken ct = default)
    {
        _call = caller => caller.CallAsync(Act, "acting", "x", new StringValue { Value = what }, ct);
        if (from != "handler")
            return await Record.ExceptionAsync(() => _call(from == "client" ? _client : Node.Grains)).WaitAsync(Patience, CancellationToken.None);
        await Record.ExceptionAsync(() => _client.Grains.CallAsync<Empty>("acting", "caller", new Empty(), CancellationToken.None));
        return await _fromHandler.Task.WaitAsync(Patience, CancellationToken.None);
    }

    [Theory]
    [MemberData(nameof(Callers))]
    public async Task A_failure_after_a_write_is_unknown_and_carries_the_handlers_exception(string from)
    {
        await StartAsync(Patience);
        var error = Assert.IsAssignableFrom<RequestFailedException>(await FailureAsync(from, "pay, then throw"));
        Assert.Equal((OutcomeKind.Unknown, ErrorCode.GrainFailed), (error.Outcome, error.Error));
        var remote = Assert.IsType<RemoteGrainException>(error.InnerException);
        Assert.Contains(nameof(ActingGrain), remote.StackTrace, StringComparison.Ordinal);
        Assert.Equal("cause", remote.InnerException!.Message);
    }

    [Theory]
    [MemberData(nameof(Callers))]
    public async Task An_opted_in_exception_keeps_its_type(string from)
    {
        await StartAsync(Patience);
        Assert.Equal(5, Assert.IsType<OverdrawnException>(await FailureAsync(from, "overdraw")).Missing);
    }

    [Theory]
    [MemberData(nameof(Callers))]
    public async Task Canceling_signals_the_handler(string from)
    {
        await StartAsync(Patience * 2);
        using var source = new CancellationTokenSource();
        var failure = FailureAsync(from, "wait", source.Token);
        await _started.Task.WaitAsync(Patience);
        await source.CancelAsync();
        var error = Assert.IsAssignableFrom<RequestFailedException>(await failure);
        Assert.Equal((OutcomeKind.Unknown, ErrorCode.DeadlineExceeded), (error.Outcome, error.Error));
        await _signaled.Task.WaitAsync(Patience);
    }

    [Theory]
    [MemberData(nameof(Callers))]
    public async Task A_token_that_is_never_canceled_does_not_lift_the_deadline(string from)
    {
        await StartAsync(Patience * 2);
        using var source = new CancellationTokenSource();
        var failure = FailureAsync(from, "wait", source.Token);
        await _started.Task.WaitAsync(Patience);
        _time.Jump((Patience * 2) + TimeSpan.FromSeconds(1));
        var error = Assert.IsAssignableFrom<RequestFailedException>(await failure);
        Assert.Equal(ErrorCode.DeadlineExceeded, error.Error);
    }
}
