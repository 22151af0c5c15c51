using ActorCluster.Protocol;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>Tests that checks read at a limited rate, and that a slow check still has a result.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ReplicaCheckRateTests
{
    static readonly RaftOptions Often = new() { ReplicaCheckInterval = TimeSpan.FromMilliseconds(200) };

    [Fact]
    public async Task A_check_takes_at_least_as_long_as_its_rate_demands_and_its_changes_count_as_unchecked_until_then()
    {
        await using var cluster = await TestCluster.StartAsync(1, Often with { ReplicaCheckBytesPerSecond = 100_000 });
        var host = (await cluster.LeaderAsync()).Host;
        var began = TimeProvider.System.GetTimestamp();
        var written = cluster.WriteAsync(new string('w', 150_000));

        await UntilAsync(() => host.OldestUnchecked > TimeSpan.Zero);
        await written;
        await UntilAsync(() => host.OldestUnchecked == TimeSpan.Zero);

        Assert.InRange(TimeProvider.System.GetElapsedTime(began), TimeSpan.FromSeconds(1.3), TimeSpan.MaxValue);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replica_that_responds_after_the_timeout_is_reported_and_still_found_to_differ(bool changesLeader)
    {
        using var mayHash = new ManualResetEventSlim();
        var options = Often with { Tick = TimeSpan.FromMilliseconds(5), SleepAfterTicks = 0 };
        await using var cluster = new TestCluster(3, options);
        await cluster.StartNodeAsync(1);
        await cluster.StartNodeAsync(2);
        await cluster.LeaderAsync();
        var slow = await cluster.StartNodeAsync(3, machine: new WordList { Flaw = word => word + "?", Writing = () => mayHash.Wait(Soon) });

        // If it has led a check, it may first report a difference for which it has too few hashes to name the odd replica.
        var found = slow.FirstAsync<ReplicaDiverged>(news => news.Finding.Agreed is not null);
        await cluster.WriteAsync("word");

        await UntilAsync(() =>
        {
            if (slow.Replica.Status.Role == RaftRole.Leader) slow.Post(new HandoverRequest(NodeUid.None, new TaskCompletionSource()));
            return cluster.Log.Lines.Any(line => line.Contains("is incomplete", StringComparison.Ordinal));
        });
        if (changesLeader) (await cluster.LeaderAsync()).Post(new HandoverRequest(NodeUid.None, new TaskCompletionSource()));
        Assert.NotEqual(TimeSpan.Zero, slow.Host.OldestUnchecked);
        mayHash.Set();

        Assert.Equal([slow.Uid], (await found).Finding.OddOnes);
    }

    [Fact]
    public async Task A_start_does_not_repeat_the_checks_in_its_log()
    {
        await using var cluster = new TestCluster(1, Often);
        await CountHashesAsync("word");

        Assert.Equal(1, await CountHashesAsync("more"));

        async Task<int> CountHashesAsync(string word)
        {
            var hashed = 0;
            var node = await cluster.StartNodeAsync(1, machine: new WordList { Writing = () => Interlocked.Increment(ref hashed) });
            await cluster.WriteAsync(word);

            // A write is acknowledged before it counts as unchecked, so an age of zero alone does not show that its check has ended.
            await UntilAsync(() => Volatile.Read(ref hashed) > 0 && node.Host.OldestUnchecked == TimeSpan.Zero);
            await node.KillAsync();
            return hashed;
        }
    }
}
