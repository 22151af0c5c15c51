using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface IBacklog : IGrain
{
    Task Fill(int jobs);

    [ReadOnly]
    Task<int> Count();

    IAsyncEnumerable<int> Dequeue();

    /// <summary>Yields ticket numbers, which it counts in its state.</summary>
    IAsyncEnumerable<int> Tickets();

    /// <summary>Sends a cent to the grain "fees" for each item.</summary>
    IAsyncEnumerable<int> Billed();
}

public sealed class BacklogGrain : Grain<Money>, IBacklog
{
    DurableQueue<int> Jobs => GetQueue<int>("jobs");

    public Task Fill(int jobs)
    {
        for (var job = 0; job < jobs; job++) Jobs.Enqueue(job);
        return Task.CompletedTask;
    }

    public Task<int> Count() => Task.FromResult(Jobs.Count);

    public async IAsyncEnumerable<int> Dequeue()
    {
        while (Jobs.TryDequeue(out var job)) yield return job;
    }

    public async IAsyncEnumerable<int> Tickets()
    {
        while (State.Cents < 100) yield return ++State.Cents;
    }

    public async IAsyncEnumerable<int> Billed()
    {
        for (var item = 0; item < 100; item++)
        {
            Send(to => to.Probe("fees").Add(1));
            yield return item;
        }
    }
}
