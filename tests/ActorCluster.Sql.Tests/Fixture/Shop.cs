using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Workflows;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>A node in this process, with a continuous backup.</summary>
sealed class Shop(InProcessCluster cluster, ActorClusterClient client, string archive) : IAsyncDisposable
{
    public ActorClusterClient Client => client;

    public string Archive => archive;

    public string Seed => cluster.Addresses[0];

    public static async Task<Shop> StartAsync(string archive)
    {
        var cluster = await InProcessCluster.StartAsync(1, AddKinds, options =>
        {
            options.Partitions = 2;
            options.BackupTo = archive;
            options.BackupInterval = TimeSpan.FromMilliseconds(200);
        });
        return new Shop(cluster, await ActorClusterClient.ConnectAsync(cluster.Addresses, new() { RequestTimeout = WaitTimeout }), archive);
    }

    /// <summary>Waits until an archive holds everything that was written, and returns its newest point.</summary>
    public static async Task<ulong> BackedUpAsync(ActorClusterClient client, string archive)
    {
        var writtenMs = (ulong)TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        await UntilAsync(() => client.Admin.MembersAsync(), members => members.Backup?.RestorableMs > writtenMs);
        return (await new Archive(new BackupFolder(archive)).RequireRangeAsync(Soon)).Last;
    }

    public Task<ulong> BackedUpAsync() => BackedUpAsync(client, archive);

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await cluster.DisposeAsync();
    }

    static void AddKinds(GrainKinds kinds) => kinds
        .Add<BasketGrain>("basket")
        .Add<BasketGrain>("guest", new GrainKindOptions { TimeToLive = TimeSpan.FromSeconds(2) })
        .Add<RaceGrain>("race")
        .Add<LedgerGrain>("ledger")
        .Add<PatientFileGrain>("patient")
        .Add<ChartGrain>("chart")
        .AddWorkflows(() => new LabelWorkflow());
}
