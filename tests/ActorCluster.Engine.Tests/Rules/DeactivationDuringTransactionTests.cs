namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A grain calls <c>DeactivateOnIdle</c> in a transaction, while another transaction waits for it.</summary>
public sealed class DeactivationDuringTransactionTests : RuleTest
{
    /// <summary>If the end aborted it, even the oldest transaction could lose to the deactivations of ever new attempts until its deadline.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_waiting_transaction_continues_on_the_next_activation(int nodes)
    {
        Options = Options with { Nodes = nodes };
        Run(async () =>
        {
            var runs = 0;
            var deposit = Script(me =>
            {
                me.State.Cents++;
                me.DeactivateOnIdle();
            });
            var pay = Script(async me =>
            {
                runs++;
                await me.Probe("account").Transactional(deposit);
                await me.Delay(100);
            });

            var first = Probe("first").Transactional(pay);
            while (runs == 0) await Delay(1);
            await Delay(50);
            await Task.WhenAll(first, Probe("second").Transactional(pay));

            Assert.Equal((2, 2), (runs, await Probe("account").Balance()));
        });
    }
}
