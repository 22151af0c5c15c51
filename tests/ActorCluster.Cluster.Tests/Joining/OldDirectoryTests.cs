using ActorCluster.Membership.Storage;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Cluster.Tests.Joining;

/// <summary>A data directory that was restored from an old copy has forgotten votes and writes, so no number of starts gets it admitted.</summary>
public sealed class OldDirectoryTests
{
    [Fact]
    public async Task An_old_copy_is_rejected_at_every_start_even_after_starts_that_reached_no_member()
    {
        await using var cluster = await new ClusterBuilder(3).Partitions(1).StartAsync();
        var (directory, uid) = (cluster.DataDirectory(2), cluster.Nodes[2].Uid);
        await RestartAsync();
        await cluster.Nodes[2].StopAsync();
        Copy(directory, directory + "-old");
        await RestartAsync();
        var known = cluster.Nodes[2].Membership.Incarnation;
        await cluster.Nodes[2].StopAsync();
        Directory.Move(directory, directory + "-current");
        Directory.Move(directory + "-old", directory);

        for (var i = 0; i < 3; i++) await AssertRejectedAsync();

        // A start fails in the same way if its port is in use, or if a supervisor kills it early.
        for (var i = 0; i < 3; i++) NodeIdentityStore.Open(OsFileSystem.Instance, directory, new Xoshiro256(1)).Dispose();
        for (var i = 0; i < 2; i++) await AssertRejectedAsync();
        Assert.Equal(known, cluster.Nodes[0].Membership.Current.Find(uid)!.Incarnation);

        cluster.Wipe(2);
        Directory.Move(directory + "-current", directory);
        for (var i = 0; i < 3; i++) NodeIdentityStore.Open(OsFileSystem.Instance, directory, new Xoshiro256(1)).Dispose();
        await RestartAsync();

        async Task RestartAsync()
        {
            await cluster.Nodes[2].StopAsync();
            var before = cluster.Nodes.Max(n => n.Membership.Current.View);
            var node = await cluster.StartNodeAsync(2);
            await node.Joined.WaitAsync(Soon);

            // Only the record of a committed incarnation has a new view number.
            foreach (var observer in cluster.Nodes)
                await observer.KnowsAsync(members => members.Find(uid)!.View > before);
        }

        async Task AssertRejectedAsync()
        {
            await using var node = await cluster.StartNodeAsync(2);
            await Task.WhenAny(node.Failed, node.Joined).WaitAsync(Soon);
            Assert.False(node.Joined.IsCompletedSuccessfully, $"incarnation {node.Membership.Incarnation} was admitted");
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => node.Failed.WaitAsync(Soon));
            Assert.Contains("its data directory is a copy, or was restored from an old one", failure.Message, StringComparison.Ordinal);
        }
    }

    static void Copy(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
