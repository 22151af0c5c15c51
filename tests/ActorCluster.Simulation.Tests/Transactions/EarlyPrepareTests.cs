using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Simulation.Tests.Transactions;

/// <summary>Tests the transactions whose last call prepares its grain, and whose holds end before their locks are resolved.</summary>
public sealed class EarlyPrepareTests
{
    /// <summary>Is shorter than the time after which a partition resolves an abandoned lock.</summary>
    static readonly TimeSpan Promptly = TimeSpan.FromSeconds(1);

    readonly List<(LinkMessage Request, LinkMessage Response)> _exchanges = [];
    bool _losesPreparedReplies;

    [Fact]
    public void A_method_that_repeats_its_calls_needs_no_prepare_request() => Run(async (cluster, payee) =>
    {
        await cluster.Client().Purse("ann").Pay(payee, 5);
        Assert.Single(_exchanges, exchange => IsPrepared(exchange.Response));
        Assert.DoesNotContain(_exchanges, exchange => exchange.Request.CommitRequest?.Prepare is not null);
        Assert.Equal(105, cluster.State<PurseState>("purse", payee).Balance);
    });

    [Fact]
    public void Reads_and_writes_continue_from_a_commit_whose_lock_is_not_resolved_yet() => Run(async (cluster, payee) =>
    {
        var (grains, purse) = (cluster.Client(), cluster.Client().Purse(payee));
        for (var i = 0; i < 10; i++)
        {
            await grains.Purse("ann").Pay(payee, 1);
            Assert.Equal(101, await purse.Balance());
            await grains.Purse("ann").Pay(payee, 1);
            Assert.Equal(102, await grains.RunTransactionAsync(purse.Balance));
            await grains.Purse("ann").Pay(payee, 1);
            await purse.Add(-3);
        }

        Assert.Contains(_exchanges, exchange => exchange.Request.CommitRequest?.EarlyEnd is not null);
        var failures = _exchanges.Select(exchange => exchange.Response.GrainReply?.Failure ?? exchange.Response.CommitReply?.Rejection);
        Assert.DoesNotContain(failures, failure => failure?.Code == ErrorCode.StaleEpoch);
    });

    [Fact]
    public void A_failure_after_the_last_call_discards_its_lock() => Run(async (cluster, payee) =>
    {
        await Assert.ThrowsAsync<OverdrawnException>(() => cluster.Client().Purse("ann").Pay(payee, 500));
        Assert.Single(_exchanges, exchange => IsPrepared(exchange.Response));
        Assert.Equal(100, await cluster.Client().Purse(payee).Balance().WaitAsync(Promptly, cluster.Time));
    });

    [Fact]
    public void A_lock_whose_reply_is_lost_is_discarded_promptly() => Run(async (cluster, payee) =>
    {
        _losesPreparedReplies = true;
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => cluster.Client().Purse("ann").Pay(payee, 5));
        Assert.Equal(100, await cluster.Client().Purse(payee).Balance().WaitAsync(Promptly, cluster.Time));
    });

    [Fact]
    public void A_method_that_makes_more_calls_than_predicted_commits_once() => Run(async (cluster, payee) =>
    {
        await cluster.Client().Purse("ann").PayEach([payee], 1);
        await cluster.Client().Purse("ann").PayEach([payee, payee], 10).WaitAsync(Promptly, cluster.Time);
        Assert.Single(_exchanges, exchange => IsPrepared(exchange.Response));
        Assert.Equal((79, 121), (await cluster.Client().Purse("ann").Balance(), await cluster.Client().Purse(payee).Balance()));
    });

    /// <summary>A query would otherwise see a part of the transaction in its snapshot of that partition.</summary>
    [Fact]
    public void The_grains_of_one_partition_are_prepared_and_resolved_together() => Run(async (cluster, payee) =>
    {
        var neighbor = Enumerable.Range(20, 80).Select(i => $"{i}").First(name => cluster.Run.GroupOfGrain(name) == cluster.Run.GroupOfGrain(payee));
        for (var i = 0; i < 3; i++) await cluster.Client().Purse("ann").PayEach([neighbor, payee], 1);
        Assert.DoesNotContain(_exchanges, exchange => IsPrepared(exchange.Response) || exchange.Response.CommitReply?.Version > 0);
    });

    static bool IsPrepared(LinkMessage response) => response.GrainReply?.Transaction?.Prepared is not null;

    /// <summary>Runs a scenario after one payment to a purse that has another leader.</summary>
    void Run(Func<GrainCluster, string, Task> scenario) => GrainSimulation.Run(1, _ => new GrainKinds().Add<PurseGrain>("purse"), async cluster =>
    {
        string[] payees = [.. Enumerable.Range(0, 12).Select(i => $"{i}")];
        foreach (var name in payees.Append("ann")) await cluster.Client().Purse(name).Balance();
        var payee = payees.First(name => cluster.Run.LeaderOf(name) != cluster.Run.LeaderOf("ann"));
        await cluster.Client().Purse("ann").Pay(payee, 0);
        _exchanges.Clear();
        await scenario(cluster, payee);
    }, new() { Nodes = 3, Faults = [], Tamper = Observe });

    void Observe(LinkMessage request, LinkMessage response)
    {
        if (_losesPreparedReplies && IsPrepared(response)) response.GrainReply = new() { Failure = Failures.Unknown(ErrorCode.Internal, "lost") };
        _exchanges.Add((request, response));
    }
}
