using System.IO.Compression;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Tests.Upgrades.ReleaseCa740df6;

/// <summary>Opens the data directories and restores the backups that 0.3.0 wrote (Data/0.3.0/make).</summary>
public sealed class ReleaseDataTests
{
    static readonly string[] Identities = [.. StoredContents.Rounds.SelectMany(StoredContents.Identities)];

    [Theory]
    [InlineData("one", StatePlace.Disk, null)]
    [InlineData("three", StatePlace.Memory, null)]
    [LostNodeData("three", StatePlace.Memory)]
    public async Task Data_directories_open_with_every_item(string name, StatePlace grainsOn, string? lostUnder)
    {
        await using var cluster = new UpgradedCluster(level: 6, StoredKinds.All);
        var contents = Extract(name, cluster);
        if (grainsOn == StatePlace.Disk) Assert.NotEmpty(Directory.GetFiles(cluster.Folder, "*.sst", SearchOption.AllDirectories));
        await cluster.StartAsync(contents.RemindersDue, contents.Members, options => options.GrainsOn = grainsOn, lostUnder);
        await using var client = await cluster.ConnectAsync();

        // A retry with the same idempotency key returns the stored reply and stocks nothing.
        foreach (var identity in Identities)
            Assert.Equal(7, await client.Once($"stock-{identity}").Kiosk(identity).Stock(new("book", 4)));
        await CheckItemsAsync(client, contents);
        foreach (var identity in grainsOn == StatePlace.Disk ? StoredContents.PaddingNames : [])
            Assert.Equal([$"{StoredContents.Padding} 0"], await client.Pigeonhole(identity).Show());
    }

    [Fact]
    public async Task A_backup_restores_every_item_into_a_cluster_of_another_size()
    {
        await using var cluster = new UpgradedCluster(level: 6, StoredKinds.All);
        var contents = Extract("three", cluster);
        await cluster.StartAsync(contents.RemindersDue, ["restored"], options => options.Partitions = 3);
        await using var client = await cluster.ConnectAsync();

        await client.Backups.RestoreAsync(new BackupFolder(Path.Combine(cluster.Folder, "backup")));

        await CheckItemsAsync(client, contents);
    }

    /// <summary>Extracts the data. Its backup was taken last, and proves that the transactions are still prepared.</summary>
    static StoredContents Extract(string name, UpgradedCluster cluster)
    {
        var contents = ReleaseData.Extract<StoredContents>("0.3.0", name, cluster.Folder);
        var locked = Directory.GetFiles(Path.Combine(cluster.Folder, "backup"), "*.gz").SelectMany(LocksIn);
        Assert.Equal(6, contents.Payments.Count);
        Assert.Equal(contents.Payments.Select(payment => payment.Payee).Order(), locked.Select(grain => grain.Turn.Identity).Order());
        return contents;
    }

    static List<GrainLock> LocksIn(string backupPart)
    {
        using var file = new GZipStream(File.OpenRead(backupPart), CompressionMode.Decompress);
        var locks = new List<GrainLock>();
        while (true)
        {
            var piece = PartitionSnapshot.Parser.ParseDelimitedFrom(file);
            foreach (var part in piece.Parts.Where(part => part.Part == GrainStatePart.PartName))
                locks.AddRange(GrainStates.Parser.ParseFrom(part.State).Locks);
            if (piece.End) return locks;
        }
    }

    static async Task CheckItemsAsync(ActorClusterClient client, StoredContents contents)
    {
        await Task.WhenAll(contents.Payments.Select(payment => CheckPaymentAsync(client, payment)));
        await CheckIndexesAsync(client, units: 6);
        await Task.WhenAll(Identities.Select(async identity =>
        {
            await CheckStateAndCollectionsAsync(client, identity);
            await CheckObserversAndNewRowsAsync(client, identity);
            await CheckSendsAndRemindersAsync(client, identity);
            await CheckDeadLettersAsync(client, identity);
            await CheckTopicAsync(client, identity);
        }));
        await CheckIndexesAsync(client, units: 12);
        foreach (var round in StoredContents.Rounds) await CheckEventsAsync(client, round);
    }

    static async Task CheckPaymentAsync(ActorClusterClient client, PreparedPayment payment)
    {
        var payer = client.StoredVault(payment.Payer);
        var payee = client.StoredVault(payment.Payee);
        var paid = payment.IsCommitted ? 30 : 0;
        Assert.Equal((100 - paid, 100 + paid), (await payer.Balance(), await payee.Balance()));

        await payer.Pay(payment.Payee, 1, hasEffects: true);
        Assert.Equal((99 - paid, 101 + paid), (await payer.Balance(), await payee.Balance()));
        int[] receipts = payment is { IsCommitted: true, HasEffects: true } ? [30, 1] : [1];
        Assert.Equal(receipts, await payee.Receipts());
        Assert.Equal(receipts.Select(amount => $"paid {amount}"), await ReceivedAsync(client.Pigeonhole(payment.Payee), receipts.Length));
    }

