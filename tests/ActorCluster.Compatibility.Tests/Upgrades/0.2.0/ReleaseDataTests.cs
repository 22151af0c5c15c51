using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Tests.Upgrades.Release982f35f;

/// <summary>Opens the data directories and restores the backup that 0.2.0 wrote (Data/0.2.0/make), and checks every item in them.</summary>
public sealed class ReleaseDataTests : IAsyncLifetime
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    static readonly string[] Identities = [.. StoredContents.Rounds.SelectMany(StoredContents.Identities)];

    readonly UpgradedCluster _cluster = new(level: 5, StoredKinds.All);
    StoredContents _contents = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("one", StatePlace.Disk, null)]
    [InlineData("three", StatePlace.Memory, null)]
    [LostNodeData("three", StatePlace.Memory)]
    public async Task Data_directories_open_with_every_item(string cluster, StatePlace keysAndGrainsOn, string? lostUnder)
    {
        Extract(cluster);
        Assert.NotEmpty(Directory.GetFiles(_cluster.Folder, "*.sst", SearchOption.AllDirectories));
        var secret = Path.Combine(_cluster.Folder, "secret");
        await File.WriteAllTextAsync(secret, new string('5', 64));
        await _cluster.StartAsync(_contents.RemindersDue, [.. _contents.Members.Keys], options =>
        {
            (options.KeysOn, options.GrainsOn) = (keysAndGrainsOn, keysAndGrainsOn);
            (options.Tokens, options.ClusterSecret) = (true, secret);
        }, lostUnder);
        Assert.All(
            _cluster.Nodes,
            node => Assert.Equal((_contents.ClusterId, _contents.Members[node.Name]), (node.Membership.ClusterId, node.Uid.Value)));

        await using var client = await _cluster.ConnectAsync(_contents.Tokens["operator"]);
        Assert.Equal(3, _contents.Partitions.Length);
        Assert.Equal(_contents.Partitions, (await client.Admin.PartitionsAsync()).Partitions_.Select(p => p.Partition.FirstHash));
        await CheckTokensAsync(client);

        // A retry with the same idempotency key returns the stored reply and adds no line.
        foreach (var identity in Identities) Assert.Equal(2, await client.Once($"add-{identity}").Journal(identity).Add(StoredContents.Lines[1]));
        await CheckItemsAsync(client, isRestored: false);
        foreach (var name in keysAndGrainsOn == StatePlace.Disk ? StoredContents.PaddingNames : [])
        {
            Assert.Equal(StoredContents.Padding, Encoding.UTF8.GetString((await client.Kv.GetAsync(name))!.Bytes.Span));
            Assert.Equal([$"text {StoredContents.Padding}"], await client.Tray(name, StoredKinds.Padding).Show());
        }
    }

    [Fact]
    public async Task A_backup_restores_every_item_into_a_cluster_of_another_size()
    {
        Extract("three");
        await _cluster.StartAsync(_contents.RemindersDue, ["restored"], options => options.Partitions = 4);
        await using var client = await _cluster.ConnectAsync(token: null);
        var manifest = await client.Backups.RestoreAsync(new BackupFolder(Path.Combine(_cluster.Folder, "backup")));
        Assert.Equal(3, manifest.Parts.Count);
        await CheckItemsAsync(client, isRestored: true);
        Assert.True((await client.Kv.GetAsync("plain/early-0"))!.Version > uint.MaxValue);
    }

    async Task CheckItemsAsync(ActorClusterClient client, bool isRestored)
    {
        await Task.WhenAll(Identities.Select(async identity =>
        {
            await CheckRemindersAsync(client, identity);
            await CheckPendingSendsAsync(client, identity);
            await CheckGrainStatesAsync(client, identity);
            await CheckTopicAsync(client, identity, isRestored);
        }));
        await CheckTableAsync(client);
        await CheckKeysAndLeasesAsync(client);
    }

    static async Task CheckRemindersAsync(ActorClusterClient client, string identity)
    {
        string[] expected = ["message published 1", "message reminded 8", "ring", "ring once", "ring periodic", "ring several 2"];
        var journal = client.Journal(identity);
        var state = await UntilAsync(journal.Show, state => state.Received.Count >= expected.Length);
        Assert.Equal(expected, state.Received.Order(StringComparer.Ordinal));
        Assert.Equal(["calendar", "periodic"], await journal.ListReminders());
    }

    static async Task CheckPendingSendsAsync(ActorClusterClient client, string identity)
    {
        var line = StoredContents.Lines[0];
        string[] expected =
        [
            "nothing", "number 7", $"line {line}", "memo call back", "counts [counts, 4]", "text null",
            $"several book 3 {line} null", "message sent 5",
        ];
        Assert.Equal(expected, await UntilAsync(client.Tray(identity).Show, received => received.Count >= expected.Length));
        var crate = await UntilAsync(() => client.Crate(identity, StoredKinds.ReceivingCrate).ShowAsync(), state => state.Items.Count > 0);
        Assert.Equal(new CrateState { Items = { ["sent"] = 6 } }, crate);
    }

    static async Task CheckGrainStatesAsync(ActorClusterClient client, string identity)
    {
        var journal = await client.Journal(identity).Show();
        Assert.Equal(StoredContents.Lines, journal.Lines);
        Assert.Equal(StoredContents.Lines.Select(line => line.At.Offset), journal.Lines.Select(line => line.At.Offset));
        Assert.Equal(StoredContents.Lines.ToDictionary(line => line.Text, line => line.Amount), journal.Totals);
        Assert.Equal([Priority.Low, Priority.High], journal.Priorities.Order());
        Assert.Equal([0, 255, 2], journal.Signature);
        Assert.Equal(3, await client.Journal(identity).Add(StoredContents.Lines[0]));

        Assert.Equal(new CrateState { Items = { ["book"] = 3 } }, await client.Crate(identity).AddAsync(new CrateItem { Sku = "book", Count = 1 }));

        Assert.Equal("6:6 7:7 8:8", (await client.Grains.CallAsync<StringValue>(StoredKinds.Events, identity, new CounterGet())).Value);
        var folded = await client.Grains.CallAsync<CrateState>(StoredKinds.Events, identity, new CrateItem { Sku = "pen", Count = 9 });
        Assert.Equal(new CrateState { Items = { ["pen"] = 45 } }, folded);
    }

    static async Task CheckTopicAsync(ActorClusterClient client, string topic, bool isRestored)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        var first = await client.ReadTopicAsync(topic, from: 1, deadline.Token).FirstAsync(deadline.Token);
        Assert.Equal(new CrateItem { Sku = "published", Count = 1 }, CrateItem.Parser.ParseFrom(first.Message));

        var published = await client.PublishAsync(topic, new CrateItem { Sku = "published", Count = 2 }, deadline.Token);
        Assert.True(isRestored ? published.Position > uint.MaxValue : published.Position == 2, $"position {published.Position}");
        Assert.Equal(2U, published.Subscribers);
        Assert.Equal(["message published 1", "message published 2"],
            await UntilAsync(client.Tray($"subscriber-{topic}").Show, all => all.Count >= 2));
    }

    static async Task CheckTableAsync(ActorClusterClient client)
    {
        // The table is opened without a shape, because a shape would recreate a missing index.
        var invoices = client.Tables.Of<Invoice>("invoices");
        foreach (var identity in Identities)
            Assert.Equal(StoredContents.Invoices(identity).Select(Describe), (await invoices.QueryAsync(identity).ToListAsync()).Select(Describe));
        var open = await invoices.QueryAsync("open", options: new() { Index = "by_status" }).ToListAsync();
        Assert.Equal(Identities.Select(identity => Describe(StoredContents.Invoices(identity)[0])), open.Select(Describe));
        foreach (var name in StoredContents.PaddingNames) Assert.Equal(StoredContents.Padding, (await invoices[name, 1].GetAsync())?.Note);

        static string Describe(Invoice i) => string.Join(
            ' ', i.Customer, i.Number, i.Status, i.Total, Convert.ToHexString(i.Scan), string.Join(',', i.Tags.Order()), i.Note);
    }

    async Task CheckKeysAndLeasesAsync(ActorClusterClient client)
    {
        foreach (var (round, lease) in _contents.Leases)
        {
            Assert.Equal(TimeSpan.FromDays(1), (await client.Kv.Leases.GetAsync(lease))?.Ttl);
            foreach (var identity in StoredContents.Identities(round))
            {
                Assert.Equal((identity, null), await ReadAsync($"plain/{identity}"));
                Assert.Equal((identity, lease), await ReadAsync($"leased/{identity}"));
            }

            Assert.True(await client.Kv.Leases.RevokeAsync(lease));
            foreach (var identity in StoredContents.Identities(round))
                Assert.Null(await UntilAsync(() => client.Kv.GetAsync($"leased/{identity}"), value => value is null));
        }

        async Task<(string?, string?)> ReadAsync(string key) =>
            await client.Kv.GetAsync(key) is { } value ? (Encoding.UTF8.GetString(value.Bytes.Span), value.Lease) : default;
    }

    async Task CheckTokensAsync(ActorClusterClient client)
    {
        var tokens = await client.Access.ListAsync();
        Assert.Equal([("operator", AccessRole.Operator), ("reader", AccessRole.Reader)], tokens.Select(token => (token.Name, token.Role)));
        Assert.Equal(("plain/", 500U), (Assert.Single(tokens[1].Limits.Keys), tokens[1].Requests));
        Assert.Contains(await client.Access.AuditAsync(), entry => entry.What.Contains("revoked", StringComparison.Ordinal));

        await using var reader = await _cluster.ConnectAsync(_contents.Tokens["reader"]);
        Assert.NotNull(await reader.Kv.GetAsync("plain/early-0"));
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => reader.Kv.GetAsync("leased/early-0"))).Error);
        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => _cluster.ConnectAsync(_contents.Tokens["revoked"]));
        Assert.Equal(ErrorCode.UnknownCaller, rejected.Error);
    }

    void Extract(string cluster) => _contents = ReleaseData.Extract<StoredContents>("0.2.0", cluster, _cluster.Folder);
}
