using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;

namespace ActorCluster.Cluster.Tests.Transfer.Rewinds;

/// <summary>A restore would overwrite what a cluster acknowledges meanwhile, so the cluster rejects calls until the restore has ended.</summary>
public sealed class UnfinishedRestoreTests : IAsyncLifetime
{
    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-");
    Rollout _cluster = null!;

    ActorClusterClient Client => _cluster.Client;

    BackupFolder Backup => new(_folder.FullName);

    public async Task InitializeAsync()
    {
        _cluster = await Rollout.StartAsync();
        await Client.Tables.CreateAsync<Note>("notes", note => note.Name);
        await Client.Shelf("a").Add(100);
        await Client.Backups.TakeAsync(Backup);
        await Client.Shelf("a").Add(1);
    }

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Calls_are_rejected_until_an_interrupted_restore_is_resumed()
    {
        await InterruptAsync();
        await AssertRejectsAsync();
        await _cluster.DeployAsync("1.0");
        await AssertRejectsAsync();

        await Client.Backups.RestoreAsync(Backup);

        Assert.Equal(105, await Client.Shelf("a").Add(5));
        Assert.Null(await Client.Kv.GetAsync("key"));
    }

    [Fact]
    public async Task An_abandoned_restore_admits_calls_and_cannot_write_again()
    {
        await using var earlier = await Client.Backups.PlanRestoreAsync(Backup, null, null, default);
        await InterruptAsync();
        await using var resumed = await Client.Backups.PlanRestoreAsync(Backup, null, null, default);

        Assert.Equal(1, (await _cluster.ActorCtlAsync("backup abandon")).Code);
        await AssertRejectsAsync();
        Assert.Equal(0, (await _cluster.ActorCtlAsync("backup abandon --yes")).Code);

        var total = await Client.Shelf("a").Add(5);
        await Assert.ThrowsAsync<NotExecutedException>(() => earlier.RunAsync(null, default));
        await Assert.ThrowsAsync<NotExecutedException>(() => resumed.RunAsync(null, default));
        Assert.Equal(total, await Client.Shelf("a").Total());
        Assert.Contains("No restore", (await _cluster.ActorCtlAsync("backup abandon --yes")).Output, StringComparison.Ordinal);
        var audit = (await UntilAsync(() => _cluster.ActorCtlAsync("audit"), log => log.Output.Contains("abandon", StringComparison.Ordinal))).Output;
        Assert.Contains("restore a backup of", audit, StringComparison.Ordinal);

        await UntilAsync(WarnsAsync, warns => warns);
        Assert.Equal(0, (await _cluster.ActorCtlAsync("backup accept")).Code);
        await UntilAsync(WarnsAsync, warns => !warns);

        async Task<bool> WarnsAsync() => (await Client.Admin.VitalsAsync()).Warnings.Any(warning => warning.Condition == "restore_abandoned");
    }

    [Fact]
    public async Task A_write_during_the_verification_counts_as_data_that_the_restore_overwrites()
    {
        await using var empty = await Rollout.StartAsync();
        await using var before = await empty.Client.Backups.PlanRestoreAsync(Backup, null, null, default);
        Assert.False(before.Target.HasData);

        await using var plan = await empty.Client.Backups.PlanRestoreAsync(Backup, null, new EarlyCaller(empty.Client), default);

        Assert.True(plan.Target.HasData);
    }

    Task InterruptAsync() => Assert.ThrowsAsync<OperationCanceledException>(() => Client.Backups.RestoreAsync(Backup, new Interruption()));

    async Task AssertRejectsAsync()
    {
        Func<Task>[] calls =
        [
            () => Client.Shelf("a").Add(1),
            () => Client.Shelf("a").Total(),
            () => Client.Kv.PutAsync("key", new byte[1]),
            () => Client.Kv.GetAsync("key"),
            () => Client.Tables.Of<Note>("notes").PutAsync(new Note("name")),
            () => Client.ListGrains("shelf").CountAsync(),
            () => Client.Repair.CancelReminderAsync("shelf", "a", "reminder"),
        ];
        foreach (var call in calls)
            Assert.Equal(ErrorCode.Restoring, (await Assert.ThrowsAnyAsync<RequestFailedException>(call)).Error);
    }

    public sealed record Note(string Name);

    sealed class EarlyCaller(ActorClusterClient client) : IProgress<BackupProgress>
    {
        public void Report(BackupProgress value) => Task.Run(() => client.Shelf("a").Add(1)).GetAwaiter().GetResult();
    }

    sealed class Interruption : IProgress<BackupProgress>
    {
        public void Report(BackupProgress value) => throw new OperationCanceledException();
    }
}
