using ActorCluster.Protocol.Grains;
using Market.Workflows;

namespace Market.Checks;

/// <summary>Checks that a failing event parks only its key, and a skip, a retry and a rewind: docs/guides/push.md#failing-events.</summary>
sealed class ParkedKeys : Check
{
    public override int Runs => 1;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var (topic, operations) = (Channels.Readings[Caller.Name], new TopicOperations(Grains));
        var (retried, skipped, healthy) = ($"{id}/retried", $"{id}/skipped", $"{id}/healthy");
        (string Key, int Value)[] readings = [(retried, -1), (retried, 2), (skipped, 3), (skipped, -4), (skipped, 5)];
        await Grains.PublishAsync(topic, [.. readings.Select(reading => new KeyedEvent(reading.Key, new Reading(reading.Value)))], ct);
        await Eventually(async () => Assert.Equal([retried, skipped], (await ParkedAsync()).Select(parked => parked.Key).Order()));
        await Grains.PublishAsync(topic, healthy, new Reading(6), ct);
        await SeesAsync(healthy, (6, 0));
        await SeesAsync(retried);
        await SeesAsync(skipped, (3, 0));

        var failed = Assert.Single(await ParkedAsync(), parked => parked.Key == skipped);
        Assert.Contains("The reading is negative.", failed.Failure, StringComparison.Ordinal);
        await operations.SkipAsync(topic.Name, "meter", skipped, failed.Position, ct);
        await SeesAsync(skipped, (3, 0), (5, 0));
        await Grains.Meter(retried).AllowNegative();
        await operations.RetryAsync(topic.Name, "meter", retried, ct);
        await SeesAsync(retried, (-1, 0), (2, 0));

        await Grains.Meter(skipped).AllowNegative();
        await operations.RewindAsync(topic.Name, "meter", ct: ct);
        await SeesAsync(skipped, (3, 0), (5, 0), (3, 1), (-4, 1), (5, 1));
        await SeesAsync(healthy, (6, 0), (6, 1));
        Assert.Empty(await ParkedAsync());

        async Task<IList<TopicParkedKey>> ParkedAsync() => (await operations.GetStatusAsync(topic.Name, ct)).Parked;
    }

    Task SeesAsync(string key, params (int, uint)[] expected) => Eventually(async () => Assert.Equal(expected, await Grains.Meter(key).Seen()));
}
