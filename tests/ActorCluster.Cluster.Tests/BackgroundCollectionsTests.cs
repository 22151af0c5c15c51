using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Cluster.Tests;

public class BackgroundCollectionsTests
{
    [Theory]
    [InlineData(10, 2, false)] // idle
    [InlineData(15, 2, true)]
    [InlineData(15, 3, false)] // the GC has already run a full collection
    public void A_collection_is_due_when_the_process_allocates_without_a_full_one(int all, int full, bool isDue) =>
        Assert.Equal(isDue, BackgroundCollections.IsDue((10, 2), (all, full)));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Collections_run_only_when_the_setting_is_enabled(bool isSet)
    {
        var time = new StandingTime();
        await using var services = new ServiceCollection().AddSingleton<TimeProvider>(time)
            .AddActorCluster(node => node.BackgroundCollections = isSet).BuildServiceProvider();
        using var collections = ActivatorUtilities.CreateInstance<BackgroundCollections>(services);

        await collections.StartAsync(CancellationToken.None);

        Assert.Equal(isSet, await Task.WhenAny(time.FirstTimer.Task, collections.ExecuteTask!) == time.FirstTimer.Task);
    }

    [Fact]
    public void Each_hosted_node_has_it() => Assert.Contains(
        new ServiceCollection().AddActorCluster(_ => { }),
        service => service.ServiceType == typeof(IHostedService) && service.ImplementationType == typeof(BackgroundCollections));

    sealed class StandingTime : TimeProvider
    {
        public TaskCompletionSource FirstTimer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            FirstTimer.TrySetResult();
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
