// Runs nodes of 0.7.0, stops them during a split, and adds their data directories and their backups to an archive.
// The argument is the path of that archive without its extension.
using System.Text;
using ActorCluster;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Admin;
using ActorCluster.Tests.Upgrades;
using ActorCluster.Tests.Upgrades.Release2c7ade7c;
using ActorCluster.Workflows;
using static ActorCluster.Tests.Upgrades.WriterCluster;

await WriteClusterAsync(StoredContents.Planned, ["n1"]);
await WriteClusterAsync(StoredContents.Divided, ["n1", "n2", "n3"]);

async Task WriteClusterAsync(string folder, string[] members)
{
    // A cron schedule needs a whole minute.
    var due = DateTimeOffset.FromUnixTimeSeconds((DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60 + 4) * 60);
    var contents = new StoredContents(due.AddSeconds(10), members, []);
    var mail = new BrokenMail();
    var cluster = new WriterCluster(folder, members);

    await RunAsync(snapshotEntries: 100, deadLetterAfter: TimeSpan.FromSeconds(1), async (client, nodes) =>
    {
        await WriteBallastAsync(client);
        await WriteRoundAsync(client, "early", due, contents);
        await client.Biller("sender").BillByMessage(StoredContents.Dead);
        await UntilAsync(async () => (await client.DeadLetters.ListAsync()).Letters.Count == 1);
        var written = GroupsOf(nodes).Max(group => group.LastIndex);
        while (GroupsOf(nodes).Any(group => group.SnapshotIndex < written)) await client.Kv.PutAsync("filler", Array.Empty<byte>());
    });
    await RunAsync(snapshotEntries: 100_000, deadLetterAfter: TimeSpan.FromHours(1), async (client, nodes) =>
    {
        await WriteRoundAsync(client, "late", due, contents);
        await Task.WhenAll(StoredContents.Customers.Select(customer => WritePendingAsync(client, customer, mail)));
        if (folder == StoredContents.Divided) await BackUpAsync(client, folder);
        await BeginSplitAsync(client, nodes, divides: folder == StoredContents.Divided);
    });
    Require(DateTimeOffset.UtcNow < due, "The reminders fired before the nodes stopped");
    cluster.AddTo(args[0] + ".zip", contents);

    Task RunAsync(int snapshotEntries, TimeSpan deadLetterAfter, Func<ActorClusterClient, ClusterNode[], Task> write) =>
        cluster.RunAsync(() => StoredKinds.Of(mail).AddWorkflows(() => new StoredTrip()), options =>
        {
            (options.Partitions, options.SnapshotEntries, options.DeadLetterAfter) = (1, snapshotEntries, deadLetterAfter);
            options.GrainsOn = options.KeysOn = StatePlace.Disk;
            options.BackupTo = folder == StoredContents.Divided ? Path.Combine(folder, "archive") : null;
        }, write);
}

static async Task WriteBallastAsync(ActorClusterClient client)
{
    await client.Tables.CreateAsync<Padding>("ballast", padding => padding.Key);
    foreach (var padding in StoredContents.Ballast)
    {
        await client.Kv.PutAsync(padding.Key, Encoding.UTF8.GetBytes(padding.Text));
        await client.BillingLedger(padding.Key).Book(padding.Text);
        await client.Tables.Of<Padding>("ballast").PutAsync(padding);
    }
}

static async Task WriteRoundAsync(ActorClusterClient client, string round, DateTimeOffset due, StoredContents contents)
{
    await Task.WhenAll(
        WriteTableAsync("utc-times", StoredTables.UtcTimes),
        WriteTableAsync("times-without-kind", StoredTables.TimesWithoutKind),
        WriteTableAsync("instants", StoredTables.Instants),
        WriteTableAsync("equal-instants", StoredTables.EqualInstants),
        WriteTableAsync("dates", StoredTables.Dates),
        WriteTableAsync("times-of-day", StoredTables.TimesOfDay),
        WriteTableAsync("durations", StoredTables.Durations));

    foreach (var (number, identity) in StoredContents.IdentitiesOf(round).Index())
    {
        await client.Biller(identity).Schedule(due);
        await client.Once($"book-{identity}").BillingLedger(identity).Book("once");

        var trip = client.Workflow<StoredTrip>(identity);
        await trip.StartAsync(new TripPlan(number % 2 == 0 ? due : null));
        await UntilAsync(async () =>
            (await trip.GetHistoryAsync()).Entries is [.., { Kind: WorkflowOperationKind.Delay or WorkflowOperationKind.Signal }]);
        contents.Histories[identity] = (await trip.GetHistoryAsync()).ToJson();
    }

    Task WriteTableAsync<TTime>(string name, TTime[] times) =>
        client.Tables.Of(name, StoredTables.ShapeOf<TTime>()).PutAllAsync(StoredTables.ReadingsOf(round, times));
}

static async Task WritePendingAsync(ActorClusterClient client, string customer, BrokenMail mail)
{
    await client.Biller(customer).Report("");
    await client.Biller(customer).BillByMessage($"message-{customer}");
    await client.Biller($"reminder-{customer}").BillByReminder();
    foreach (var bill in (string[])[$"message-{customer}", $"reminder-{customer}"])
    {
        await UntilAsync(() => Task.FromResult(mail.HasStoppedPayments(bill)));
        Require((await client.BillingLedger(bill).Show()).Count == StoredContents.PaidRuns, $"A run of {bill} was interrupted");
    }
}

static async Task BackUpAsync(ActorClusterClient client, string folder)
{
    await client.Backups.TakeAsync(new BackupFolder(Path.Combine(folder, "backup")));
    await UntilArchivedAsync(client);
}

static async Task BeginSplitAsync(ActorClusterClient client, ClusterNode[] nodes, bool divides)
{
    var mayDivide = new TaskCompletionSource();
    foreach (var node in nodes) SplitHoldingGroup.Install(node, mayDivide.Task);
    var parent = (await client.Admin.PartitionsAsync()).Partitions_.Single().Partition.Id;
    await client.Admin.ChangePartitionAsync(new ChangePartition { Partition = parent, SplitAt = 0 });
    await UntilAsync(() => Task.FromResult(nodes.All(node => SplitHoldingGroup.KeyspaceOf(node).Map!.Partitions.Count() == 2)));

    var map = SplitHoldingGroup.KeyspaceOf(nodes[0]).Map!;
    Require(StoredContents.Customers.DistinctBy(customer => map.Find(customer).Id).Count() == 2, "One half has no pending messages");
    if (!divides) return;

    await nodes[^1].StopAsync();
    mayDivide.SetResult();
    await UntilAsync(() => Task.FromResult(nodes.SkipLast(1).All(SplitHoldingGroup.HoldsBothHalves)));
}
