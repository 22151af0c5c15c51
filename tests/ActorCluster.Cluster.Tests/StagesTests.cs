using ActorCluster.Membership;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Cluster.Tests;

/// <summary>Tests that a node runs its startup stages in order and stops them in reverse.</summary>
public class StagesTests
{
    static readonly TimeSpan Longest = TimeSpan.FromSeconds(10);

    readonly List<string> _done = [];
    readonly LogText _log = new();
    readonly ManualTime _time = new();

    [Fact]
    public async Task They_start_in_order_and_stop_in_reverse()
    {
        var stages = new Stages("n1", _time, _log);
        await stages.StartAsync([Good("a"), Good("b")]);
        await stages.StartAsync([Good("c")]);
        await stages.StopAsync(Longest);
        await stages.StopAsync(Longest);
        Assert.Equal(["+a", "+b", "+c", "-c", "-b", "-a"], _done);
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task One_that_fails_is_named_and_undone_with_those_before_it()
    {
        var stages = new Stages("n1", _time, _log);
        var failing = new Stage("b", () => throw new IOException("no disk"), () => throw new IOException("no disk either"));
        await Assert.ThrowsAsync<IOException>(() => stages.StartAsync([Good("a"), failing, Good("c")]));
        await stages.StopAsync(Longest);
        Assert.Equal(["+a", "-a"], _done);
        Assert.Equal(["n1 failed to start. Stage 'b': no disk", "n1: stage 'b' failed to stop; continuing with the next stage"], _log.Lines);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(6)]
    public async Task Those_that_hang_are_named_and_left_behind_within_the_time_of_the_whole(int hanging)
    {
        var reached = Enumerable.Range(0, hanging).Select(_ => Signal()).ToArray();
        var never = new TaskCompletionSource();
        var stages = new Stages("n1", _time, _log);
        await stages.StartAsync([Good("a"), .. reached.Select((r, i) => new Stage($"hangs {i}", () => { }, () =>
        {
            r.SetResult();
            return never.Task;
        }))]);

        var stopping = stages.StopAsync(Longest);
        foreach (var next in reached.Reverse())
        {
            await next.Task;
            while (_time.Next is null) await Task.Yield();
            _time.Advance(_time.Next!.Value);
        }

        await stopping;
        Assert.True(_time.GetElapsedTime(0) < Longest);
        Assert.Equal(["+a", "-a"], _done);
        Assert.Equal(hanging, _log.Lines.Count);
        Assert.StartsWith($"n1: stage 'hangs {hanging - 1}' did not stop within 00:00:05", _log.Lines[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_hung_stage_keeps_the_stages_that_it_depends_on()
    {
        var reached = Signal();
        var stages = new Stages("n1", _time, _log);
        await stages.StartAsync([Good("lock"), new Stage("log", () => { }, () =>
        {
            reached.SetResult();
            return new TaskCompletionSource().Task;
        })
        { KeepsGround = true }]);
        var stopping = stages.StopAsync(Longest);
        await reached.Task;
        while (_time.Next is null) await Task.Yield();
        _time.Advance(Longest);
        await stopping;
        Assert.Equal(["+lock"], _done);
    }

    static TaskCompletionSource Signal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    Stage Good(string name) => new(name, () => _done.Add("+" + name), () => _done.Add("-" + name));

    sealed class LogText : ILogger
    {
        public List<string> Lines { get; } = [];

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add(formatter(state, exception));

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;
    }
}
