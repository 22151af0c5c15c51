using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Commands;
using ActorCluster.Testing.Observers;

namespace ActorCluster.Processes.Tests;

/// <summary>Observers while real processes are killed. It takes a minute, because a killed client is gone only after 30 seconds.</summary>
public sealed class ObserverKillTests
{
    static readonly string Host = typeof(BulletinGrain).Assembly.Location;

    [LongFact("OBSERVER_KILLS")]
    public async Task A_thousand_observers_outlive_each_node_and_a_killed_client_is_removed()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 3) { Program = Host }.StartAsync();
        await using var client = await cluster.ConnectAsync();
        var (bulletin, readers) = (client.Bulletin("news"), Enumerable.Range(0, 1_000).Select(_ => new BulletinReader()).ToList());
        await bulletin.Watch([.. readers.Select(reader => reader.On(client))]);
        using (Command.Start(".", "dotnet", [Host, "watch", "news", .. cluster.Addresses]))
            await UntilAsync(bulletin.Readers, count => count == 1_001);

        foreach (var node in cluster.Nodes)
        {
            cluster.Kill(node);
            await AllReceiveAsync();
            await cluster.RestoreAsync();
        }

        await UntilAsync(async () =>
        {
            await AllReceiveAsync();
            return await bulletin.Readers() == 1_000;
        });
        Assert.All(readers, reader => Assert.Distinct(reader.Numbers));
        Assert.All(readers, reader => Assert.NotEqual(0, reader.Gaps));

        async Task AllReceiveAsync()
        {
            var first = await bulletin.Post();
            await UntilAsync(() => bulletin.Post(), _ => readers.TrueForAll(reader => reader.Numbers.Any(number => number >= first)));
        }
    }
}
