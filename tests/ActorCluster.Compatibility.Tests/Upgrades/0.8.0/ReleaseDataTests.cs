using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Tests.Upgrades.Release2c7ade7c;
using static ActorCluster.Tests.Upgrades.Release2c7ade7c.ItemChecks;

namespace ActorCluster.Tests.Upgrades.Release036cdf86;

/// <summary>Opens the data directories and restores the encrypted backups of the closed cluster that 0.8.0 wrote with Data/0.8.0/Write.cs.</summary>
public sealed class ReleaseDataTests : IAsyncLifetime
{
    static readonly string[] Identities = [.. StoredContents.Rounds.SelectMany(StoredContents.IdentitiesOf)];
    static readonly StoredPerson[] Erased = [.. StoredContents.Rounds.Select(ClosedContents.PersonOf)];

    /// <summary>The billers whose handler has paid in a nested call, and then thrown.</summary>
    static readonly string[] FailedDeliveries = [.. Identities.SelectMany(identity => new[] { $"message-{identity}", $"reminder-{identity}" })];

    readonly UpgradedCluster _cluster = new(level: 11, () => StoredKinds.Of(new WorkingMail()).AddWallets());
    readonly ClosedContents _contents;

    public ReleaseDataTests() => _contents = ReleaseData.Extract<ClosedContents>("0.8.0", ClosedContents.Cluster, _cluster.Folder);

    string Secret => PathOf(ClosedContents.SecretFile);

