using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Engine.Tests.Transactions;

/// <summary>Tests the transactions whose holds end before their locks are resolved.</summary>
public sealed class EarlyReleaseTests
{
    readonly List<(LinkMessage Request, LinkMessage Response)> _exchanges = [];
    bool _losesPrepareReply;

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

    /// <summary>The timeout is shorter than the time after which a partition resolves an abandoned lock.</summary>
    [Fact]
    public void A_lock_whose_reply_is_lost_is_discarded_promptly() => Run(async (cluster, payee) =>
    {
        _losesPrepareReply = true;
        await cluster.Client().Purse("ann").Pay(payee, 5).WaitAsync(TimeSpan.FromSeconds(1), cluster.Time);
        Assert.False(_losesPrepareReply);
        Assert.Equal((95, 105), (await cluster.Client().Purse("ann").Balance(), await cluster.Client().Purse(payee).Balance()));
    });

    /// <summary>A query would otherwise see a part of the transaction in its snapshot of that partition.</summary>
    [Fact]
    public void The_grains_of_one_partition_are_prepared_and_resolved_together() => Run(async (cluster, payee) =>
    {
        var neighbor = Enumerable.Range(20, 80).Select(i => $"{i}").First(name => cluster.Run.GroupOfGrain(name) == cluster.Run.GroupOfGrain(payee));
        for (var i = 0; i < 3; i++) await cluster.Client().Purse("ann").PayEach([neighbor, payee], 1);
        Assert.DoesNotContain(_exchanges, exchange => exchange.Response.CommitReply?.Version > 0);
    });

    /// <summary>Runs a scenario after one payment to a purse that has another leader.</summary>
    void Run(Func<GrainCluster, string, Task> scenario) => GrainSimulation.Run(1, _ => new GrainKinds().Add<PurseGrain>("purse"), async cluster =>
    {
        string[] payees = [.. Enumerable.Range(0, 12).Select(i => $"{i}")];
        foreach (var name in payees.Append("ann")) await cluster.Client().Purse(name).Balance();
        var payee = payees.First(name => cluster.Run.LeaderOf(name) != cluster.Run.LeaderOf("ann"));
        await cluster.Client().Purse("ann").Pay(payee, 0);
        _exchanges.Clear();
        await scenario(cluster, payee);
    }, new() { Nodes = 3, Faults = [], IsNetworkReliable = true, Tamper = Observe });

    void Observe(LinkMessage request, LinkMessage response)
    {
        _exchanges.Add((request, response));
        if (!_losesPrepareReply || request.CommitRequest?.Prepare is null) return;
        _losesPrepareReply = false;
        response.CommitReply = new() { Failure = Failures.Unknown(ErrorCode.DeadlineExceeded, "lost") };
    }
}
