using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Cluster.Tests.Typed;

public interface IPeeker : IGrain
{
    Task Add();

    Task<int> Count();

    [ReadOnly]
    Task AddTo(IPeeker other);

    [Transaction, ReadOnly]
    Task AddAtomically(IPeeker other, bool changesItself);
}

/// <summary><c>[ReadOnly]</c> restricts only the method's own grain.</summary>
public sealed class ReadOnlyTransactionTests
{
    [Fact]
    public async Task A_read_only_method_commits_the_writes_of_other_grains_but_not_its_own()
    {
        await using var app = await TestApplication.Of(services => services.AddGrain<PeekerGrain>()).StartAsync();
        var (reader, other) = (app.Grains.Peeker("reader"), app.Grains.Peeker("other"));

        await reader.AddTo(other);
        await reader.AddAtomically(other, changesItself: false);
        Assert.Equal(2, await other.Count());

        await Assert.ThrowsAnyAsync<RequestFailedException>(() => reader.AddAtomically(other, changesItself: true));
        Assert.Equal((0, 2), (await reader.Count(), await other.Count()));
    }

    public sealed class Counted
    {
        public int Count { get; set; }
    }

    public sealed class PeekerGrain : Grain<Counted>, IPeeker
    {
        public Task Add() => Task.FromResult(++State.Count);

        public Task<int> Count() => Task.FromResult(State.Count);

        public Task AddTo(IPeeker other) => other.Add();

        public async Task AddAtomically(IPeeker other, bool changesItself)
        {
            await other.Add();
            if (changesItself) State.Count++;
        }
    }
}
