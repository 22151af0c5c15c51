using ActorCluster.Grains.Features.Deliveries;

namespace ActorCluster.Grains.Tests;

public sealed class BackgroundPacerTests
{
    [Theory]
    [InlineData(0, 1_000)]
    [InlineData(100, 52)]
    public Task Calls_start_only_as_fast_as_threads_become_free(int lagMs, int expected) => Task.Run(() =>
    {
        var time = new ManualTime();
        var scheduled = new Queue<Action>();
        var pacer = new BackgroundPacer(scheduled.Enqueue, time);
        var started = new List<TaskCompletionSource<bool>>();
        for (var i = 0; i < 1_000; i++) _ = pacer.RunAsync(Call);
        for (var round = 0; round < 20; round++)
        {
            time.Advance(TimeSpan.FromMilliseconds(20 + lagMs));
            RunScheduled();
        }

        Assert.Equal(expected, started.Count);
        for (var i = 0; i < started.Count; i++)
        {
            started[i].SetResult(true);
            RunScheduled();
        }

        Assert.Equal(1_000, started.Count);

        Task<bool> Call()
        {
            started.Add(new());
            return started[^1].Task;
        }

        void RunScheduled()
        {
            while (scheduled.TryDequeue(out var action)) action();
        }
    });
}
