using Microsoft.AspNetCore.Http;

namespace EdgeControlPlane.Tests;

public sealed class ConvoyTests
{
    static readonly Task Endless = new TaskCompletionSource().Task;

    readonly StandingTime _time = new();
    readonly Convoy _convoy;

    public ConvoyTests() => _convoy = new Convoy(_time);

    [Fact]
    public async Task Requests_that_come_one_after_another_do_not_wait_whatever_became_of_the_last()
    {
        await Assert.ThrowsAsync<IOException>(() => AskAsync(Task.FromException(new IOException()), new InConvoyAttribute()));

        Assert.True(AskAsync(Task.CompletedTask, new InConvoyAttribute()).IsCompletedSuccessfully);
        Assert.True(AskAsync(Task.CompletedTask, new InConvoyAttribute()).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Those_that_come_while_another_is_there_leave_at_the_same_time()
    {
        _ = AskAsync(Endless, new InConvoyAttribute());
        _time.Now += Convoy.LeavesEvery * 0.2;
        var early = AskAsync(Task.CompletedTask, new InConvoyAttribute());
        _time.Now += Convoy.LeavesEvery * 0.6;
        var late = AskAsync(Task.CompletedTask, new InConvoyAttribute());

        Assert.False(early.IsCompleted || late.IsCompleted);
        var departure = DateTimeOffset.UnixEpoch + Convoy.LeavesEvery;
        Assert.Equal([departure, departure], _time.Timers.Select(timer => timer.Due));
        _time.Timers.ForEach(timer => timer.Fire());
        await Task.WhenAll(early, late);
    }

    [Fact]
    public void Other_requests_neither_wait_nor_make_anybody_wait()
    {
        _ = AskAsync(Endless);
        _ = AskAsync(Endless, new InConvoyAttribute());

        Assert.True(AskAsync(Task.CompletedTask).IsCompletedSuccessfully);
        Assert.Empty(_time.Timers);
    }

    Task AskAsync(Task work, params object[] marks)
    {
        var http = new DefaultHttpContext();
        http.SetEndpoint(new Endpoint(null, new EndpointMetadataCollection(marks), null));
        return _convoy.InvokeAsync(http, _ => work);
    }

    /// <summary>Its timers fire when the test says so.</summary>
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