    string Key => PathOf(ClosedContents.KeyFile);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(null)]
    [LostNodeData]
    public async Task Data_directories_open_with_every_item_and_finish_their_runs_and_their_erasure(string? lostUnder)
    {
        var uncleaned = ClosedContents.PersonOf("late").Address;
        Assert.All(_contents.Members, member => Assert.Contains(".sst", FilesWith(uncleaned, member).Select(Path.GetExtension)));
        await _cluster.StartAsync(_contents.Due, _contents.Members, options =>
        {
            (options.ClusterSecret, options.BackupTo, options.BackupKey) = (Secret, PathOf("archive"), Key);
            (options.GrainsOn, options.BackupInterval) = (StatePlace.Disk, TimeSpan.FromSeconds(1));
        }, lostUnder);
        await using var client = await _cluster.ConnectAsync(await File.ReadAllTextAsync(Secret));

        await CheckTokensAsync();
        await CheckKeyedCallsAsync(client);
        foreach (var bill in FailedDeliveries) await CheckBillAsync(client, bill, payments: 1);
        await CheckItemsAsync(client, walletVersion: 0);

        // The erasure has stored its deadline.
        _cluster.Clock.Shift(TimeSpan.FromHours(12));
        var shiftedMs = _cluster.Clock.NowMs;
        await UntilAsync(() => _cluster.Nodes.SelectMany(node => node.Keyspace.Replicas).All(each => each.CleanVersion >= each.ErasureMark?.Version));
        await CheckErasedAsync(client);
        await UntilAsync(() => _cluster.Nodes[0].Members().Backup?.RestorableMs > shiftedMs);
        await Task.WhenAll(_cluster.Nodes.Select(node => node.StopAsync()));
        Assert.All(_cluster.Nodes, node => Assert.Empty(FilesWith(uncleaned, node.Name)));
        await BackupClient.VerifyAsync(new BackupFolder(PathOf("archive")).WithKey(Key));
    }

    [Fact]
    public async Task A_node_without_the_secret_does_not_start()
    {
        var error = await Assert.ThrowsAsync<ActorClusterOptionsException>(() => _cluster.StartAsync(_contents.Due, _contents.Members, _ => { }));

        Assert.Contains("the cluster is closed", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("backup")]
    [InlineData("archive")]
    public async Task An_encrypted_backup_restores_every_item_except_the_erased_ones(string folder)
    {
        await _cluster.StartAsync(_contents.Due, ["restored"], options => options.Partitions = 3);
        await using var client = await _cluster.ConnectAsync();
        var backup = new BackupFolder(PathOf(folder));
        var options = new RestoreOptions { At = folder == "archive" ? _contents.BeforeLateErasure : null };

        var error = await Assert.ThrowsAnyAsync<BackupException>(() => client.Backups.RestoreWithOptionsAsync(backup, options));
        Assert.Contains("encrypted", error.Message, StringComparison.Ordinal);
        await client.Backups.RestoreWithOptionsAsync(backup.WithKey(Key), options);

        // A backup has no replies to nested calls, so a handler that has paid must not run to its end.
        var dead = await UntilAsync(() => client.DeadLetters.ListAsync(StoredKinds.Biller), page => page.Letters.Count >= FailedDeliveries.Length);
        Assert.Equal(FailedDeliveries.Order(StringComparer.Ordinal), dead.Letters.Select(letter => letter.Identity).Order(StringComparer.Ordinal));
        Assert.All(dead.Letters, letter => Assert.Contains("may have taken effect", letter.Failure.Message, StringComparison.Ordinal));
        foreach (var bill in FailedDeliveries) Assert.Equal(["paid"], await client.BillingLedger(bill).Show());

        // Nor does it contain the choice of an earlier state version.
        await CheckItemsAsync(client, walletVersion: 1);
    }

    static async Task CheckItemsAsync(ActorClusterClient client, uint walletVersion)
    {
        await CheckErasedAsync(client);
        foreach (var padding in StoredContents.Ballast) Assert.Equal([padding.Text + padding.Text], await client.BillingLedger(padding.Key).Show());
        foreach (var identity in Identities) Assert.Equal(["once"], await client.BillingLedger(identity).Show());
        await CheckTableAsync(client, ClosedContents.Ordered, StoredTables.Instants, "O", isOrdered: true);
        await CheckTableAsync(client, ClosedContents.MigratedEarly, StoredTables.UtcTimes, "O", isOrdered: true);
        await CheckTableAsync(client, ClosedContents.MigratedLate, StoredTables.Durations, "c", isOrdered: true);
        foreach (var kind in StoredContents.Rounds.Select(StoredWallets.KindOf))
        {
            foreach (var customer in StoredContents.Customers)
            {
                Assert.Equal(0u, (await client.Repair.InspectAsync(kind, customer)).StateVersion);
                Assert.Equal(101, await client.StoredWallet(customer, kind).Add(1));
                Assert.Equal(walletVersion, (await client.Repair.InspectAsync(kind, customer)).StateVersion);
            }
        }
    }

    static async Task CheckErasedAsync(ActorClusterClient client)
    {
        foreach (var person in Erased)
        {
            foreach (var kind in (string[])[StoredKinds.Ledger, StoredKinds.Biller])
                Assert.True(await client.Repair.InspectAsync(kind, person.Identity) is { Version: 0, Reminders: [], Collections: [] });
        }
    }

    static async Task CheckKeyedCallsAsync(ActorClusterClient client)
    {
        foreach (var identity in Identities)
        {
            Assert.Equal(1, await client.Once($"book-{identity}").BillingLedger(identity).Book("once"));
            await client.Once($"bill-{identity}").Biller($"keyed-{identity}").Bill();
            await CheckBillAsync(client, $"keyed-{identity}", payments: 1);
        }

        // A retry must not store the address again.
        foreach (var person in Erased)
        {
            var ledger = client.Once(person.IdempotencyKey).BillingLedger(person.Identity);
            Assert.Equal(ErrorCode.Interrupted, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => ledger.Book(person.Address))).Error);
        }
    }

    async Task CheckTokensAsync()
    {
        await using var writer = await _cluster.ConnectAsync(_contents.Tokens[AccessRole.Writer]);
        await using var reader = await _cluster.ConnectAsync(_contents.Tokens[AccessRole.Reader]);
        await writer.Kv.PutAsync("written", new byte[1]);
        Assert.NotNull(await reader.Kv.GetAsync("written"));
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => reader.Kv.DeleteAsync("written"))).Error);
        Assert.Equal(ErrorCode.UnknownCaller, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => _cluster.ConnectAsync())).Error);
    }

    /// <summary>Searches the data directory of a node that is not running.</summary>
    IEnumerable<string> FilesWith(string text, string node) => Directory.GetFiles(PathOf(node), "*", SearchOption.AllDirectories)
        .Where(file => File.ReadAllBytes(file).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);

    string PathOf(string name) => Path.Combine(_cluster.Folder, name);
}
