using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Workflows;
using static ActorCluster.Tests.Upgrades.Release2c7ade7c.ItemChecks;

namespace ActorCluster.Tests.Upgrades.Release2c7ade7c;

/// <summary>Opens the data directories and restores the backups that 0.7.0 wrote with Data/0.7.0/Write.cs.</summary>
public sealed class ReleaseDataTests : IAsyncLifetime
{
    static readonly string[] Identities = [.. StoredContents.Rounds.SelectMany(StoredContents.IdentitiesOf)];

    readonly UpgradedCluster _cluster = new(level: 10, () => StoredKinds.Of(new WorkingMail())
        .Add<BillingLedgerGrain>(StoredKinds.Undeployed)
        .AddWorkflows(() => new StoredTrip()));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(StoredContents.Planned, StatePlace.Disk, null)]
    [InlineData(StoredContents.Divided, StatePlace.Disk, null)]
    [InlineData(StoredContents.Divided, StatePlace.Memory, null)]
    [LostNodeData(StoredContents.Divided, StatePlace.Disk)]
    public async Task Data_directories_that_stopped_during_a_split_open_with_every_item_and_finish_it(
        string name, StatePlace place, string? lostUnder)
    {
        var contents = Extract(name);
        var files = new DirectoryInfo(_cluster.Folder).GetFiles("*.sst", SearchOption.AllDirectories);
        Assert.Equal(["grains", "keys", "tables"], files.Select(file => file.Directory!.Name).Distinct().Order());
        await _cluster.StartAsync(contents.Due, contents.Members, options => (options.GrainsOn, options.KeysOn) = (place, place), lostUnder);
        await using var client = await _cluster.ConnectAsync();

        await UntilAsync(() => client.Admin.PartitionsAsync(), map => map.Partitions_ is [{ UnderWay: "" }, { UnderWay: "" }]);
        await UntilAsync(() => client.Admin.MembersAsync(), members => members.Capability == Membership.Capabilities.Current);
        await CheckItemsAsync(client, contents);
        await CheckIdempotencyKeysAsync(client);
    }

    [Theory]
    [InlineData("backup")]
    [InlineData("archive")]
    public async Task A_backup_restores_every_item_into_a_cluster_of_another_size(string folder)
    {
        var contents = Extract(StoredContents.Divided);
        await _cluster.StartAsync(contents.Due, ["restored"], options => options.Partitions = 3);
        await using var client = await _cluster.ConnectAsync();

        await client.Backups.RestoreAsync(new BackupFolder(Path.Combine(_cluster.Folder, folder)));

        await CheckItemsAsync(client, contents);
    }

    [Fact]
    public void Exported_histories_have_recorded_changes_and_replay() => Assert.All(Extract(StoredContents.Divided).Histories.Values, json =>
    {
        Assert.Contains("\"changes\"", json, StringComparison.Ordinal);
        WorkflowReplay.Verify(WorkflowHistory.Parse(json), new StoredTrip());
    });

    static Task CheckItemsAsync(ActorClusterClient client, StoredContents contents) => Task.WhenAll(
    [
        CheckBallastAsync(client),
        CheckTableAsync(client, "utc-times", StoredTables.UtcTimes, "O"),
        CheckTableAsync(client, "times-without-kind", StoredTables.TimesWithoutKind, "O"),
        CheckTableAsync(client, "instants", StoredTables.Instants, "O"),
        CheckTableAsync(client, "equal-instants", StoredTables.EqualInstants, "O"),
        CheckTableAsync(client, "dates", StoredTables.Dates, "O"),
        CheckTableAsync(client, "times-of-day", StoredTables.TimesOfDay, "O"),
        CheckTableAsync(client, "durations", StoredTables.Durations, "c"),
        CheckDeadLetterAsync(client),
        .. StoredContents.Customers.Select(customer => CheckPendingAsync(client, customer)),
        .. Identities.Select(identity => CheckScheduleAsync(client, identity)),
        .. Identities.Select(identity => FinishTripAsync(client, identity, WorkflowHistory.Parse(contents.Histories[identity]))),
    ]);

    static async Task CheckBallastAsync(ActorClusterClient client)
    {
        var keys = client.Kv.ScanAsync(new() { Prefix = "ballast/" })
            .Select(item => new Padding(item.Key, Encoding.UTF8.GetString(item.Value.ToArray())));
        foreach (var stored in new[] { keys, client.Tables.Of<Padding>("ballast").ScanAsync() })
            Assert.Equal(StoredContents.Ballast, await stored.OrderBy(padding => padding.Key, StringComparer.Ordinal).ToListAsync(Soon));
        foreach (var padding in StoredContents.Ballast) Assert.Equal([padding.Text], await client.BillingLedger(padding.Key).Show());
    }

    static async Task CheckDeadLetterAsync(ActorClusterClient client)
    {
        var letter = Assert.Single((await client.DeadLetters.ListAsync()).Letters);
        Assert.Contains("The mail service is down.", letter.Failure.Message, StringComparison.Ordinal);
        Assert.True(await client.DeadLetters.RetryAsync(letter.Id));
        await CheckBillAsync(client, StoredContents.Dead, payments: 1);
    }

    static async Task CheckPendingAsync(ActorClusterClient client, string customer)
    {
        Assert.Equal(["first", "keyed", "last"], await ReportsAsync(client, customer, until: "last"));

        // The release made each retry a new call, and has stored that the next one is new too.
        await CheckBillAsync(client, $"message-{customer}", payments: StoredContents.PaidRuns + 1);
        await CheckBillAsync(client, $"reminder-{customer}", payments: StoredContents.PaidRuns + 1);
    }

    static async Task CheckScheduleAsync(ActorClusterClient client, string identity)
    {
        var biller = client.Biller(identity);
        Assert.Equal(["daily", "once", "yearly"], (await UntilAsync(biller.Show, entries => entries.Count >= 3)).Order());
        Assert.Equal(StoredTables.Instants, await biller.ShowTimes());
        Assert.Equal(["once"], await client.BillingLedger(identity).Show());
    }

    static async Task FinishTripAsync(ActorClusterClient client, string id, WorkflowHistory stored)
    {
        var trip = client.Workflow<StoredTrip>(id);
        Assert.Equal(stored.Entries, (await trip.GetHistoryAsync()).Entries.Take(stored.Entries.Count));
        if (stored.Entries[^1].Kind == WorkflowOperationKind.Signal) await trip.SignalAsync(new TripApproval("ann"));

        // Only the recorded changes have the code "release".
        Assert.Equal("flight+hotel release 17A 100 101", await trip.GetResultAsync(Soon));
    }

    /// <summary>A backup has no idempotency keys.</summary>
    static async Task CheckIdempotencyKeysAsync(ActorClusterClient client)
    {
        foreach (var identity in Identities)
        {
            Assert.Equal(1, await client.Once($"book-{identity}").BillingLedger(identity).Book("once"));
            Assert.Equal(["once"], await client.BillingLedger(identity).Show());
        }

        foreach (var customer in StoredContents.Customers)
        {
            await client.Biller(customer).Report(" again");
            Assert.Equal(["first", "keyed", "last", "first again", "last again"], await ReportsAsync(client, customer, until: "last again"));
        }
    }

    static Task<List<string>> ReportsAsync(ActorClusterClient client, string customer, string until) =>
        UntilAsync(client.BillingLedger(customer, StoredKinds.Undeployed).Show, entries => entries.Contains(until));

    StoredContents Extract(string name) => ReleaseData.Extract<StoredContents>("0.7.0", name, _cluster.Folder);
}
