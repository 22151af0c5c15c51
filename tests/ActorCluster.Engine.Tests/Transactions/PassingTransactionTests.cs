using ActorCluster.Engine.Tests.Nested;
using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Transactions;

/// <summary>The counterpart of an Orleans grain without state.</summary>
public interface ICashMachine : IGrain
{
    [Transaction]
    Task Transfer(string from, string to, bool fails = false);

    /// <summary>Counts in a field, and sends to the probe "sent".</summary>
    [Transaction(TransactionOption.Join)]
    Task Count();

    Task<int> Counted();
}

/// <summary>A transaction passes through in-memory grains, and makes its one-way calls after its commit.</summary>
public sealed class PassingTransactionTests : FailoverTest
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void An_in_memory_grain_starts_and_joins_transactions(int applicationNodes)
    {
        Options = Options with { ApplicationNodes = applicationNodes };
        Run(AddMachine, async () =>
        {
            var machine = Client.CashMachine("m");
            await InParallel(6, i => i % 2 == 0 ? machine.Transfer("a", "b") : Client.RunTransactionAsync(() => machine.Transfer("b", "c")));
            await Assert.ThrowsAnyAsync<RequestFailedException>(() => machine.Transfer("a", "b", fails: true));
            Assert.Equal((-3, 0, 3), (await Probe("a").Balance(), await Probe("b").Balance(), await Probe("c").Balance()));
        });
    }

    [Fact]
    public void An_abort_undoes_its_sends_but_not_its_fields() => Run(AddMachine, async () =>
    {
        var machine = Client.CashMachine("m");
        await Client.RunTransactionAsync(machine.Count);
        await Assert.ThrowsAsync<TimeoutException>(() => Client.RunTransactionAsync(async () =>
        {
            await machine.Count();
            throw new TimeoutException();
        }));
        Assert.Equal((2, 1), (await machine.Counted(), await SettledAsync("sent")));
    });

    [Fact]
    public void Its_transactions_commit_once_while_leaders_move_and_fail() => Run(AddMachine, async () =>
    {
        var transfers = InParallel(4, async _ =>
        {
            for (var i = 0; i < 25; i++) await Client.CashMachine("m").Transfer("a", "b");
        });
        for (var round = 0; round < 4; round++)
        {
            await Delay(150);
            if (round == 2) await Cluster.FailLeaderAsync("m");
            else Cluster.Run.TransferLeadership("m", Cluster.Run.Nodes.First(node => node != Cluster.Run.LeaderOf("m")));
        }

        await transfers;
        Assert.Equal((-100, 100), (await SettledAsync("a"), await Probe("b").Balance()));
    });

    [Fact]
    public void A_method_without_the_attribute_is_rejected_with_the_remedy() => Run(AddMachine, async () =>
    {
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.RunTransactionAsync(Client.CashMachine("m").Counted));
        Assert.Contains("[Transaction]", failure.Message, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("method", 0)]
    [InlineData("method", 2)]
    [InlineData("block", 0)]
    [InlineData("method in a block", 0)]
    public void A_one_way_call_leaves_once_after_the_commit_and_never_after_an_abort(string form, int applicationNodes)
    {
        Options = Options with { ApplicationNodes = applicationNodes };
        Run(async () =>
        {
            List<(int Balance, string? Tenant)> seen = [];
            var attempts = 0;
            var notify = Script(async me => seen.Add((await me.Probe("b").Balance(), RequestContext.Get("tenant"))));
            RequestContext.Set("tenant", "t");
            await InParallel(6, i => TransactAsync(fails: false, first: i % 2 == 0 ? "b" : "c"));
            await Assert.ThrowsAnyAsync<Exception>(() => TransactAsync(fails: true, first: "b"));

            Assert.Equal(6, await SettledAsync("b"));
            Assert.Equal(6, seen.Count);
            Assert.All(seen, call => Assert.Equal((true, "t"), (call.Balance > 0, call.Tenant)));
            Assert.InRange(attempts, 8, int.MaxValue);

            Task TransactAsync(bool fails, string first)
            {
                var body = Script(me => PayAsync(me.Grains, fails, first));
                return form switch
                {
                    "method" => Probe($"payer {body}").Transactional(body),
                    "block" => Client.RunTransactionAsync(() => PayAsync(Client, fails, first)),
                    _ => Client.RunTransactionAsync(() => Probe($"payer {body}").Plain(body)),
                };
            }

            // The transactions take their grains in opposite orders, so some run again.
            async Task PayAsync(IGrainCaller grains, bool fails, string first)
            {
                attempts++;
                await grains.Probe("audit").OneWay(notify);
                await grains.Probe(first).Add(1);
                await grains.Probe(first == "b" ? "c" : "b").Add(1);
                if (fails) throw new TimeoutException();
            }
        });
    }

    [Fact]
    public void A_block_may_consist_of_a_one_way_call() => Run(async () =>
    {
        var add = Script(me => me.State.Cents++);
        await Client.RunTransactionAsync(() => Probe("b").OneWay(add));
        Assert.Equal(1, await SettledAsync("b"));
    });

    [Fact]
    public void Too_many_one_way_calls_fail_the_transaction() => Run(async () =>
    {
        var add = Script(me => me.State.Cents++);
        var flood = Script(me => InParallel(1_001, _ => me.Probe("b").OneWay(add)));
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").Transactional(flood));
        Assert.Contains("at most 1000 one-way calls", failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, await SettledAsync("b"));
    });

    static GrainKinds AddMachine(GrainKinds kinds) => kinds.Add<CashMachineGrain>("cashmachine");

    sealed class CashMachineGrain : InMemoryGrain, ICashMachine
    {
        int _count;

        public async Task Transfer(string from, string to, bool fails)
        {
            await Grains.Probe(from).Add(-1);
            await Grains.Probe(to).Add(1);
            if (fails) throw new TimeoutException();
        }

        public Task Count()
        {
            _count++;
            Send(to => to.Probe("sent").Add(1));
            return Task.CompletedTask;
        }

        public Task<int> Counted() => Task.FromResult(_count);
    }
}
