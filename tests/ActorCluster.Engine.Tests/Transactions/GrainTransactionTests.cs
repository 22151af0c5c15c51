using ActorCluster.Grains.Actors;
using ActorCluster.Simulation.Grains;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Typed;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Engine.Tests.Transactions;

/// <summary>Tests the rules of transactions in <see cref="GrainTest"/>, as an application would.</summary>
public sealed class GrainTransactionTests : IDisposable
{
    readonly GrainTest _test = new GrainTest(test => new ClerkGrain(test.Tables), "clerk").Add<PurseGrain>();

    IClerk Clerk => _test.Clerk("test");

    IPurse Ann => _test.Purse("ann");

    Table<Till> Tills => ClerkGrain.Tills(_test.Tables);

    public void Dispose() => _test.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task State_collections_sends_reminders_and_items_commit_together(bool commits)
    {
        var error = await Record.ExceptionAsync(() => _test.RunTransactionAsync(async () =>
        {
            await Tills.PutAsync(new Till("test", 5));
            Assert.Equal(15, await Clerk.Collect("ann", 10));
            await Ann.Append(7);
            await Ann.PayLater("bob", 1);
            Assert.Equal((15, 90, 7), ((await Tills["test"].GetAsync())!.Cents, await Ann.Balance(), Assert.Single(await Ann.Values())));
            Assert.Empty(_test.Sent);
            if (!commits) await Ann.Add(-91);
        }));

        Assert.True(commits ? error is null : error is OverdrawnException, error?.ToString());
        _test.Advance(TimeSpan.FromSeconds(1));
        var stored = (await Ann.Balance(), (await Ann.Values()).Length, _test.Sent.Count, _test.Run(() => Tills["test"].GetAsync())?.Cents ?? 0);
        Assert.Equal(commits ? (89, 1, 1, 15) : (100, 0, 0, 0), stored);
        _test.Deliver();
        await Ann.Append(8);
        Assert.Equal(commits ? (90, 2) : (100, 1), (await Ann.Balance(), (await Ann.Values()).Length));
    }

    [Fact]
    public async Task A_retried_call_commits_once_even_if_it_would_now_fail()
    {
        await Ann.Pay("bob", 60);
        _test.Restart();
        _test.Repeat<Google.Protobuf.WellKnownTypes.Empty>();
        Assert.Equal((40, 160), (await Ann.Balance(), await _test.Purse("bob").Balance()));
    }

    [Fact]
    public async Task A_transaction_can_return_to_a_grain_that_waits_for_it()
    {
        await Ann.Pay("ann", 150);
        Assert.Equal(100, await Ann.Balance());
    }

    [Fact]
    public async Task A_plain_turn_can_run_a_block()
    {
        await Clerk.MoveInBlock("ann", "bob");
        Assert.Equal(99, await Ann.Balance());
    }

    [Fact]
    public async Task A_caught_failure_still_aborts()
    {
        await Assert.ThrowsAsync<OverdrawnException>(() => Clerk.IgnoreOverdraft("ann"));
        Assert.Equal(0, _test.State<ClerkState>().Count);
    }

    [Fact]
    public async Task A_deletion_commits_with_its_transaction()
    {
        await _test.RunTransactionAsync(Clerk.Count);
        await _test.RunTransactionAsync(() => Task.WhenAll(Clerk.Retire(), Ann.Add(1)));
        await _test.RunTransactionAsync(Clerk.Count);
        Assert.Equal((1, 101), (_test.State<ClerkState>().Count, await Ann.Balance()));
    }

    [Fact]
    public async Task Misuse_is_rejected_with_the_alternative_and_changes_nothing()
    {
        await AssertRejectedAsync("only inside a transaction", Clerk.Count);
        await AssertRejectedAsync("use CreateOrJoin", () => _test.RunTransactionAsync(() => Clerk.Move("ann", "bob", 1)));
        await AssertRejectedAsync("await every call", () => Clerk.ForgetToAwait("ann"));
        await AssertRejectedAsync("await every call", () => _test.RunTransactionAsync(() => Task.FromResult(Ann.Add(1).Id)));
        await AssertRejectedAsync("with [Transaction]", Clerk.CallOwnTransaction);
        await AssertRejectedAsync("has deleted its state", () => _test.RunTransactionAsync(async () =>
        {
            await Clerk.Retire();
            await Clerk.Count();
        }));
        await AssertRejectedAsync("at most 1000 grains", () =>
            _test.RunTransactionAsync(() => Task.WhenAll(Enumerable.Range(0, 1_001).Select(i => _test.Purse($"{i}").Balance()))));
        await Assert.ThrowsAsync<TableCallException>(() => _test.RunTransactionAsync(() => Tills.ScanAsync().ToListAsync().AsTask()));
        await Assert.ThrowsAsync<TableCallException>(() => _test.RunTransactionAsync(() => Tills.PutAllAsync([new("a", 1), new("a", 2)])));
        Assert.Equal((0, 100), (_test.State<ClerkState>().Count, await Ann.Balance()));
    }

    static async Task AssertRejectedAsync(string expected, Func<Task> call)
    {
        var message = (await Assert.ThrowsAsync<GrainCallException>(call)).Message;
        Assert.True(message.Contains(expected, StringComparison.Ordinal), message);
    }
}
