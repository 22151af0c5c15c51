using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Observers;

namespace ActorCluster.Processes.Tests;

/// <summary>Observers while real processes are killed. It takes a minute, because a killed client is gone only after 30 seconds.</summary>
public sealed class ObserverKillTests
{
    static readonly string Host = typeof(BulletinGrain).Assembly.Location;

    [LongFact("OBSERVER_KILLS")]
    public async Task A_thousand_observers_outlive_each_node_and_a_killed_client_is_removed()
    {
        using var cluster = await ProcessCluster.StartAsync(partitions: 3, nodes: 3, program: Host);
        await using var client = await ActorClusterClient.ConnectAsync(cluster.Addresses, new() { RequestTimeout = WaitTimeout });
        var (bulletin, readers) = (client.Bulletin("news"), Enumerable.Range(0, 1_000).Select(_ => new BulletinReader()).ToList());
        await bulletin.Watch([.. readers.Select(reader => reader.On(client))]);
        using var victim = Process.Start("dotnet", [Host, "watch", "news", .. cluster.Addresses]);
        try
        {
            await UntilAsync(bulletin.Readers, count => count == 1_001);
        }
        finally
        {
            victim.Kill();
        }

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
