using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>A plain topic from release 0.7.0 has no reminder, but its events expire without a new one being published.</summary>
public sealed class EarlierTopicTests : IDisposable
{
    readonly DirectoryInfo _backup = Directory.CreateTempSubdirectory("actorcluster-topics-");
    readonly JumpingTime _time = new();

    public void Dispose() => _backup.Delete(recursive: true);

    [Fact]
    public async Task Its_events_expire_also_after_an_import_or_a_restore()
    {
        await using var cluster = await new ClusterBuilder().Partitions(1).Clock(_time).StartAsync();
        await using var client = await cluster.ConnectAsync();
        await client.Repair.ReplaceStateAsync("topic", "stored", StateOf(8, 6), ifVersion: null, ct: Soon);
        await client.Backups.TakeAsync(new BackupFolder(_backup.FullName), ct: Soon);
        await PassUntilAsync(client, "stored", firstPosition: 2);
        await PassUntilMarkedAsync(cluster);

        await ImportAsync(client, "imported");
        await PassUntilAsync(client, "imported", firstPosition: 2);
        await PassUntilMarkedAsync(cluster);
        _time.Jump(TimeSpan.FromDays(1));
        await PassUntilAsync(client, "stored", firstPosition: 3);

        // The mark is a part of a snapshot, so no later leader searches again.
        var (replica, copy) = (cluster.Nodes[0].Keyspace.Replicas.Single(), new GrainStatePart());
        var restore = copy.BeginRestore();
        foreach (var chunk in (await replica.ReadAsync(machine => machine.Part<GrainStatePart>().Capture(), Soon)).Value!) restore.Add(chunk);
        restore.Complete();
        Assert.True(copy.TopicExpiry.IsSet);

        await client.Backups.RestoreWithOptionsAsync(new BackupFolder(_backup.FullName), new RestoreOptions { Replace = true }, ct: Soon);
        await PassUntilAsync(client, "stored", firstPosition: 3);
    }

    Task PassUntilMarkedAsync(InProcessCluster cluster) => UntilAsync(() =>
    {
        _time.Jump(TimeSpan.FromSeconds(2));
        return IsMarked(cluster);
    });

    static bool IsMarked(InProcessCluster cluster) => cluster.Nodes[0].Keyspace.Replicas.Single().Part<GrainStatePart>().TopicExpiry.IsSet;

    /// <summary>Returns a state that has two events of some ages in days.</summary>
    string StateOf(int first, int second) => new TopicState
    {
        LastPosition = 2,
        SentPosition = 2,
        Events = { EventOf(1, first), EventOf(2, second) },
    }.ToString();

    TopicEvent EventOf(ulong position, int days) =>
        new() { Position = position, MessageType = "note", TimeMs = (ulong)_time.GetUtcNow().AddDays(-days).ToUnixTimeMilliseconds() };

    async Task ImportAsync(ActorClusterClient client, string identity)
    {
        using var line = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(new { identity, state = JsonElement.Parse(StateOf(8, 6)) }));
        await client.Transfer.ImportAsync("topic", line, ct: Soon);
    }

    Task<TopicEvents> PassUntilAsync(ActorClusterClient client, string topic, ulong firstPosition) => UntilAsync(
        () =>
        {
            _time.Jump(TimeSpan.FromSeconds(2));
            return GrainTopics.CallAsync<TopicRead, TopicEvents>(client, topic, new TopicRead(), Soon);
        },
        page => page.FirstPosition == firstPosition);
}
