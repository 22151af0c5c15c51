using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Tables;
using Google.Protobuf.WellKnownTypes;
using Epoch = ActorCluster.Grains.Epoch;

namespace ActorCluster.Cluster.Tests;

/// <summary>After a restore or a forced recovery, a cluster issues only numbers above those of the history that was lost.</summary>
public sealed class RisingNumbersTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-numbers-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_restore_exceeds_the_old_cluster_and_every_earlier_restore()
    {
        var (first, second) = (new BackupFolder(Path.Combine(_folder, "first")), new BackupFolder(Path.Combine(_folder, "second")));
        var time = new JumpingTime();
        Issued? lost = null;
        foreach (var (restore, take) in new (BackupFolder?, BackupFolder?)[] { (null, first), (first, second), (second, null), (first, null) })
        {
            time.Jump(TimeSpan.FromMinutes(1));
            await using var cluster = await new ClusterBuilder().InMemory().Partitions(1).Kinds(Kinds).Clock(time).StartAsync();
            await using var client = await ConnectAsync(cluster);
            await EpochAsync(client); // An activation from before the restore must not keep its epoch.
            if (restore is not null) await client.Backups.RestoreAsync(restore);
            if (lost is not null) await CheckAboveAsync(client, lost);
            lost = await IssueAsync(client);
            if (take is null) continue;

            await client.Backups.TakeAsync(take);
            await client.Admin.ChangePartitionAsync(new ChangePartition { SplitAt = ulong.MaxValue });
            await cluster.Nodes[0].KnowsAsync(members => members.Partitions is { Partitions: [_, { CarriedBy: 0 }] });
            for (var i = 0; i < 10; i++) lost = await IssueAsync(client);
        }
    }

    [Fact]
    public async Task A_forced_recovery_exceeds_the_committed_entries_that_the_survivor_lacks()
    {
        await using var cluster = await new ClusterBuilder(3).Partitions(1).Kinds(Kinds).StartAsync();
        Issued lost;
        await using (var client = await ConnectAsync(cluster, node: 1))
        {
            lost = await IssueAsync(client);
            // A read on the survivor's own replica waits until it has all writes so far.
            await cluster.Nodes[0].Kv.ExecuteAsync("lock", new() { Get = new() { Key = "lock" } }, Soon);
            await cluster.Nodes[0].StopAsync();
            for (var i = 0; i < 10; i++) lost = await IssueAsync(client);
        }

        await Task.WhenAll(cluster.Nodes.Skip(1).Select(node => node.StopAsync()));
        cluster.RecoverAlone(0);
        await cluster.StartNodeAsync(0);
        await cluster.Nodes[0].Joined.WaitAsync(Soon);
        await using var recovered = await ConnectAsync(cluster);
        await CheckAboveAsync(recovered, lost);
    }

    static async Task CheckAboveAsync(ActorClusterClient client, Issued lost)
    {
        var issued = await IssueAsync(client);
        Assert.All(
            [(lost.Token, issued.Token), (lost.Item, issued.Item), (lost.Topic, issued.Topic)],
            number => Assert.InRange(number.Item2, number.Item1 + 1, 1UL << 48));
        Assert.True(issued.Epoch > lost.Epoch, $"epoch {issued.Epoch} follows {lost.Epoch}");

        // A reader of the topic resumes where it was and misses nothing new, and one that starts at the beginning can do so.
        Assert.Equal(issued.Topic, (await client.ReadTopicAsync("news", lost.Topic + 1, Soon).FirstAsync(Soon)).Position);
        var fresh = $"since {issued.Token}";
        var published = await client.PublishAsync(fresh, new Empty());
        Assert.Equal(published.Position, (await client.ReadTopicAsync(fresh, from: 1, Soon).FirstAsync(Soon)).Position);

        var ended = await Assert.ThrowsAnyAsync<RequestFailedException>(async () => await client.Kv.Watch("", lost.Watch).FirstAsync(Soon));
        Assert.Equal(ErrorCode.PositionTooOld, ended.Error);
    }

    static async Task<Issued> IssueAsync(ActorClusterClient client)
    {
        await using var held = await client.Kv.LockAsync("lock", TimeSpan.FromSeconds(10), ct: Soon);
        await client.Tables.CreateAsync("rows", new TableKey { Partition = { new KeyAttribute { Name = "id" } } }, Soon);
        var rows = client.Tables.Of<Row>("rows");
        await rows.PutAsync(new Row("a"));
        return new Issued(
            held.Token,
            (await rows["a"].GetWithVersionAsync()).Version,
            (await client.PublishAsync("news", new Empty())).Position,
            await EpochAsync(client),
            (await client.Kv.ListAsync(new KeyQuery())).Position);
    }

    static async Task<Epoch> EpochAsync(ActorClusterClient client)
    {
        Assert.True(Epoch.TryParse((await client.Grains.CallAsync<StringValue>("fence", "a", new CounterAdd())).Value, out var epoch));
        return epoch;
    }

    static Task<ActorClusterClient> ConnectAsync(InProcessCluster cluster, int node = 0) =>
        ActorClusterClient.ConnectAsync([cluster.Nodes[node].System.Address], new() { RequestTimeout = TimeSpan.FromSeconds(60) });

    static void Kinds(GrainKinds kinds) => kinds.Add<FenceGrain>("fence");

    sealed record Issued(ulong Token, ulong Item, ulong Topic, Epoch Epoch, string Watch);

    sealed record Row(string Id);

    sealed class FenceGrain : ReplicatedGrain<CounterState>
    {
        public FenceGrain() => On<CounterAdd>(_ =>
        {
            State.Value++;
            return new StringValue { Value = Epoch.ToString() };
        });
    }
}
