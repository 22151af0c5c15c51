using ActorCluster.Benchmarks.Calls;
using static System.FormattableString;

namespace ActorCluster.Benchmarks.Topics;

/// <summary>Creates loads that add to some grains directly or through a keyed topic. An event counts when its grain has applied it.</summary>
sealed class TopicLoads(IGrainCaller client, int grains, CancellationToken ct)
{
    public const int Callers = 64;
    public const int BatchPublishers = 4;
    public const int BatchSize = 500;

    public CallLoad DirectCalls(string name)
    {
        var keys = NewKeys();
        return new(name, Callers, n => client.Total(keys[n % grains]).Add(1), count => VerifyAsync(keys, count));
    }

    public CallLoad SingleEvents(string name)
    {
        var keys = NewKeys();
        return Events(name, Callers, perCall: 1, keys, n => client.PublishAsync(TotalGrain.Topic, keys[n % grains], new Added(1), ct));
    }

    public CallLoad Batches(string name)
    {
        var keys = NewKeys();
        var events = keys.Select(key => new KeyedEvent(key, new Added(1))).ToArray();
        return Events(name, BatchPublishers, BatchSize, keys, n =>
            client.PublishAsync(TotalGrain.Topic, Enumerable.Range(0, BatchSize).Select(i => events[((n * BatchSize) + i) % grains]), ct));
    }

    CallLoad Events(string name, int publishers, int perCall, string[] keys, Func<long, Task> publish) =>
        new(name, publishers, publish, count => VerifyAsync(keys, count))
        {
            ItemsPerCall = perCall,
            Drain = () => TopicsCommand.DrainAsync(client, TotalGrain.Topic, ct),
        };

    /// <summary>Each load has its own grains, so that it can verify their sum.</summary>
    string[] NewKeys()
    {
        var prefix = Guid.NewGuid().ToString("N")[..8];
        return [.. Enumerable.Range(0, grains).Select(i => Invariant($"{prefix}-{i}"))];
    }

    async Task VerifyAsync(string[] keys, long expected) =>
        Expect.Equal("The sum of the applied additions", expected, (await Task.WhenAll(keys.Select(key => client.Total(key).Get()))).Sum());
}
