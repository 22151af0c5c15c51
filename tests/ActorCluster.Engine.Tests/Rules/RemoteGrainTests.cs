using ActorCluster.Engine.Tests.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>Counts the requests that a grain needs if it does not run on its partition's leader.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class RemoteGrainTests : RuleTest
{
    readonly List<PlacedGrain> _requests = [];

    public RemoteGrainTests()
    {
        ProbeOptions = new() { Placement = new Forms.OnFollower() };
        Options = Options with { Nodes = 3, Tamper = Note };
    }

    int Commits => _requests.Count(request => request.Commit is not null);

    int Lookups => _requests.Count(request => request.Look is not null);

    int Activations => _requests.Count(request => request.Host is not null);

    [Fact]
    public void Waiting_calls_share_commits() => RunActive(async () =>
    {
        await InParallel(60, _ => Probe("a").Add(1));

        Assert.InRange(Commits, 1, 20);
        Assert.Equal(61, await Probe("a").Balance());
    });

    [Fact]
    public void The_duplicates_in_a_batch_take_no_effect() => RunActive(async () =>
    {
        await InParallel(20, number => Client.Once($"key-{2 * number}").Probe("a").Add(1));
        await InParallel(40, number => Client.Once($"key-{number}").Probe("a").Add(1));

        Assert.Contains(_requests, request => request.Look?.Calls.Count > 1);
        Assert.Equal((41, 0), (await Probe("a").Balance(), Activations));
    });

    [Fact]
    public void The_leader_confirms_a_read_without_a_request_from_the_grain() => RunActive(async () =>
    {
        Assert.Equal(1, await Probe("a").Balance());

        Assert.Equal(0, Lookups);
    });

    [Fact]
    public void An_unmarked_getter_needs_no_such_request_either_and_still_waits_for_a_turn() => RunActive(async () =>
    {
        var writing = Probe("a").Plain(Script(async me =>
        {
            await me.Delay(300);
            me.State.Cents++;
        }));
        await Delay(100);

        await InParallel(5, async _ => Assert.Equal(2, await Probe("a").UnmarkedBalance()));

        await writing;
        Assert.Equal((2, 0), (await Probe("a").UnmarkedBalance(), Lookups));
    });

    [Fact]
    public void No_read_misses_an_acknowledged_write_while_leaders_are_lost()
    {
        NemesisMove[] faults = [NemesisMove.IsolateLeader, NemesisMove.StallLeader, NemesisMove.TransferLeadership];
        Options = new() { Nodes = 5, Partitions = 1, Faults = faults };
        var (acknowledged, reads) = (0, 0);
        for (Seed = 1; Seed <= 6; Seed++)
        {
            acknowledged = 0;
            Run(() => InParallel(4, client => client == 0 ? RepeatAsync(WriteAsync) : RepeatAsync(() => ReadAsync(client))));
        }

        Assert.InRange(reads, 1000, int.MaxValue);

        async Task WriteAsync()
        {
            await Probe("a").Add(1);
            acknowledged++;
        }

        async Task ReadAsync(int client)
        {
            var before = acknowledged;
            var probe = Cluster.Client(client).Probe("a");
            Assert.InRange(await (client == 1 ? probe.UnmarkedBalance() : probe.Balance()), before, int.MaxValue);
            reads++;
        }
    }

    [Fact]
    public void A_grain_reads_its_rows_after_a_transaction_without_a_new_activation() => RunActive(async () =>
    {
        await StoreUncachedRowsAsync();
        await Probe("a").Transactional(Script(me => me.Rows["0"].Cents = 100));
        await Probe("a").Add(1);
        _requests.Clear();

        await Probe("a").Plain(Script(me => me.State.Cents = me.Rows["0"].Cents + me.Rows["9"].Cents));

        Assert.Equal((109, 0), (await Probe("a").Balance(), Activations));
    });

    [Fact]
    public void Rows_that_only_transactions_have_written_can_be_read_after_they_have_left_the_cache() => RunActive(async () =>
    {
        await Client.RunTransactionAsync(async () =>
        {
            await Probe("a").Plain(Script(me => me.Rows["0"] = new Money { Cents = 7, Note = new string('x', 20_000) }));
            await InParallel(4, other => Probe($"other-{other}").Add(1));
        });
        await Delay(40_000);
        _requests.Clear();

        await Probe("a").Reading(Script(me => Assert.Equal(7, me.Rows["0"].Cents)));

        Assert.Equal(0, Activations);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_long_read_keeps_its_version_of_the_rows(bool isOvertakenByTransaction) => RunActive(async () =>
    {
        await StoreUncachedRowsAsync();
        var reading = Probe("a").ReadingSlowly(Script(async me =>
        {
            for (var second = 0; second < 25; second++)
            {
                Assert.False(me.Rows.ContainsKey($"0-{second}"));
                await me.Delay(1000);
            }

            Assert.Equal((9, 1), (me.Rows["9"].Cents, me.Rows["1"].Cents));
        }));
        await Delay(500);

        var change = Script(me => me.Rows["1"] = new Money());
        await (isOvertakenByTransaction ? Probe("a").Transactional(change) : Probe("a").Plain(change));

        await reading;
    });

    /// <summary>Stores more than the first page, which the next activation fetches.</summary>
    Task StoreUncachedRowsAsync() => Probe("a").Plain(Script(me =>
    {
        for (var row = 0; row < 10; row++) me.Rows[$"{row}"] = new Money { Cents = row, Note = new string('x', 20_000) };
        me.DeactivateOnIdle();
    }));

    async Task RepeatAsync(Func<Task> call)
    {
        for (var round = 0; round < 100; round++)
        {
            if (await Record.ExceptionAsync(call) is { } error and not RequestFailedException) throw error;
            await Delay(50);
        }
    }

    void RunActive(Func<Task> scenario) => Run(async () =>
    {
        await Probe("a").Add(1);
        _requests.Clear();
        await scenario();
    });

    void Note(LinkMessage request, LinkMessage response)
    {
        if (request.PlacedGrain is { } placed) _requests.Add(placed);
    }
}
