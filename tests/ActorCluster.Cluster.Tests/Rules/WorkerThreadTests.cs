using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cluster.Tests.Rules;

public interface IForker : IGrain
{
    /// <summary>Starts several tasks, and returns whether two of their continuations ran at the same time.</summary>
    Task<bool> Fork();
}

/// <summary>A stateless worker runs on one thread at a time, like any other activation.</summary>
public sealed class WorkerThreadTests
{
    [Fact]
    public async Task The_continuations_of_a_worker_do_not_run_in_parallel()
    {
        var options = new GrainKindOptions { Workers = 1 };
        await using var app = await TestApplication.Of(services => services.AddGrain<ForkerGrain>("forker", options)).StartAsync();
        Assert.False(await app.Grains.Forker("a").Fork());
    }

    sealed class ForkerGrain : ReplicatedGrain<Empty>, IForker
    {
        int _running;

        public async Task<bool> Fork() => (await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => OverlapsAsync()))).Contains(true);

        async Task<bool> OverlapsAsync()
        {
            await Task.Yield();
            Interlocked.Increment(ref _running);
            var overlaps = SpinWait.SpinUntil(() => Volatile.Read(ref _running) > 1, TimeSpan.FromMilliseconds(25));
            Interlocked.Decrement(ref _running);
            return overlaps;
        }
    }
}
