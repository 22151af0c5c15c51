using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Cluster.Tests.Rules;

public interface IRenewal : IGrain
{
    Task Start(TimeSpan due, TimeSpan period);

    Task Tick();

    /// <summary>Returns the number of ticks in this activation.</summary>
    Task<int> Ticks();
}

/// <summary>A grain's timer can wait for longer than the 49 days that a system timer supports.</summary>
public sealed class LongTimerTests : IAsyncLifetime
{
    static readonly TimeSpan SixtyDays = TimeSpan.FromDays(60);

    readonly TaskCompletionSource _ticked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TestApplication _app;

    public LongTimerTests() => _app = TestApplication.Of(services => services.AddSingleton(_ticked).AddGrain<RenewalGrain>());

    IRenewal Renewal => _app.Grains.Renewal("a");

    public Task InitializeAsync() => _app.StartAsync();

    public Task DisposeAsync() => _app.DisposeAsync().AsTask();

    [Fact]
    public async Task A_period_of_sixty_days_keeps_the_activation()
    {
        await Renewal.Start(TimeSpan.Zero, SixtyDays);
        await _ticked.Task.WaitAsync(WaitTimeout);
        for (var i = 0; i < 10; i++) Assert.Equal(1, await Renewal.Ticks());
    }

    [Fact]
    public async Task The_first_tick_can_be_due_in_sixty_days()
    {
        await Renewal.Start(SixtyDays, SixtyDays);
        Assert.Equal(0, await Renewal.Ticks());
    }

    sealed class RenewalGrain(TaskCompletionSource ticked) : ReplicatedGrain<Empty>, IRenewal
    {
        int _ticks;

        public async Task Start(TimeSpan due, TimeSpan period) => StartTimer(due, period, me => me.Renewal(Identity).Tick());

        public Task Tick()
        {
            _ticks++;
            ticked.TrySetResult();
            return Task.CompletedTask;
        }

        public Task<int> Ticks() => Task.FromResult(_ticks);
    }
}
