using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A transaction runs again only after a conflict or a fault, and its calls keep their IDs when it does.</summary>
public sealed class TransactionAttemptTests : RuleTest
{
    [Theory]
    [InlineData("method")]
    [InlineData("call in a method")]
    [InlineData("call in a block")]
    public void The_turn_id_is_the_same_in_every_attempt(string charger) => Run(async () =>
    {
        List<(int Payer, string Id)> charges = [];
        await InParallel(4, payer =>
        {
            var charge = Script(_ => charges.Add((payer, Turn.Current!.Id)));
            return charger == "call in a block"
                ? Client.RunTransactionAsync(() => Pay(Client))
                : Probe($"{payer}").Transactional(Script(me => Pay(me.Grains)));

            async Task Pay(IGrainCaller grains)
            {
                if (charger == "method") charges.Add((payer, Turn.Current!.Id));
                else await grains.Probe($"card{payer}").Plain(charge);
                await grains.Probe(payer % 2 == 0 ? "a" : "b").Add(1);
                await Delay(200);
                await grains.Probe(payer % 2 == 0 ? "b" : "a").Add(1);
            }
        });
        Assert.True(charges.Count > 4, "No transaction was retried.");
        Assert.Equal(4, charges.Distinct().Count());
        Assert.Equal(4, charges.DistinctBy(charge => charge.Id).Count());
    });

    [Fact]
    public void Two_calls_of_a_transaction_to_one_grain_have_different_turn_ids() => Run(async () =>
    {
        HashSet<string> ids = [];
        var charge = Script(_ => ids.Add(Turn.Current!.Id));
        await Probe("payer").Transactional(Script(async me =>
        {
            await me.Probe("card").Plain(charge);
            await me.Probe("card").Plain(charge);
        }));
        Assert.Equal(2, ids.Count);
    });

    [Fact]
    public void A_transaction_that_makes_more_calls_than_usual_runs_once()
    {
        Options = Options with { Nodes = 3 };
        Run(async () =>
        {
            await InParallel(6, payee => Probe($"{payee}").Add(1));
            for (var payee = 0; payee < 6; payee++)
            {
                for (var i = 0; i < 10; i++) await CountRuns($"{payee}", calls: 1);
                Assert.Equal(1, await CountRuns($"{payee}", calls: 2));
            }
        });
    }

    async Task<int> CountRuns(string payee, int calls)
    {
        var runs = 0;
        await Probe("payer").Transactional(Script(async me =>
        {
            runs++;
            me.State.Cents -= calls;
            for (var i = 0; i < calls; i++) await me.Probe(payee).Add(1);
        }));
        return runs;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_transaction_that_cancels_one_of_its_calls_is_not_retried(bool isBlock) => Run(async () =>
    {
        var runs = 0;
        var slow = Script(me => me.Delay(500));
        var failure = await Record.ExceptionAsync(() => isBlock
            ? Client.RunTransactionAsync(() => CancelAsync(Probe("b")))
            : Probe("a").Transactional(Script(me => CancelAsync(me.Probe("b")))));

        Assert.Equal(1, runs);
        Assert.Equal(OutcomeKind.NotExecuted, Assert.IsAssignableFrom<RequestFailedException>(failure).Outcome);

        async Task CancelAsync(IProbe other)
        {
            runs++;
            using var impatient = new CancellationTokenSource(TimeSpan.FromMilliseconds(100), Cluster.Time);
            await Record.ExceptionAsync(() => other.Cancelable(slow, impatient.Token));
        }
    });
}
