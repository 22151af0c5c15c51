using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cluster.Tests.Topics;

/// <summary>A backup is taken while events are delivered, and restored into a cluster with other partitions.</summary>
public sealed class KeyedTopicRestoreTests : IDisposable
{
    const int Keys = 20;

    static readonly KeyedTopic Topic = new("additions") { Shards = 2 };

    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-topics-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Ingestion_catches_up_exactly_once_and_positions_are_not_reused()
    {
        var rounds = 0;
        ulong lostPosition;
        await using (var cluster = await StartAsync(partitions: 2))
        {
            await using var client = await cluster.ConnectAsync();
            await IngestAsync(client, ++rounds);
            var backup = client.Backups.TakeAsync(new BackupFolder(_folder));
            while (!backup.IsCompleted) await IngestAsync(client, ++rounds);
            await backup;
            await IngestAsync(client, ++rounds);
            lostPosition = (await client.PublishAsync(Topic, "other", new CounterAdd())).Position;
        }

        await using var restored = await StartAsync(partitions: 3);
        await using var again = await restored.ConnectAsync();
        await again.Backups.RestoreAsync(new BackupFolder(_folder));
        Assert.InRange((await again.PublishAsync(Topic, "other", new CounterAdd())).Position, lostPosition + 1, ulong.MaxValue);
        await IngestAsync(again, rounds);
        await UntilAsync(async () => (await new TopicOperations(again).GetStatusAsync(Topic.Name)).Subscriptions[0].Lag == 0);
        for (var key = 0; key < Keys; key++)
            Assert.Equal(rounds, (await again.Grains.CallAsync<CounterValue>("sum", $"{key}", new CounterGet())).Value);
    }

    static async Task IngestAsync(IGrainCaller client, int rounds)
    {
        var source = await TopicSource.OpenAsync(client, Topic, "broker", "first");
        var offsets = Enumerable.Range(0, rounds * Keys).Skip((int)source.NextOffset);
        await source.PublishAsync(offsets.Select(offset => ((ulong)offset, new KeyedEvent($"{offset % Keys}", new CounterAdd { Amount = 1 }))));
    }

    static Task<InProcessCluster> StartAsync(int partitions) =>
        new ClusterBuilder().Partitions(partitions).Kinds(kinds => kinds.Add<SumGrain>("sum")).StartAsync();

    sealed class SumGrain : ReplicatedGrain<CounterState>
    {
        public SumGrain()
        {
            OnEvents<CounterAdd>(Topic, events => State.Value += events.Sum(e => e.Value.Amount));
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
        }
    }
}
