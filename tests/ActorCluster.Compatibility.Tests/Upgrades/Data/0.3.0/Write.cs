// Runs nodes of 0.3.0, uses the grain features that it added, and archives their data directories and a backup.
// The argument is the output path without its extension.
using System.Collections.Concurrent;
using System.IO.Compression;
using System.Text.Json;
using ActorCluster;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Tests.Upgrades;
using ActorCluster.Tests.Upgrades.ReleaseCa740df6;
using Int32Value = Google.Protobuf.WellKnownTypes.Int32Value;
using Int64Value = Google.Protobuf.WellKnownTypes.Int64Value;

const int Partitions = 2;

File.WriteAllLines(args[0] + ".settings.txt", ActorClusterSettings.All.Select(s => $"{s.Field} {s.Option} {s.Variable}"));
File.Delete(args[0] + ".zip");
using var archive = ZipFile.Open(args[0] + ".zip", ZipArchiveMode.Create);
await WriteClusterAsync("one", 1, StatePlace.Disk);
await WriteClusterAsync("three", 3, StatePlace.Memory);

async Task WriteClusterAsync(string name, int count, StatePlace grainsOn)
{
    var due = DateTimeOffset.UtcNow.AddMinutes(3);
    var nodes = await StartAsync(name, count, grainsOn);
    var proposed = new ConcurrentQueue<GrainCommand>();
    foreach (var node in nodes) UnresolvingGroup.Install(node, proposed);
    var contents = new StoredContents(due.AddMinutes(1), [.. nodes.Select(node => node.Name)], []);
    var addresses = nodes.Select(node => node.System.Address);
    await using (var client = await ActorClusterClient.ConnectAsync(addresses, new() { RequestTimeout = TimeSpan.FromMinutes(1) }))
    {
        foreach (var identity in grainsOn == StatePlace.Disk ? StoredContents.PaddingNames : [])
            await client.Pigeonhole(identity).Take(StoredContents.Padding, 0);
        await WriteRoundAsync(client, "early", due);
        contents.Payments.AddRange(await PreparePaymentsAsync(nodes[0], "early"));
        await ForceSnapshotsAsync(client, nodes);

        var snapshots = SnapshotIndexes(nodes);
        proposed.Clear();
        await WriteRoundAsync(client, "late", due);
        contents.Payments.AddRange(await PreparePaymentsAsync(nodes[0], "late"));
        await client.Backups.TakeAsync(new BackupFolder(Path.Combine(name, "backup")));
        Require(snapshots.SequenceEqual(SnapshotIndexes(nodes)), "A snapshot covers late items");
        Require(proposed.Any(command => command.Kind == StoredKinds.Kiosk && command.Pieces.Count > 0), "The log has no delta");
    }

    await Task.WhenAll(nodes.Select(node => node.StopAsync()));
    Require(DateTimeOffset.UtcNow < due, "The reminders fired before the nodes stopped");
    archive.AddDataDirectories(name);
    using var description = archive.CreateEntry($"{name}/contents.json").Open();
    JsonSerializer.Serialize(description, contents);
}

static async Task<ClusterNode[]> StartAsync(string name, int count, StatePlace grainsOn)
{
    // The data records these addresses, and a node that opens it may dial them. No test or example listens on these ports.
    var addresses = Enumerable.Range(11_001, count).Select(port => $"127.0.0.1:{port}").ToArray();
    var nodes = addresses.Select((address, i) => new ClusterNode(
        new ActorClusterOptions
        {
            Name = $"n{i + 1}",
            Listen = address,
            Seeds = [.. addresses],
            Expect = count,
            DataDirectory = Path.Combine(name, $"n{i + 1}"),
            Partitions = Partitions,
            SnapshotEntries = 1000,
            GrainsOn = grainsOn,
            Grains = new() { Patience = TimeSpan.FromSeconds(1) },
        },
        new ClusterNodeSetup { Kinds = StoredKinds.ForWriting() })).ToArray();
    await Task.WhenAll(nodes.Select(node => node.StartAsync()));
    await Task.WhenAll(nodes.Select(node => node.Joined));
    while (nodes.Any(node => UnresolvingGroup.KeyspaceOf(node).Replicas.Count() < Partitions)) await Task.Delay(20);
    return nodes;
}

