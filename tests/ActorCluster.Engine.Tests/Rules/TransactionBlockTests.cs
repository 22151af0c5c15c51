using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>What a grain does inside a transaction block commits once with the block, or not at all.</summary>
public sealed class TransactionBlockTests : RuleTest
{
    const int Payers = 10;

    [Fact]
    public void A_retried_block_changes_the_state_once() => Run(async () =>
    {
        await Contend(me => me.State.Cents -= 2);
        await InParallel(Payers, async payer => Assert.Equal(-2, await Probe($"{payer}").Balance()));
    });

    [Fact]
    public void A_retried_block_changes_a_collection_once() => Run(async () =>
    {
        await Contend(me => me.List.Add(new Money()));
        await InParallel(Payers, payer => Probe($"{payer}").Reading(Script(me => Assert.Single(me.List))));
    });

    [Fact]
    public void A_retried_block_sends_once() => Run(async () =>
    {
        await Contend(me => me.Send(to => to.Probe("fees").Add(1)));
        await Cluster.HealAsync();
        Assert.Equal(Payers, await Probe("fees").Balance());
    });

    [Fact]
    public void A_caught_abort_undoes_only_the_state_changes_of_the_block() => Run(async () =>
    {
        await Probe("payer").Plain(Script(async me =>
        {
            me.State.Cents += 1;
            await Abort(me, () => me.State.Cents += 10);
            me.State.Cents += 100;
        }));
        Assert.Equal(101, await Probe("payer").Balance());
    });

    [Fact]
    public void A_reference_into_the_state_stays_valid_after_a_caught_abort() => Run(async () =>
    {
        await Probe("payer").Plain(Script(async me =>
        {
            var money = me.State;
            await Abort(me, () => money.Cents += 10);
            money.Cents += 100;
        }));
        Assert.Equal(100, await Probe("payer").Balance());
    });

    [Fact]
    public void A_caught_abort_discards_only_the_messages_of_the_block() => Run(async () =>
    {
        await Probe("payer").Plain(Script(async me =>
        {
            me.Send(to => to.Probe("fees").Add(1));
            await Abort(me, () => me.Send(to => to.Probe("fees").Add(10)));
            me.Send(to => to.Probe("fees").Add(100));
        }));
        await Cluster.HealAsync();
        Assert.Equal(101, await Probe("fees").Balance());
    });

    [Fact]
    public void A_caught_abort_undoes_the_collection_changes_of_the_block() => Run(async () =>
    {
        await Probe("payer").Plain(Script(async me =>
        {
            me.Rows["kept"] = new Money { Cents = 1 };
            await Abort(me, () =>
            {
                me.Rows["kept"].Cents += 10;
                me.Rows["added"] = new Money { Cents = 100 };
            });
        }));
        await Probe("payer").Reading(Script(me => Assert.Equal(1, me.Rows.Values.Sum(row => row.Cents))));
    });

    [Fact]
    public void A_caught_abort_discards_the_reminder_of_the_block() => Run(async () =>
    {
        await Probe("payer").Plain(Script(me => Abort(me, () => me.Remind(60_000, self => self.Add(1)))));
        await Probe("payer").Reading(Script(me => Assert.Empty(me.Reminders)));
    });

    [Theory]
    [InlineData("client block")]
    [InlineData("grain block")]
    [InlineData("method")]
    public void A_caught_call_that_was_rejected_locally_aborts_the_transaction(string form) => Run(async () =>
    {
        var failure = await Record.ExceptionAsync(() => form switch
        {
            "client block" => Client.RunTransactionAsync(() => Pay(Client)),
            "grain block" => Probe("payer").Plain(Script(me => me.Grains.RunTransactionAsync(() => Pay(me.Grains)))),
            _ => Probe("payer").Transactional(Script(me => Pay(me.Grains))),
        });
        Assert.Equal(0, await Probe("a").Balance());
        Assert.True(failure is RequestFailedException or ArgumentException, $"The transaction ended with '{failure}'.");

        static async Task Pay(IGrainCaller grains)
        {
            await grains.Probe("a").Add(-5);
            await Assert.ThrowsAnyAsync<Exception>(() => grains.Probe("").Add(5));
        }
    });

    static Task Abort(ProbeGrain me, Action change) => Assert.ThrowsAsync<InvalidOperationException>(() =>
        me.Grains.RunTransactionAsync(async () =>
        {
            change();
            await me.Probe("a").Add(1);
            throw new InvalidOperationException("The payment was declined.");
        }));

    /// <summary>Each payer runs one block. Half of them call two accounts in the opposite order, so some blocks are retried.</summary>
    async Task Contend(Action<ProbeGrain> change)
    {
        var attempts = 0;
        await InParallel(Payers, payer => Probe($"{payer}").Plain(Script(me => me.Grains.RunTransactionAsync(async () =>
        {
            attempts++;
            change(me);
            await me.Probe(payer % 2 == 0 ? "a" : "b").Add(1);
            await me.Delay(20);
            await me.Probe(payer % 2 == 0 ? "b" : "a").Add(1);
        }))));
        Assert.True(attempts > Payers, "No block was retried.");
        Assert.Equal((Payers, Payers), (await Probe("a").Balance(), await Probe("b").Balance()));
    }
}
