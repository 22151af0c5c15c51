// Runs nodes of 0.2.0, writes every kind of item through a client, and archives their data directories and a backup.
// The argument is the output path without its extension.
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using ActorCluster;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Admin;
using ActorCluster.Tables.Typed;
using ActorCluster.Tests.Upgrades;
using ActorCluster.Tests.Upgrades.Release982f35f;

File.WriteAllLines(args[0] + ".settings.txt", ActorClusterSettings.All.Select(s => $"{s.Field} {s.Option} {s.Variable}"));
File.Delete(args[0] + ".zip");
using var archive = ZipFile.Open(args[0] + ".zip", ZipArchiveMode.Create);
await WriteClusterAsync("one", 1, StatePlace.Disk);
await WriteClusterAsync("three", 3, StatePlace.Memory);

async Task WriteClusterAsync(string name, int count, StatePlace keysAndGrainsOn)
{
    // The data records these addresses, and a node that opens it may dial them. No test or example listens on these ports.
    var addresses = Enumerable.Range(11_001, count).Select(port => $"127.0.0.1:{port}").ToArray();
    var due = DateTimeOffset.UtcNow.AddMinutes(3);
    var leases = new Dictionary<string, string>();

    var nodes = await StartAsync(snapshotEntries: 100);
    await using (var client = await ConnectAsync())
    {
        leases["early"] = await WriteRoundAsync(client, "early", due);
        await client.Admin.ChangePartitionAsync(new ChangePartition { Partition = 0, SplitAt = 0 });
        while ((await client.Admin.PartitionsAsync()).Partitions_ is var all && (all.Count < 3 || all.Any(p => p.UnderWay.Length > 0)))
            await Task.Delay(100);
        await WritePaddingAsync(client, keysAndGrainsOn);
        await ForceSnapshotsAsync(client, nodes);
    }

    await Task.WhenAll(nodes.Select(node => node.StopAsync()));
    nodes = await StartAsync(snapshotEntries: 100_000);
    await using (var client = await ConnectAsync())
    {
        leases["late"] = await WriteRoundAsync(client, "late", due);
        var tokens = await WriteTokensAsync(client.Access);
        if (count > 1) await client.Backups.TakeAsync(new BackupFolder(Path.Combine(name, "backup")));

        var members = await client.Admin.MembersAsync();
        var partitions = (await client.Admin.PartitionsAsync()).Partitions_.Select(p => p.Partition.FirstHash).ToArray();
        var uids = members.Members_.ToDictionary(m => m.Name, m => m.Uid);
        using var contents = archive.CreateEntry($"{name}/contents.json").Open();
        JsonSerializer.Serialize(contents, new StoredContents(due.AddMinutes(1), members.ClusterId, uids, partitions, leases, tokens));
    }

    await Task.WhenAll(nodes.Select(node => node.StopAsync()));
    if (DateTimeOffset.UtcNow >= due) throw new InvalidOperationException("The reminders fired before the nodes stopped; run this again.");
    archive.AddDataDirectories(name);

    Task<ActorClusterClient> ConnectAsync() => ActorClusterClient.ConnectAsync(addresses, new() { RequestTimeout = TimeSpan.FromMinutes(1) });

    async Task<ClusterNode[]> StartAsync(int snapshotEntries)
    {
        var started = addresses.Select((address, i) => new ClusterNode(
            new ActorClusterOptions
            {
                Name = $"n{i + 1}",
                Listen = address,
                Seeds = [.. addresses],
                Expect = count,
                DataDirectory = Path.Combine(name, $"n{i + 1}"),
                Partitions = 2,
                SnapshotEntries = snapshotEntries,
                TablesOn = StatePlace.Disk,
                KeysOn = keysAndGrainsOn,
                GrainsOn = keysAndGrainsOn,
                Grains = new() { Patience = TimeSpan.FromHours(1) },
            },
            new ClusterNodeSetup { Kinds = StoredKinds.WithoutReceivers() })).ToArray();
        await Task.WhenAll(started.Select(node => node.StartAsync()));
        await Task.WhenAll(started.Select(node => node.Joined));
        return started;
    }
}

