using System.Collections.Concurrent;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>A process can start many nodes, such as one for each test, so a stopped node must leave nothing behind.</summary>
public sealed class StoppedNodeTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stopped_node_has_no_periodic_timer(bool hasApplicationNode)
    {
        var time = new RecordingTime();
        await UseClusterAsync(hasApplicationNode, time);

        await UntilAsync(() => time.Periodic.IsEmpty, () => string.Join("\n\n", time.Periodic.Values.Distinct()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stopped_node_keeps_no_memory(bool hasApplicationNode)
    {
        // Timers that the process shares can capture the context of the first node.
        await UseClusterAsync(hasApplicationNode, TimeProvider.System);
        var parts = await UseClusterAsync(hasApplicationNode, TimeProvider.System);

        await UntilCollectedAsync(parts);
    }

    /// <summary>Starts a cluster, uses its features, stops it, and returns the main parts of its nodes.</summary>
    static async Task<WeakReference[]> UseClusterAsync(bool hasApplicationNode, TimeProvider time)
    {
        await using var cluster = await new ClusterBuilder(2).Kinds(hasApplicationNode ? null : ShopApplication.AddKinds).Clock(time).StartAsync();
        var node = hasApplicationNode ? await cluster.AddShopAsync() : cluster.Nodes[0];
        await node.Grains.Purse("p0").PayEach(["p1", "p2"], 10);
        await node.Grains.Tally("a").SendTo("b");
        await node.Grains.Tally("a").AddAfter(3_600_000);
        await node.Grains.Tally("a").CountTo(3).ToListAsync();
        await node.Grains.Lobby("a").Enter();
        await node.Grains.Doubler("a").Twice(1);

        var parts = cluster.Nodes.Append(node).SelectMany(one => (object[])[one, one.System, one.Runtime]);
        return [.. parts.Select(part => new WeakReference(part))];
    }

    /// <summary>The system clock, which records where each periodic timer that is not disposed was created.</summary>
    sealed class RecordingTime : TimeProvider
    {
        public ConcurrentDictionary<ITimer, string> Periodic { get; } = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = System.CreateTimer(callback, state, dueTime, period);
            if (period <= TimeSpan.Zero) return timer;
            Periodic[timer] = $"{callback.Method.DeclaringType}, every {period}";
            return new Recorded(this, timer);
        }

        sealed class Recorded(RecordingTime time, ITimer timer) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(dueTime, period);

            public void Dispose()
            {
                time.Periodic.TryRemove(timer, out _);
                timer.Dispose();
            }

            public ValueTask DisposeAsync()
            {
                time.Periodic.TryRemove(timer, out _);
                return timer.DisposeAsync();
            }
        }
    }
}