static async Task WriteRoundAsync(ActorClusterClient client, string round, DateTimeOffset due)
{
    // Concurrent calls share log entries.
    await Task.WhenAll(StoredContents.Identities(round).Select(async identity =>
    {
        var kiosk = client.Kiosk(identity);
        await kiosk.Open(round, StoredContents.Description);
        await kiosk.Stock(new("pen", 1));
        await kiosk.Stock(new("鍵", 2));
        await client.Once($"stock-{identity}").Kiosk(identity).Stock(new("book", 4));
        await kiosk.SellOldest();
        await kiosk.Watch(client.CreateObjectReference<IKioskWatcher>(new KioskWatcher()));

        // The first subscriber receives the event now. The copy for the second stays pending.
        await client.SubscribeAsync(identity, StoredKinds.Pigeonhole, $"subscriber-{identity}");
        await client.SubscribeAsync(identity, StoredKinds.Undeployed, $"subscriber-{identity}");
        await client.PublishAsync(identity, new Restocked("pen", 1.50m));
        while ((await client.Pigeonhole($"subscriber-{identity}").Show()).Count == 0) await Task.Delay(20);

        await client.Pigeonhole(identity).Schedule(due);
        while ((await client.DeadLetters.ListAsync()).Letters.Count(letter => letter.Identity == identity) < 2) await Task.Delay(100);
    }));
    for (var i = 1; i <= StoredContents.Events; i++)
        await client.Grains.CallAsync<Int64Value>(StoredKinds.Tally, round, new Int32Value { Value = i });
    while ((await client.ListGrains(StoredKinds.Kiosk).GetIndexesAsync()).Count(index => index.Phase == GrainIndexPhase.Ready) < 2)
        await Task.Delay(100);
}

static async Task<PreparedPayment[]> PreparePaymentsAsync(ClusterNode node, string round) =>
[
    await PreparePaymentAsync(node, $"committed-{round}-state", isCommitted: true, hasEffects: false),
    await PreparePaymentAsync(node, $"committed-{round}-effects", isCommitted: true, hasEffects: true),
    await PreparePaymentAsync(node, $"{UnresolvingGroup.Undecided}-{round}", isCommitted: false, hasEffects: true),
];

static async Task<PreparedPayment> PreparePaymentAsync(ClusterNode node, string payer, bool isCommitted, bool hasEffects)
{
    var map = UnresolvingGroup.KeyspaceOf(node).Map!;
    var payee = Enumerable.Range(0, 100).Select(i => $"{payer}-payee-{i}").First(name => map.Find(name).Id != map.Find(payer).Id);
    await node.Grains.StoredVault(payer).Add(100, hasEffects: false);
    await node.Grains.StoredVault(payee).Add(100, hasEffects: false);
    try
    {
        await node.Grains.StoredVault(payer).Pay(payee, 30, hasEffects);
    }
    catch (RequestFailedException e) when (!isCommitted)
    {
        Console.WriteLine($"The payment of {payer} stays undecided: {e.Message}");
    }

    return new(payer, payee, isCommitted, hasEffects);
}

// Fills each partition's log until a snapshot covers everything that was written so far.
static async Task ForceSnapshotsAsync(ActorClusterClient client, ClusterNode[] nodes)
{
    var map = UnresolvingGroup.KeyspaceOf(nodes[0]).Map!;
    foreach (var key in Enumerable.Range(0, 100).Select(i => $"filler/{i}").DistinctBy(key => map.Find(key).Id))
    {
        var written = Replicas().Max(g => g.LastIndex);
        while (Replicas().Any(g => g.SnapshotIndex < written)) await client.Kv.PutAsync(key, Array.Empty<byte>());

        IEnumerable<Group> Replicas() => nodes.SelectMany(node => node.GroupReport().Groups_).Where(g => g.Id == map.Find(key).Group.Value);
    }
}

static ulong[] SnapshotIndexes(ClusterNode[] nodes) => [.. nodes.SelectMany(node => node.GroupReport().Groups_).Select(g => g.SnapshotIndex)];

static void Require(bool condition, string problem)
{
    if (!condition) throw new InvalidOperationException($"{problem}; run this again.");
}