static async Task<string> WriteRoundAsync(ActorClusterClient client, string round, DateTimeOffset due)
{
    var invoices = client.Tables.Of(
        "invoices", new TableShape<Invoice>(i => i.Customer, i => i.Number).Index("by_status", i => i.Status, i => i.Customer));
    var lease = await client.Kv.Leases.GrantAsync(TimeSpan.FromDays(1));
    foreach (var identity in StoredContents.Identities(round))
    {
        var journal = client.Journal(identity);
        await journal.Add(StoredContents.Lines[0]);
        await client.Once($"add-{identity}").Journal(identity).Add(StoredContents.Lines[1]);
        await journal.SendAll(identity, StoredContents.Lines[0]);
        await journal.SetReminders(due, due - DateTimeOffset.UtcNow);

        await client.Crate(identity).AddAsync(new CrateItem { Sku = "book", Count = 2 });
        for (var i = 1; i <= 8; i++)
            await client.Grains.CallAsync<CrateState>(StoredKinds.Events, identity, new CrateItem { Sku = "pen", Count = i });

        // The journal receives the event now. The tray's copy stays pending.
        await client.SubscribeAsync(identity, "stored-journal", identity);
        await client.SubscribeAsync(identity, StoredKinds.Tray, $"subscriber-{identity}");
        await client.PublishAsync(identity, new CrateItem { Sku = "published", Count = 1 });
        while ((await journal.Show()).Received.Count == 0) await Task.Delay(20);

        await invoices.PutAllAsync([.. StoredContents.Invoices(identity), new Invoice(identity, 3, "open", 0, [0], ["deleted"])]);
        await invoices[identity, 3].DeleteAsync();
        await client.Kv.PutAsync($"plain/{identity}", Encoding.UTF8.GetBytes(identity));
        await client.Kv.WriteAsync(new($"leased/{identity}", Encoding.UTF8.GetBytes(identity)) { Lease = lease.Id });
    }

    return lease.Id;
}

static async Task WritePaddingAsync(ActorClusterClient client, StatePlace keysAndGrainsOn)
{
    foreach (var name in StoredContents.PaddingNames)
    {
        await client.Tables.Of<Invoice>("invoices").PutAsync(new Invoice(name, 1, "padding", 0, [0], ["padding"], StoredContents.Padding));
        if (keysAndGrainsOn != StatePlace.Disk) continue;
        await client.Kv.PutAsync(name, Encoding.UTF8.GetBytes(StoredContents.Padding));
        await client.Tray(name, StoredKinds.Padding).TakeText(StoredContents.Padding);
    }
}

// Fills each partition's log until a snapshot covers everything that was written so far.
static async Task ForceSnapshotsAsync(ActorClusterClient client, ClusterNode[] nodes)
{
    var keys = new Dictionary<uint, string>();
    for (var i = 0; keys.Count < 3; i++) keys.TryAdd((await client.Kv.PutAsync($"filler/{i}", Array.Empty<byte>())).Partition, $"filler/{i}");
    foreach (var partition in (await client.Admin.PartitionsAsync()).Partitions_.Select(p => p.Partition))
    {
        var written = Replicas().Max(g => g.LastIndex);
        while (Replicas().Any(g => g.SnapshotIndex < written))
            await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => client.Kv.PutAsync(keys[partition.Id], Array.Empty<byte>())));

        IEnumerable<Group> Replicas() => nodes.SelectMany(node => node.GroupReport().Groups_).Where(g => g.Id == partition.Group);
    }
}

static async Task<Dictionary<string, string>> WriteTokensAsync(AccessClient access)
{
    var tokens = new Dictionary<string, string>
    {
        ["operator"] = await access.CreateAsync("operator", AccessRole.Operator),
        ["reader"] = await access.CreateAsync("reader", AccessRole.Reader, new AccessLimits { Keys = { "plain/" } }, TimeSpan.FromDays(30), "500/s"),
        ["revoked"] = await access.CreateAsync("revoked", AccessRole.Writer),
    };
    await access.RevokeAsync("revoked");
    return tokens;
}
