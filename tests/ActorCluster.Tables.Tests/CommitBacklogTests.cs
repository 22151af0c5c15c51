using ActorCluster.Calls;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Keys;
using ActorCluster.TableStore;

namespace ActorCluster.Tables.Tests;

/// <summary>A partition that commits more transactions between two checks than one batch holds must not accumulate them.</summary>
public class CommitBacklogTests
{
    [Fact]
    public async Task One_check_finishes_a_backlog_of_several_batches()
    {
        const int commits = 2100;
        var time = new ManualChecks();
        await using var cluster = await new ClusterBuilder().InMemory().Partitions(1).RequestTimeout(WaitTimeout).Clock(time).StartAsync();
        var (node, home) = (cluster.Nodes[0], new TableCaller.Place(TableKeys.RouteOf(1)));
        await Parallel.ForAsync(0, commits, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (number, ct) =>
        {
            var transaction = new TransactionId { UntilMs = 3_600_000, Home = 1, Number = (ulong)number };
            var decide = new DecideTransaction { Transaction = transaction, Commit = true, Routes = { 1 } };
            TableCaller.ResultOf(await node.Tables.AskAsync(home, Effect.Numbered, new TableRequest { Decide = decide }, ct));
        });
        var part = node.Keyspace.Replicas.Single().Part<TablePart>();
        Assert.Equal(commits, part.UnfinishedCommits);
        await UntilAsync(() => node.Keyspace.Led.Any());

        time.Check();

        await UntilAsync(() => part.UnfinishedCommits < 1000, () => $"{part.UnfinishedCommits} commits are unfinished");
    }

    /// <summary>A system clock on which <see cref="TransactionKeeper"/> checks only when the test requests it.</summary>
    sealed class ManualChecks : TimeProvider
    {
        TimerCallback? _check;

        public void Check() => _check!(null);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (callback.Target is not TransactionKeeper) return base.CreateTimer(callback, state, dueTime, period);
            _check = callback;
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