    static async Task CheckIndexesAsync(ActorClusterClient client, int units)
    {
        await UntilAsync(
            () => client.ListGrains(StoredKinds.Kiosk).GetIndexesAsync(),
            indexes => indexes.Count(index => index.Phase == GrainIndexPhase.Ready) == 2);
        var kiosks = client.Query<KioskState>(StoredKinds.Kiosk);
        Assert.Equal(Identities.Length, await kiosks.Where(kiosk => kiosk.Units == units).CountAsync());
        Assert.Equal(0, await kiosks.Where(kiosk => kiosk.Units < units).CountAsync());
        foreach (var round in StoredContents.Rounds)
        {
            var found = kiosks.Where(kiosk => kiosk.Region == round && kiosk.Units == units);
            Assert.Equal(StoredContents.Identities(round), (await found.Select(kiosk => kiosk.Identity).ToListAsync()).Order());
        }
    }

    static async Task CheckStateAndCollectionsAsync(ActorClusterClient client, string identity)
    {
        var kiosk = await client.Kiosk(identity).Show();
        Assert.Equal((StoredContents.Description, 6, 1), (kiosk.Description, kiosk.Units, kiosk.Watchers));
        Assert.Equal([new("book", 4), new("鍵", 2)], kiosk.Stock);
        Assert.Equal(["pen", "鍵", "book"], kiosk.Log);
        Assert.Equal(["鍵", "book"], kiosk.Queue);
    }

    /// <summary>The process of the stored observer has ended, which must not affect a new observer.</summary>
    static async Task CheckObserversAndNewRowsAsync(ActorClusterClient client, string identity)
    {
        var kiosk = client.Kiosk(identity);
        var watcher = new KioskWatcher();
        await kiosk.Watch(client.CreateObjectReference<IKioskWatcher>(watcher));

        // A notification is delivered at most once, so an election may lose this one.
        await kiosk.Stock(new("ink", 8));
        Assert.Equal("鍵", await kiosk.SellOldest());
        Assert.Equal(["book", "ink"], (await kiosk.Show()).Queue);
        await UntilAsync(() => kiosk.Stock(new("ink", 0)), _ => watcher.First.IsCompleted);
        Assert.Equal("ink", (await watcher.First).Sku);
    }

    static async Task CheckSendsAndRemindersAsync(ActorClusterClient client, string identity)
    {
        Assert.Equal(["pending 1", "pending 2"], await ReceivedAsync(client.Pigeonhole(identity, StoredKinds.Undeployed), 2));
        Assert.Equal(["daily 4", "once 3"], (await ReceivedAsync(client.Pigeonhole(identity), 2)).Order());
        Assert.Equal(["daily"], await client.Pigeonhole(identity).ListReminders());
    }

    static async Task CheckDeadLettersAsync(ActorClusterClient client, string identity)
    {
        var letters = (await client.DeadLetters.ListAsync()).Letters.Where(letter => letter.Identity == identity).ToList();
        Assert.Equal(["", "fragile"], letters.Select(letter => letter.Reminder).Order());
        foreach (var letter in letters)
        {
            Assert.Contains("The handler is broken.", letter.Failure.Message, StringComparison.Ordinal);
            Assert.True(await client.DeadLetters.RetryAsync(letter.Id));
        }

        Assert.Equal(["dead message 5", "dead tick 6"], (await ReceivedAsync(client.Pigeonhole(identity), 4)).Skip(2).Order());
    }

    static async Task CheckTopicAsync(ActorClusterClient client, string topic)
    {
        var stored = await client.ReadTopicAsync<Restocked>(topic, from: 1, Soon).FirstAsync(Soon);
        Assert.Equal(new Restocked("pen", 1.50m), stored.Value);

        await client.PublishAsync(topic, new Restocked("ink", 2m));
        foreach (var kind in new[] { StoredKinds.Pigeonhole, StoredKinds.Undeployed })
            Assert.Equal(["pen at 1.50", "ink at 2"], await ReceivedAsync(client.Pigeonhole($"subscriber-{topic}", kind), 2));
    }

    static async Task CheckEventsAsync(ActorClusterClient client, string identity)
    {
        var events = Enumerable.Range(1, StoredContents.Events + 1).ToList();
        var sum = await client.Grains.CallAsync<Int64Value>(StoredKinds.Tally, identity, new Int32Value { Value = events[^1] });
        Assert.Equal(events.Sum(), sum.Value);
        var history = await client.Grains.CallAsync<StringValue>(StoredKinds.Tally, identity, new Empty());
        Assert.Equal(events.TakeLast(StoredTallyGrain.HistoryLength).Select(i => $"{i}:{i}"), history.Value.Split(' '));
    }

    static Task<List<string>> ReceivedAsync(IPigeonhole grain, int count) => UntilAsync(grain.Show, received => received.Count >= count);
}
