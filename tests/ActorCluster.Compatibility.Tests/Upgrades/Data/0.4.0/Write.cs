// Runs nodes of 0.4.0, uses the features that it added, and archives their data directories and their continuous backup.
// The argument is the output path without its extension.
using ActorCluster;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Tests.Upgrades;
using ActorCluster.Tests.Upgrades.ReleaseA9154996;
using ActorCluster.Workflows;
using static ActorCluster.Tests.Upgrades.WriterCluster;

const string Folder = "three";

var due = DateTimeOffset.UtcNow.AddMinutes(10);
var contents = new StoredContents(default, due.AddMinutes(1), ["n1", "n2", "n3"], [], []);
var cluster = new WriterCluster(Folder, contents.Members);

await RunAsync(StoredKinds.ForEarlyRound, snapshotEntries: 100, async (client, nodes) =>
{
    await WriteRoundAsync(client, "early", firstAmount: 1, lag: 0);
    var written = GroupsOf(nodes).Max(group => group.LastIndex);
    for (var i = 0; GroupsOf(nodes).Any(group => group.SnapshotIndex < written); i++)
        await client.Kv.PutAsync($"filler/{i % 8}", Array.Empty<byte>());
    await UntilArchivedAsync(client);
    contents = contents with { AfterEarlyRound = DateTimeOffset.UtcNow };
});
await RunAsync(StoredKinds.ForLateRound, snapshotEntries: 100_000, async (client, _) =>
{
    await WriteRoundAsync(client, "late", firstAmount: 3, lag: 2 * StoredContents.Keys.Length);
    await foreach (var instance in client.ListWorkflows(StoredOrder.Name).Where(instance => instance.Status != WorkflowStatus.NotStarted))
        contents.Histories[instance.Id] = (await client.Workflow<StoredOrder>(instance.Id).GetHistoryAsync()).ToJson();
    await UntilArchivedAsync(client);
});
Require(DateTimeOffset.UtcNow < due, "The reminders fired before the nodes stopped");

File.WriteAllLines(args[0] + ".settings.txt", ActorClusterSettings.All.Select(s => $"{s.Field} {s.Option} {s.Variable}"));
File.Delete(args[0] + ".zip");
cluster.AddTo(args[0] + ".zip", contents);

Task RunAsync(Func<GrainKinds> kinds, int snapshotEntries, Func<ActorClusterClient, ClusterNode[], Task> write) => cluster.RunAsync(kinds, options =>
{
    (options.Partitions, options.SnapshotEntries) = (2, snapshotEntries);
    options.Roles = options.Name == contents.Members[^1] ? [StoredRendererGrain.Role] : [];
    (options.DeadLetterAfter, options.BackupTo) = (TimeSpan.FromSeconds(1), Path.Combine(Folder, "archive"));
}, write);

async Task WriteRoundAsync(ActorClusterClient client, string round, int firstAmount, int lag)
{
    foreach (var stage in Enum.GetValues<Stage>()) await WriteOrderAsync(client, StoredContents.IdOf(round, stage), stage);
    await WriteEventsAsync(client, firstAmount, lag);

    await client.StoredRenderer(round).Render("first");
    await client.StoredRenderer(round).RenderAt(due);

    var visitor = client.StoredVisitor(round);
    await visitor.Visit("first");
    await visitor.VisitAt(due);
    await visitor.Report();
    await UntilAsync(async () => (await client.StoredDiary(round).Show()).Count == 2);
    contents.Epochs[round] = (await visitor.Show()).Epoch;
}

async Task WriteOrderAsync(ActorClusterClient client, string id, Stage stage)
{
    var order = client.Workflow<StoredOrder>(id);
    if (stage is Stage.Signaled or Stage.Delayed or Stage.Retrying or Stage.Paused or Stage.Completed or Stage.Failed)
        await order.SignalAsync(new OrderApproval("early bird"));
    if (stage == Stage.Signaled) return;

    await order.StartAsync(new OrderPlan(stage, due));
    if (stage == Stage.Parent) order = client.Workflow<StoredOrder>((await UntilLastAsync(order, entry => entry.ChildId is not null)).ChildId!);
    await UntilLastAsync(order, entry => stage switch
    {
        Stage.Delayed => entry.Kind == WorkflowOperationKind.Delay,
        Stage.Retrying => entry.Type == WorkflowEntryType.AttemptFailed,
        Stage.Paused => entry.Type == WorkflowEntryType.WorkflowPaused,
        Stage.Completed or Stage.Failed => entry.Type == WorkflowEntryType.Ended,
        _ => entry.Kind == WorkflowOperationKind.Signal,
    });
    if (stage is not (Stage.Canceled or Stage.Terminated)) return;

    await (stage == Stage.Canceled ? order.CancelAsync() : order.TerminateAsync("No longer needed."));
    await UntilLastAsync(order, entry => entry.Type == WorkflowEntryType.Ended);
}

// Publishes two amounts for each key: one directly, and one through a source.
static async Task WriteEventsAsync(ActorClusterClient client, int firstAmount, int lag)
{
    var topic = StoredPurchasesGrain.Topic;
    await client.PublishAsync(topic, StoredContents.Keys.Select(key => new KeyedEvent(key, new Purchased(firstAmount))));
    var source = await TopicSource.OpenAsync(client, topic, "broker", "first");
    var second = new Purchased(firstAmount + 1);
    await source.PublishAsync([.. StoredContents.Keys.Select((key, i) => (source.NextOffset + (ulong)i, new KeyedEvent(key, second)))]);

    var parkedLag = (ulong)firstAmount + 1;
    await UntilAsync(async () =>
    {
        var subscriptions = (await new TopicOperations(client).GetStatusAsync(topic.Name)).Subscriptions;
        return subscriptions.Any(found => found is { Kind: StoredKinds.Purchases, ParkedKeys: 1 } && found.Lag == parkedLag)
            && subscriptions.Any(found => found.Kind == StoredKinds.Lagging && found.Lag == (ulong)lag);
    });
}

static async Task<WorkflowEntry> UntilLastAsync(IWorkflowHandle order, Func<WorkflowEntry, bool> condition)
{
    WorkflowEntry? last = null;
    await UntilAsync(async () => (await order.GetHistoryAsync()).Entries is [.., var entry] && condition(last = entry));
    return last!;
}
