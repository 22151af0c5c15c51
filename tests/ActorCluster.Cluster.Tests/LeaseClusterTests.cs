using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Raft;

namespace ActorCluster.Cluster.Tests;

/// <summary>Tests leases whose keys span all partitions, on complete nodes.</summary>
public sealed class LeaseClusterTests : IDisposable
{
    const int Keys = 24;

    static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-leases-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Keys_expire_with_their_lease_after_splits_a_merge_a_restart_and_a_restore()
    {
        var (time, ttl, place) = (new JumpingTime(), TimeSpan.FromMinutes(5), new BackupFolder(_folder));
        await using var cluster = await new ClusterBuilder().Partitions(1).Clock(time).StartAsync();
        await using var other = await new ClusterBuilder().InMemory().Clock(time).StartAsync();
        string ending, staying;
        await using (var client = await ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address]))
        {
            (ending, staying) = (await FillAsync(client.Kv, "ending/", ttl), await FillAsync(client.Kv, "staying/", Hour));
            var split = new ChangePartition { Partition = 0, SplitAt = LeaseIds.HomeHash }; // the leases move to the upper half
            foreach (var change in (ChangePartition[])[split, new() { Partition = 0, MergeNext = true }, split])
            {
                var version = (await client.Admin.ChangePartitionAsync(change, Soon)).MapVersion;
                await cluster.Nodes[0].KnowsAsync(
                    members =>
                        members.Partitions is { } map && map.Version > version
                            && map.Partitions.All(p => p.CarriedBy == 0 && p.Holders.Count == 0 && !p.TakesNext));
            }

            await client.Backups.TakeAsync(place);
        }

        await cluster.RestartAsync(0);
        await using (var client = await ActorClusterClient.ConnectAsync([other.Nodes[0].System.Address])) await client.Backups.RestoreAsync(place);

        KeyOperations[] both = [cluster.Nodes[0].Kv, other.Nodes[0].Kv];
        var pages = await Task.WhenAll(both.Select(kv => kv.ListAsync(new() { Lease = ending }, Soon)));
        Assert.All(pages, page => Assert.Equal(Keys, page.Items.Count));
        time.Jump(ttl);
        foreach (var (kv, page) in both.Zip(pages))
        {
            await AreGoneAsync(kv, page);
            Assert.Equal(Keys, (await kv.ListAsync(new(), Soon)).Items.Count);
            Assert.Null(await kv.Leases.KeepAliveAsync(ending, Soon));
            Assert.InRange((await kv.Leases.GetAsync(staying, Soon))!.TimeLeft, Hour / 2, Hour - ttl);
            var late = await Assert.ThrowsAsync<KeyCallException>(() => kv.WriteAsync(new("ending/late", default) { Lease = ending }, Soon));
            Assert.Equal((ErrorCode.LeaseEnded, OutcomeKind.NotExecuted), (late.Error, late.Outcome));
        }
    }

    [Fact]
    public async Task A_lease_outlives_its_leader_and_puts_that_meet_its_end_leave_nothing()
    {
        await using var cluster = await new ClusterBuilder(3).InMemory().StartAsync();
        var id = await FillAsync(cluster.Nodes[0].Kv, "a/", Hour);
        var home = PartitionMapView.Of(cluster.Nodes[0].Membership.Current.Partitions!).Find(LeaseIds.Home).Group;
        var leader = cluster.Nodes.Find(node => node.Groups.Any(g => g.Id == home && g.Status.Role == RaftRole.Leader)) ?? cluster.Nodes[0];
        await leader.StopAsync();

        var kv = cluster.Nodes.First(node => node != leader).Kv;
        Assert.Equal(Hour, (await kv.Leases.KeepAliveAsync(id, Soon))?.TimeLeft);
        Assert.Equal(Keys, (await kv.ListAsync(new() { Lease = id }, Soon)).Items.Count);
        var writers = Enumerable.Range(0, 8).Select(async writer =>
        {
            for (var n = 0; ; n++) await kv.WriteAsync(new($"a/{writer}/{n % 100}", default) { Lease = id }, Soon);
        }).ToArray();
        Assert.True(await kv.Leases.RevokeAsync(id, Soon));
        foreach (var writer in writers) Assert.Equal(ErrorCode.LeaseEnded, (await Assert.ThrowsAsync<KeyCallException>(() => writer)).Error);
        await AreGoneAsync(kv, await kv.ListAsync(new() { Prefix = "a/" }, Soon));
        Assert.False(await kv.Leases.RevokeAsync(id, Soon));
    }

    /// <summary>Grants a lease and attaches keys to it.</summary>
    static async Task<string> FillAsync(KeyOperations kv, string prefix, TimeSpan ttl)
    {
        var id = (await kv.Leases.GrantAsync(ttl, prefix, Soon)).Id;
        await Task.WhenAll(Enumerable.Range(0, Keys).Select(i => kv.WriteAsync(new($"{prefix}{i}", default) { Lease = id }, Soon)));
        return id;
    }

    /// <summary>Waits until a watch has seen all keys of a page expire, and asserts that it sees no other event.</summary>
    static async Task AreGoneAsync(KeyOperations kv, KeyPage page)
    {
        var left = page.Items.Select(item => item.Key).ToHashSet(StringComparer.Ordinal);
        await using var changes = kv.Watch("", page.Position).GetAsyncEnumerator(Soon);
        while (left.Count > 0 && await changes.MoveNextAsync())
            Assert.Equal((KeyEventKind.Expired, true), (changes.Current.Kind, left.Remove(changes.Current.Key)));
        Assert.Empty(left);
    }
}
