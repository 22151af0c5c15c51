using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Values;

namespace ActorCluster.Engine.Tests.Load;

/// <summary>A node whose stored state fills its memory accepts the turns that free some.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class FullNodeTests : RuleTest
{
    static readonly Dictionary<string, Action<ProbeGrain>> Changes = new()
    {
        ["delete"] = me => me.DeleteState(),
        ["clear"] = me => me.Rows.Clear(),
        ["remove"] = me =>
        {
            me.Rows.Remove("first");
            me.State.Cents = 1_000_000;
        },
        ["shrink"] = me => me.State.Note = me.State.Note[100..],
        ["grow"] = me => me.State.Note += new string('y', 100),
        ["add"] = me => me.Rows["third"] = new(),
        ["send"] = me => me.Send(to => to.Probe("b").Add(1)),
        ["remind"] = me => me.Remind(1_000, self => self.Add(1)),
    };

    readonly MemoryBudget _memory = new(1L << 30);

    public FullNodeTests() => Options = Options with { Memory = () => _memory };

    [Theory]
    [InlineData("delete", false)]
    [InlineData("clear", false)]
    [InlineData("clear", true)]
    [InlineData("remove", false)]
    [InlineData("shrink", false)]
    public void A_turn_that_frees_memory_commits(string change, bool inTransaction) => Run(async () =>
    {
        await Fill();
        var script = Script(Changes[change]);
        await (inTransaction ? Probe("a").Transactional(script) : Probe("a").Plain(script));
        await Probe("a").Reading(Script(me => Assert.True(me.Rows.Count + me.State.Note.Length < 5_002)));
    });

    [Theory]
    [InlineData("grow")]
    [InlineData("add")]
    [InlineData("send")]
    [InlineData("remind")]
    public void A_turn_that_needs_memory_is_rejected_as_overload(string change) => Run(async () =>
    {
        await Fill();
        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").Plain(Script(Changes[change])));
        Assert.Equal(ErrorCode.Overloaded, rejected.Cause);
        Assert.Contains("stored state", rejected.Message, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Pending_messages_are_still_delivered(bool areForwarded) => Run(async () =>
    {
        await Probe("b").Add(1);
        var consume = Script(async me =>
        {
            await me.Delay(100);
            if (areForwarded) me.Send(to => to.Probe("b").Add(1));
            else me.State.Cents++;
        });
        await InParallel(20, _ => Probe("a").Plain(Script(me => me.Send(to => to.Probe("b").Plain(consume)))));
        _memory.State.Measured(_memory.State.Limit * (areForwarded ? 1 : 2));
        await Delay(10_000);
        Assert.Equal(21, await Probe("b").Balance());
    });

    [Fact]
    public void A_backlog_leaves_most_of_the_free_memory_to_other_grains() => Run(async () =>
    {
        _memory.State.Measured(_memory.State.Limit - 500_000);
        var wait = 60_000;
        var consume = Script(me => me.Delay(wait));
        var send = Script(me => me.Send(to => to.Probe("slow").Plain(consume)));
        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => InParallel(500, _ => Probe("a").Plain(send)));
        Assert.Contains("subject/slow", rejected.Message, StringComparison.Ordinal);
        wait = 0;
        await Delay(60_000);
    });

    [Fact]
    public void Items_and_tables_can_be_deleted() => Run(async () =>
    {
        var tables = Cluster.Tables();
        var table = new TableDefinition { Id = 1, Version = 1, Key = new() { Partition = { new KeyAttribute { Name = "name" } } } };
        Item[] items = [.. Enumerable.Range(0, 8).Select(i => Items.Of([new("name", AttributeValues.Text($"{i}"))]))];
        await tables.ChangeCatalogAsync(new() { Name = "items", Entry = new() { Name = "items", Definition = table } }, default);
        foreach (var item in items) await tables.WriteAsync(table, [new() { Put = item }], default);
        await Fill();

        await Assert.ThrowsAsync<TableCallException>(() => tables.WriteAsync(table, [new() { Put = items[0] }], default));
        Assert.True((await tables.WriteAsync(table, [new() { Key = items[0], Delete = true }], default)).Items[0].Existed);
        TransactionWrite[] deletions = [.. items.Select(item => new TransactionWrite(table, new() { Key = item, Delete = true }))];
        Assert.Equal(TransactionEnd.Committed, (await tables.Transactions.WriteAsync(deletions, "", default)).End);
        await new TableAdmin(tables, Cluster.Time).DeleteAsync("items", _ => { }, default);
        Assert.Empty(await tables.ListCatalogAsync("", 10, default));
    });

    async Task Fill()
    {
        await Probe("a").Plain(Script(me =>
        {
            me.State.Note = new string('x', 5_000);
            me.Rows["first"] = new();
            me.Rows["second"] = new();
        }));
        _memory.State.Measured(_memory.State.Limit);
    }
}
