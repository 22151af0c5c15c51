using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Workflows;

namespace ActorCluster.Tests.Upgrades.ReleaseA9154996;

public sealed class Release0_4DataTests() : ReleaseDataTests("0.4.0", level: 7);

public sealed class Release0_5DataTests() : ReleaseDataTests("0.5.0", level: 8);

public sealed class Release0_6DataTests() : ReleaseDataTests("0.6.0", level: 9);

public sealed class Release0_7DataTests() : ReleaseDataTests("0.7.0", level: 10);

public sealed class Release0_8DataTests() : ReleaseDataTests("0.8.0", level: 11);

/// <summary>Opens the data directories and restores the continuous backup that a release wrote with Data/0.4.0/Write.cs.</summary>
public abstract class ReleaseDataTests : IAsyncLifetime
{
    readonly UpgradedCluster _cluster;
    readonly StoredContents _contents;

    protected ReleaseDataTests(string release, uint level)
    {
        _cluster = new(level, StoredKinds.All);
        _contents = ReleaseData.Extract<StoredContents>(release, "three", _cluster.Folder);
    }

    BackupFolder Archive => new(Path.Combine(_cluster.Folder, "archive"));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(null)]
    [LostNodeData]
    public async Task Data_directories_open_with_every_item_and_the_archive_continues(string? lostUnder)
    {
        await _cluster.StartAsync(_contents.Due, _contents.Members, options =>
        {
            options.Roles = options.Name == _contents.Members[^1] ? [StoredRendererGrain.Role] : [];
            options.BackupTo = Archive.ToString();
            options.BackupInterval = TimeSpan.FromSeconds(1);
        }, lostUnder);
        await using var client = await _cluster.ConnectAsync();

        await CheckItemsAsync(client);

        foreach (var (identity, epoch) in _contents.Epochs)
        {
            Assert.True((await client.StoredVisitor(identity).Show()).Epoch > epoch);
            // The stored idempotency key drops the first of the two messages. A backup has no such keys.
            await client.StoredVisitor(identity).Report();
            Assert.Equal(["reported", "sent", "sent"], await UntilAsync(client.StoredDiary(identity).Show, notes => notes.Count > 2));
        }

        await UntilAsync(() => _cluster.Nodes[0].Members().Backup?.RestorableMs > (ulong)_contents.Due.ToUnixTimeMilliseconds());
        await Task.WhenAll(_cluster.Nodes.Select(node => node.StopAsync()));
        await BackupClient.VerifyAsync(Archive);
    }

    [Fact]
    public async Task The_archive_restores_every_item_into_a_cluster_of_another_size()
    {
        await using var client = await StartEmptyClusterAsync();

        await client.Backups.RestoreAsync(Archive);

        await CheckItemsAsync(client);
    }

    [Fact]
    public async Task The_archive_restores_an_earlier_point()
    {
        await using var client = await StartEmptyClusterAsync();

        await client.Backups.RestoreAtAsync(Archive, _contents.AfterEarlyRound);

        Assert.Equal("release early bird release", await OrderOf(client, "early", Stage.Completed).GetResultAsync(Soon));
        Assert.Equal(WorkflowStatus.NotStarted, (await OrderOf(client, "late", Stage.Completed).GetInfoAsync()).Status);
        Assert.Equal([1, 2], await client.StoredPurchases("ann").Show());
    }

    [Fact]
    public void Exported_histories_have_every_status_and_replay()
    {
        var histories = _contents.Histories.Values.Select(WorkflowHistory.Parse).ToList();

        Assert.Equal(Enum.GetValues<WorkflowStatus>()[1..], histories.Select(history => history.Info.Status).Distinct().Order());
        foreach (var history in histories) WorkflowReplay.Verify(history, new StoredOrder(isRelease: false));
    }

    static IWorkflowHandle<StoredOrder> OrderOf(IGrainCaller grains, string round, Stage stage) =>
        grains.Workflow<StoredOrder>(StoredContents.IdOf(round, stage));

    static async Task CheckTopicAsync(ActorClusterClient client)
    {
        var topic = StoredPurchasesGrain.Topic;
        var operations = new TopicOperations(client);
        // The release has also parked the keys of the kind that it lacked, which this deployment retries.
        var status = await UntilAsync(() => operations.GetStatusAsync(topic.Name), found => found.Parked.Count <= 1);
        var parked = Assert.Single(status.Parked);
        Assert.Equal((StoredKinds.Purchases, StoredContents.ParkedKey), (parked.Subscription, parked.Key));
        await operations.RetryAsync(topic.Name, parked.Subscription, parked.Key);

        var source = await TopicSource.OpenAsync(client, topic, "broker", "first");
        Assert.Equal(2 * (ulong)StoredContents.Keys.Length, source.NextOffset);
        await client.PublishAsync(topic, StoredContents.Keys.Select(key => new KeyedEvent(key, new Purchased(5))));

        foreach (var key in StoredContents.Keys)
        {
            foreach (var kind in (string[])[StoredKinds.Purchases, StoredKinds.Lagging])
                Assert.Equal([1, 2, 3, 4, 5], await UntilAsync(client.StoredPurchases(key, kind).Show, amounts => amounts.Contains(5)));
            var retained = client.ReadTopicAsync<Purchased>(topic, key, from: 1, Soon).Take(5);
            Assert.Equal([1, 2, 3, 4, 5], await retained.Select(purchase => purchase.Value.Amount).ToListAsync(Soon));
        }
    }

    static async Task CheckPlacedGrainAsync(ActorClusterClient client, string identity)
    {
        var renderer = client.StoredRenderer(identity);
        await UntilAsync(renderer.Show, view => view.Frames > 1);
        await renderer.Render("last");
        var view = await renderer.Show();
        Assert.Equal(3, view.Frames);
        Assert.Equal(["first", "reminded", "last"], view.Rows);
    }

    static async Task CheckInMemoryGrainAsync(ActorClusterClient client, string identity)
    {
        var visitor = client.StoredVisitor(identity);
        var view = await UntilAsync(visitor.Show, view => view.Pages.Length > 1);
        Assert.Equal(["first", "reminded"], view.Pages);
        Assert.Equal(["reported", "sent"], await client.StoredDiary(identity).Show());
    }

    async Task<ActorClusterClient> StartEmptyClusterAsync()
    {
        await _cluster.StartAsync(_contents.Due, ["restored"], options => (options.Partitions, options.Roles) = (3, [StoredRendererGrain.Role]));
        return await _cluster.ConnectAsync();
    }

    async Task CheckItemsAsync(ActorClusterClient client)
    {
        await Task.WhenAll(_contents.Histories.Select(stored => CheckHistoryAsync(client, stored.Key, WorkflowHistory.Parse(stored.Value))));
        await Task.WhenAll(
        [
            CheckTopicAsync(client),
            .. StoredContents.Rounds.Select(round => CheckPlacedGrainAsync(client, round)),
            .. StoredContents.Rounds.Select(round => CheckInMemoryGrainAsync(client, round)),
            .. StoredContents.Rounds.SelectMany(_ => Enum.GetValues<Stage>(), (round, stage) => FinishOrderAsync(client, round, stage)),
        ]);

        // Each round has one child.
        var completed = client.ListWorkflows(StoredOrder.Name, WorkflowStatus.Completed);
        Assert.Equal(StoredContents.Rounds.Length * (Enum.GetValues<Stage>().Length + 1), await completed.CountAsync(Soon));
    }

    /// <summary>An instance that has not ended may already have continued.</summary>
    static async Task CheckHistoryAsync(ActorClusterClient client, string id, WorkflowHistory stored)
    {
        var history = await client.Workflow<StoredOrder>(id).GetHistoryAsync();
        Assert.Equal(stored.Entries, history.Entries.Take(stored.Entries.Count));
        if (stored.Info.EndedAt is not null) Assert.Equal(stored.Info, history.Info);
    }

    async Task FinishOrderAsync(ActorClusterClient client, string round, Stage stage)
    {
        var order = OrderOf(client, round, stage);
        var worker = stage == Stage.Parent ? client.Workflow<StoredOrder>((await order.GetHistoryAsync()).Entries[^1].ChildId!) : order;
        if (stage == Stage.Signaled) await order.StartAsync(new OrderPlan(stage, _contents.Due));
        if (stage == Stage.Failed) await order.RestartAsync("charge");
        if (stage is Stage.Canceled or Stage.Terminated) await order.RestartAsync(nameof(OrderApproval));
        // It resumes automatically, because its code has changed.
        if (stage == Stage.Paused) await UntilAsync(() => order.GetInfoAsync(), info => info.Status != WorkflowStatus.Paused);
        if (stage == Stage.Retrying)
        {
            // The step captures which build runs it. Histories record such values from 0.5.0 on, so its retry then waits for an operator.
            var retried = await UntilAsync(() => order.GetInfoAsync(), info => info.Status is WorkflowStatus.Paused or WorkflowStatus.Completed);
            if (retried.Status == WorkflowStatus.Paused) await order.ResumeAsync();
        }

        var needsSignal = stage is Stage.ShortJournal or Stage.Waiting or Stage.Parent or Stage.Continued or Stage.Canceled or Stage.Terminated;
        if (needsSignal) await worker.SignalAsync(new OrderApproval("latecomer"));

        var expected = stage switch
        {
            Stage.Signaled => "current early bird current",
            Stage.Completed => "release early bird release",
            _ => needsSignal ? "release latecomer current" : "release early bird current",
        };
        Assert.Equal(expected, await order.GetResultAsync(Soon));
        Assert.Equal(["booked"], await client.StoredDiary(worker.Id).Show());
    }
}
