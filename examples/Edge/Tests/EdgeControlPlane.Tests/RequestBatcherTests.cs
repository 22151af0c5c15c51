using Microsoft.AspNetCore.Http;

namespace EdgeControlPlane.Tests;

public sealed class RequestBatcherTests
{
    static readonly Task Endless = new TaskCompletionSource().Task;

    readonly StandingTime _time = new();
    readonly RequestBatcher _batcher;

    public RequestBatcherTests() => _batcher = new RequestBatcher(_time);

    [Fact]
    public async Task Sequential_requests_do_not_wait_regardless_of_the_previous_outcome()
    {
        await Assert.ThrowsAsync<IOException>(() => AskAsync(Task.FromException(new IOException()), new BatchedAttribute()));

        Assert.True(AskAsync(Task.CompletedTask, new BatchedAttribute()).IsCompletedSuccessfully);
        Assert.True(AskAsync(Task.CompletedTask, new BatchedAttribute()).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Requests_that_arrive_during_another_are_released_together()
    {
        _ = AskAsync(Endless, new BatchedAttribute());
        _time.Now += RequestBatcher.BatchInterval * 0.2;
        var early = AskAsync(Task.CompletedTask, new BatchedAttribute());
        _time.Now += RequestBatcher.BatchInterval * 0.6;
        var late = AskAsync(Task.CompletedTask, new BatchedAttribute());

        Assert.False(early.IsCompleted || late.IsCompleted);
        var departure = DateTimeOffset.UnixEpoch + RequestBatcher.BatchInterval;
        Assert.Equal([departure, departure], _time.Timers.Select(timer => timer.Due));
        _time.Timers.ForEach(timer => timer.Fire());
        await Task.WhenAll(early, late);
    }

    [Fact]
    public void Other_requests_neither_wait_nor_cause_waiting()
    {
        _ = AskAsync(Endless);
        _ = AskAsync(Endless, new BatchedAttribute());

        Assert.True(AskAsync(Task.CompletedTask).IsCompletedSuccessfully);
        Assert.Empty(_time.Timers);
    }

    Task AskAsync(Task work, params object[] marks)
    {
        var http = new DefaultHttpContext();
        http.SetEndpoint(new Endpoint(null, new EndpointMetadataCollection(marks), null));
        return _batcher.InvokeAsync(http, _ => work);
    }

    /// <summary>A clock whose timers the test fires.</summary>
    sealed class StandingTime : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch;

        public List<(DateTimeOffset Due, Action Fire)> Timers { get; } = [];

        public override DateTimeOffset GetUtcNow() => Now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Timers.Add((Now + dueTime, () => callback(state)));
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
