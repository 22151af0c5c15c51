namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A cycle of waits that includes a transaction is resolved without waiting for a timeout.</summary>
public sealed class TransactionProgressTests : RuleTest
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public void A_transaction_and_a_plain_call_that_use_two_grains_in_opposite_order_finish_promptly(int nodes, bool isBlock)
    {
        Options = Options with { Nodes = nodes };
        Run(async () =>
        {
            await Activate("stock", "order", "checkout");
            var transaction = isBlock
                ? Client.RunTransactionAsync(() => CheckOut(Client))
                : Probe("checkout").Transactional(Script(me => CheckOut(me.Grains)));
            await AssertPrompt(Task.WhenAll(transaction, Probe("order").Plain(Script(Reserve))));
            Assert.Equal((2, 2), (await Probe("stock").Balance(), await Probe("order").Balance()));
        });
    }

    [Fact]
    public void Plain_calls_that_compete_with_transactions_are_about_as_fast_as_transactions() => Run(async () =>
    {
        await Activate("stock", "order", "checkout");
        var transactional = await Compete(Probe("order").Transactional);
        var plain = await Compete(Probe("order").Plain);
        Assert.InRange(plain, TimeSpan.Zero, transactional * 3);
        Assert.Equal((80, 80), (await Probe("stock").Balance(), await Probe("order").Balance()));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Parallel_read_only_calls_of_a_transaction_can_read_each_other(bool isBlock) => Run(async () =>
    {
        await Activate("a", "b", "report");
        await AssertPrompt(isBlock
            ? Client.RunTransactionAsync(() => ReadBoth(Client))
            : Probe("report").Transactional(Script(me => ReadBoth(me.Grains))));

        Task ReadBoth(IGrainCaller grains) => Task.WhenAll(grains.Probe("a").Reading(Read("b")), grains.Probe("b").Reading(Read("a")));

        int Read(string other) => Script(async me =>
        {
            await me.Delay(20);
            await me.Probe(other).Balance();
        });
    });

    static async Task CheckOut(IGrainCaller grains)
    {
        await grains.Probe("stock").Add(1);
        await grains.Probe("order").Add(1);
    }

    static async Task Reserve(ProbeGrain order)
    {
        order.State.Cents++;
        await order.Delay(30);
        await order.Probe("stock").Add(1);
    }

    Task Activate(params string[] identities) => Task.WhenAll(identities.Select(identity => Probe(identity).Balance()));

    async Task AssertPrompt(Task work)
    {
        var start = Cluster.Time.GetTimestamp();
        await work;
        Assert.InRange(Cluster.Time.GetElapsedTime(start).TotalMilliseconds, 0, 500);
    }

    /// <summary>Returns the virtual time that 20 checkouts and 20 concurrent reservations take.</summary>
    async Task<TimeSpan> Compete(Func<int, Task> callOrder)
    {
        var start = Cluster.Time.GetTimestamp();
        await Task.WhenAll(Repeat(callOrder, Script(Reserve)), Repeat(Probe("checkout").Transactional, Script(me => CheckOut(me.Grains))));
        return Cluster.Time.GetElapsedTime(start);

        static async Task Repeat(Func<int, Task> call, int script)
        {
            for (var i = 0; i < 20; i++) await call(script);
        }
    }
}
