using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests.Joining;

/// <summary>A node whose data directory is deleted under it stops, instead of writing to files that no longer have names.</summary>
public sealed class DeletedDirectoryTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_node_acknowledges_nothing_and_fails(bool writes)
    {
        if (OperatingSystem.IsWindows()) return; // Windows does not delete open files.
        await using var cluster = await new ClusterBuilder().StartAsync();
        using var end = new CancellationTokenSource(WaitTimeout);
        var node = cluster.Nodes[0];
        await UntilAsync(async () => await PutAsync() is null);

        Directory.Move(Path.Combine(cluster.DataDirectory(0), "log"), Path.Combine(cluster.DataDirectory(0), "gone"));

        var put = writes ? PutAsync() : null;
        var error = await Assert.ThrowsAnyAsync<Exception>(() => node.Failed.WaitAsync(WaitTimeout));
        Assert.Contains("deleted or moved", Assert.IsType<FileDamagedException>(error.GetBaseException()).Message, StringComparison.Ordinal);
        await end.CancelAsync();
        if (put is not null) Assert.NotNull(await put);

        async Task<Protocol.Failure?> PutAsync() =>
            (await node.Kv.ExecuteAsync("k", new KvRequest { Put = new KvPut { Key = "k", Value = ByteString.Empty } }, end.Token)).Failure;
    }
}
