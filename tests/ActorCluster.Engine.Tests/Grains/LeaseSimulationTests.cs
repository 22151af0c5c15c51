using ActorCluster.Calls;
using ActorCluster.Grains;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Tests leases whose keys span all partitions, on virtual time.</summary>
public sealed class LeaseSimulationTests
{
    const int Keys = 8;

    static readonly int Seeds = Sweep.Seeds(usual: 3, large: 200, quick: 1);

    static readonly TimeSpan Ttl = TimeSpan.FromSeconds(3);

    /// <summary>Clocks count whole milliseconds, and each new leader may round once more.</summary>
    static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(10);

    [Fact]
    public void The_keys_are_gone_when_a_revoke_returns() => GrainSimulation.Check(new GrainKinds(), async cluster =>
    {
        await cluster.HealAsync();
        var kv = cluster.Keys();
        var lease = (await kv.Leases.GrantAsync(TimeSpan.FromHours(1))).Id;
        for (var i = 0; i < Keys; i++) await kv.WriteAsync(new($"{i}", default) { Lease = lease });
        Assert.Equal(Keys, (await kv.ListAsync(new())).Items.Count);

        Assert.True(await kv.Leases.RevokeAsync(lease));
        Assert.Empty((await kv.ListAsync(new())).Items); // a list that names the lease would remove them itself
    }, seeds: 1, new GrainSimulationOptions { Nodes = 3, Faults = [] });

    [Fact]
    public void Under_faults_splits_and_merges_no_key_expires_before_its_lease_and_all_expire_eventually()
    {
        var seen = 0;
        var coverage = GrainSimulation.Check(new GrainKinds(), async cluster =>
        {
            seen += (await Task.WhenAll(Enumerable.Range(0, 3).Select(client => HoldAsync(cluster, client)))).Sum();
            await cluster.HealAsync();
            // A leader elected late resumes counting from the last entry, so the full TTL may remain. A sweep follows.
            await Task.Delay(Ttl + TimeSpan.FromSeconds(3), cluster.Time);
            Assert.Empty((await cluster.Keys().ListAsync(new())).Items);
        }, Seeds, new GrainSimulationOptions { Nodes = 3, Partitions = 2, Splits = 2, Merges = 1 });
        Assert.True(coverage.Counts["partition split"] >= Seeds);
        Assert.True(seen >= Seeds * Keys);
    }

    /// <summary>
    /// Grants a lease, attaches keys, keeps it alive for a while, and checks the keys for as long as the lease cannot have expired.
    /// </summary>
    /// <returns>The number of times a key was seen in that period.</returns>
    static async Task<int> HoldAsync(GrainCluster cluster, int client)
    {
        var (kv, prefix, written, seen) = (cluster.Keys(client), $"{client}/", new HashSet<string>(StringComparer.Ordinal), 0);
        var since = cluster.Time.GetTimestamp();
        if (await TryAsync(kv.Leases.GrantAsync(Ttl, prefix)) is not (true, var lease)) return 0;
        for (var step = 0; Lives(); step++)
        {
            if (step < Keys && (await TryAsync(kv.WriteAsync(new($"{prefix}{step}", default) { Lease = lease.Id }))).IsDone)
                written.Add($"{prefix}{step}");
            var now = cluster.Time.GetTimestamp();
            if (step < Keys && step % 2 == 1 && await TryAsync(kv.Leases.KeepAliveAsync(lease.Id)) is (true, var kept))
            {
                if (kept is null) Assert.False(Lives());
                else since = now;
            }

            if (await TryAsync(kv.ListAsync(new() { Prefix = prefix })) is (true, var page) && Lives())
            {
                Assert.Empty(written.Except(page.Items.Select(item => item.Key)));
                seen += written.Count;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(400)), cluster.Time);
        }

        return seen;

        bool Lives() => cluster.Time.GetElapsedTime(since) < Ttl - Rounding;
    }

    static async Task<(bool IsDone, T Result)> TryAsync<T>(Task<T> call)
    {
        try
        {
            return (true, await call);
        }
        catch (KeyCallException)
        {
            return default; // the faults outlasted the call or the lease
        }
    }
}
