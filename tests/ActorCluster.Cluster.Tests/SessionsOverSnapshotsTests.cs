using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

/// <summary>
/// Tests exactly-once execution on a replica whose state came from another node's snapshot, over real node connections with mutual TLS.
/// </summary>
public sealed class SessionsOverSnapshotsTests : IDisposable
{
    readonly NodeCertificates _certificates = new();

    /// <summary>Enough for several snapshots. The writes share entries, so the leader retains none before its snapshot.</summary>
    const int Writes = 2_500;

    public void Dispose() => _certificates.Dispose();

    [Fact]
    public async Task E12_A_retried_write_gets_its_stored_reply_from_a_replica_restored_from_a_snapshot()
    {
        await using var cluster = await new ClusterBuilder(2).Partitions(1).Options(options =>
        {
            options.PlacementInterval = TimeSpan.FromMilliseconds(50);
            options.Raft = options.Raft with { SnapshotEntries = 500, KeepTailEntries = 0 };
            _certificates.Give(options);
        }).StartAsync();
        var opened = await SendAsync(cluster.Nodes[0], new KvRequest { OpenSession = new OpenSession { Owner = 7 } });
        var write =
            new KvRequest { Session = new SessionRef { SessionId = opened.SessionId, Sequence = 1, LowestPending = 1 }, Put = Put("k", "first") };
        var first = await SendAsync(cluster.Nodes[0], write.Clone());
        await SendAsync(cluster.Nodes[0], new KvRequest { Put = Put("k", "second") });
        await Parallel.ForEachAsync(
            Enumerable.Range(0, Writes),
            new ParallelOptions { MaxDegreeOfParallelism = 64 },
            async (i, _) => await SendAsync(cluster.Nodes[i % 2], new KvRequest { Put = Put($"other-{i % 100}", "x") }));

        await UntilAsync(() => cluster.Nodes.All(node => Replica(node)!.Status.SnapshotIndex > first.Version));
        var written = cluster.Nodes.Max(node => Replica(node)!.Status.CommitIndex);
        var newcomer = await cluster.StartNodeAsync(2);
        await UntilAsync(() => Replica(newcomer)?.Status is { Suspicion: null } s && s.Voters.Contains(newcomer.Uid) && s.AppliedIndex > written);
        var status = Replica(newcomer)!.Status;
        Assert.True(status.AppliedEntries < status.AppliedIndex, "the replica applied every entry instead of installing a snapshot");
        await UntilAsync(() =>
        {
            foreach (var node in cluster.Nodes.Take(2)) Replica(node)!.HandLeadershipTo(newcomer.Uid);
            return Replica(newcomer)!.Status.LeaderReady;
        });

        var again = await SendAsync(newcomer, write.Clone());
        Assert.Equal(first.Version, again.Version);
        Assert.Equal("second", (await SendAsync(newcomer, new KvRequest { Get = new KvGet { Key = "k" } })).Value.ToStringUtf8());
    }

    static IReplicaGroup? Replica(ClusterNode node) => node.Groups.FirstOrDefault(g => g.Id.Value >= GroupId.FirstPartition);

    static KvPut Put(string key, string value) => new() { Key = key, Value = ByteString.CopyFromUtf8(value) };

    static async Task<KvReply> SendAsync(ClusterNode node, KvRequest request)
    {
        var reply = await node.Kv.ExecuteAsync(request.Put?.Key ?? request.Get?.Key ?? "k", request, Soon);
        Assert.Null(reply.Failure);
        return reply;
    }
}
