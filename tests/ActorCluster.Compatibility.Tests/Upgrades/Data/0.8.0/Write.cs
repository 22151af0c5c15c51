// Runs a closed cluster of 0.8.0, and adds its data directories and its encrypted backups to an archive.
// The argument is the path of that archive without its extension.
using System.Security.Cryptography;
using ActorCluster;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Typed;
using ActorCluster.Tests.Upgrades;
using ActorCluster.Tests.Upgrades.Release036cdf86;
using ActorCluster.Tests.Upgrades.Release2c7ade7c;
using static ActorCluster.Tests.Upgrades.WriterCluster;

const string Folder = ClosedContents.Cluster;

var due = DateTimeOffset.UtcNow.AddMinutes(4);
var contents = new ClosedContents(default, due.AddMinutes(1), ["n1", "n2", "n3"], []);
var (secret, key) = (Path.Combine(Folder, ClosedContents.SecretFile), Path.Combine(Folder, ClosedContents.KeyFile));
Directory.CreateDirectory(Folder);
foreach (var file in (string[])[secret, key]) File.WriteAllText(file, RandomNumberGenerator.GetHexString(64, lowercase: true));
var mail = new BrokenMail();
var cluster = new WriterCluster(Folder, contents.Members, token: File.ReadAllText(secret));

await cluster.RunAsync(() => StoredKinds.Of(mail).AddWallets(), Configure, async (client, nodes) =>
{
    foreach (var round in StoredContents.Rounds) await WritePersonAsync(client, ClosedContents.PersonOf(round));
    foreach (var padding in StoredContents.Ballast) await client.BillingLedger(padding.Key).Book(padding.Text + padding.Text);
    await CreateAsTextAsync<DateTime>(nodes[0], ClosedContents.MigratedEarly);
    await CreateAsTextAsync<TimeSpan>(nodes[0], ClosedContents.MigratedLate);

    // The cleanup of the first erasure takes the snapshots.
    await WriteRoundAsync(client, "early", AccessRole.Writer);
    Require(await client.Tables.MigrateAsync<Reading<DateTime>>(ClosedContents.MigratedEarly), "The first table was already ordered");
    Require((await EraseAsync(client, "early", now: true)).CleanNodes.Count == nodes.Length, "A node has not cleaned its files");

    await WriteRoundAsync(client, "late", AccessRole.Reader);
    Require(await client.Tables.MigrateAsync<Reading<TimeSpan>>(ClosedContents.MigratedLate), "The second table was already ordered");
    await UntilArchivedAsync(client);
    contents = contents with { BeforeLateErasure = DateTimeOffset.UtcNow };
    await UntilArchivedAsync(client);
    await EraseAsync(client, "late", now: false);
    await UntilArchivedAsync(client);
    await client.Backups.TakeAsync(new BackupFolder(Path.Combine(Folder, "backup")).WithKey(key));
});
Require(DateTimeOffset.UtcNow < due, "The reminders fired before the nodes stopped");
cluster.AddTo(args[0] + ".zip", contents);

void Configure(ActorClusterOptions options)
{
    (options.ClusterSecret, options.BackupTo, options.BackupKey) = (secret, Path.Combine(Folder, "archive"), key);
    (options.Partitions, options.SnapshotEntries, options.GrainsOn) = (2, 100_000, StatePlace.Disk);
    options.DeadLetterAfter = TimeSpan.FromHours(1);
}

async Task WritePersonAsync(ActorClusterClient client, StoredPerson person)
{
    await client.Once(person.IdempotencyKey).BillingLedger(person.Identity).Book(person.Address);
    await client.Biller(person.Identity).Schedule(due);
}

async Task WriteRoundAsync(ActorClusterClient client, string round, AccessRole role)
{
    contents.Tokens[role] = await client.Access.CreateAsync(round, role);
    await WriteTableAsync(ClosedContents.Ordered, StoredTables.Instants);
    await WriteTableAsync(ClosedContents.MigratedEarly, StoredTables.UtcTimes);
    await WriteTableAsync(ClosedContents.MigratedLate, StoredTables.Durations);

    // This is what "actorctl grain migrate --to 0" does.
    var kind = StoredWallets.KindOf(round);
    foreach (var customer in StoredContents.Customers) await client.StoredWallet(customer, kind).Add(100);
    await client.Repair.KeepVersionAsync(kind, 0, default);
    foreach (var customer in StoredContents.Customers)
        Require((await client.Repair.MigrateAsync(kind, customer, default)).WasMigrated, $"The wallet of {customer} was not migrated");

    await Task.WhenAll(StoredContents.IdentitiesOf(round).Select(identity => WriteRunsAsync(client, identity)));

    Task WriteTableAsync<TTime>(string name, TTime[] times) =>
        client.Tables.Of(name, StoredTables.ShapeOf<TTime>()).PutAllAsync(StoredTables.ReadingsOf(round, times));
}

// Leaves a keyed call that has committed, and a keyed call, a message and a reminder that have each paid and then thrown.
async Task WriteRunsAsync(ActorClusterClient client, string identity)
{
    await client.Once($"book-{identity}").BillingLedger(identity).Book("once");
    var keyed = client.Once($"bill-{identity}").Biller($"keyed-{identity}").Bill();
    await keyed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    Require(keyed.Exception?.InnerException is RequestFailedException, $"The keyed call of {identity} has not failed");

    await client.Biller(identity).BillByMessage($"message-{identity}");
    await client.Biller($"reminder-{identity}").BillByReminder();
    await UntilAsync(() => Task.FromResult(mail.HasStoppedPayments($"message-{identity}") && mail.HasStoppedPayments($"reminder-{identity}")));
    foreach (var form in (string[])["keyed", "message", "reminder"])
        Require(await client.BillingLedger($"{form}-{identity}").Show() is ["paid"], $"The {form} of {identity} has not paid once");
}

static Task<ErasureReceipt> EraseAsync(ActorClusterClient client, string round, bool now) => client.Repair.EraseAsync(
    new() { Identity = ClosedContents.PersonOf(round).Identity, Kinds = { StoredKinds.Ledger, StoredKinds.Biller }, Now = now });

// Creates a table as a client of 0.7.0 does.
static Task CreateAsTextAsync<TTime>(ClusterNode node, string name)
{
    var entry = StoredTables.ShapeOf<TTime>().ToEntry(name, ItemMapper.Default);
    foreach (var key in TableKeys.KeysOf(entry.Definition)) TableKeys.RemoveOrders(key);
    return new TableAdmin(node.Tables, TimeProvider.System).CreateAsync(entry, default);
}
