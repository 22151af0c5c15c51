using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Workflows;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>A node in this process, with a continuous backup.</summary>
sealed class Shop(string archive) : InProcessCluster(Archiving(archive).Kinds(AddKinds).Connected())
{
    public string Archive => archive;

    public static ClusterBuilder Archiving(string archive) =>
        new ClusterBuilder().Partitions(2).Options(options => (options.BackupTo, options.BackupInterval) = (archive, TimeSpan.FromMilliseconds(200)));

    public static Task<Shop> StartAsync(string archive) => StartAsync(new Shop(archive));

    /// <summary>Waits until an archive holds everything that was written, and returns its newest point.</summary>
    public static async Task<ulong> BackedUpAsync(ActorClusterClient client, string archive)
    {
        var writtenMs = (ulong)TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        await UntilAsync(() => client.Admin.MembersAsync(), members => members.Backup?.RestorableMs > writtenMs);
        return (await new Archive(new BackupFolder(archive)).RequireRangeAsync(Soon)).Last;
    }

    public Task<ulong> BackedUpAsync() => BackedUpAsync(Client, archive);

    static void AddKinds(GrainKinds kinds) => kinds
        .Add<BasketGrain>("basket")
        .Add<BasketGrain>("guest", new GrainKindOptions { TimeToLive = TimeSpan.FromSeconds(2) })
        .Add<RaceGrain>("race")
        .Add<LedgerGrain>("ledger")
        .Add<PatientFileGrain>("patient")
        .Add<ChartGrain>("chart")
        .AddWorkflows(() => new LabelWorkflow());
}
