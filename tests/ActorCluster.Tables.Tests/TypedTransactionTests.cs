using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Tables.Tests;

public class TypedTransactionTests
{
    sealed record Account(string Name, long Cents);

    sealed record Booking(string Id, long Cents);

    [Fact]
    public async Task A_client_writes_items_of_several_tables_atomically_and_once()
    {
        await using var cluster = await new ClusterBuilder().InMemory().StartAsync();
        await using var client = await ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address]);
        var accounts = client.Tables.Of("accounts", new TableShape<Account>(account => account.Name));
        var journal = client.Tables.Of("journal", new TableShape<Booking>(booking => booking.Id));
        await accounts.PutAllAsync([new Account("ann", 100), new Account("bob", 0)]);

        await Transfer("first", 70).CommitAsync("first");
        await Transfer("first", 70).CommitAsync("first");
        var taken = await Assert.ThrowsAsync<TableCallException>(() => Transfer("first", 1).CommitAsync("first"));
        var refused = await Assert.ThrowsAsync<WriteRefusedException>(() => Transfer("second", 70).CommitAsync());

        Assert.Equal((ErrorCode.Conflict, WriteRefusal.ConditionFailed, 1), (taken.Failure.Code, refused.Refusal, refused.Index));
        Assert.Equal([new("ann", 30), null, new("bob", 70)], await accounts.GetTogetherAsync([accounts["ann"], accounts["eve"], accounts["bob"]]));
        Assert.Equal([new Booking("first", 70)], await journal.ScanAsync().ToListAsync());

        await Assert.ThrowsAsync<WriteRefusedException>(() => ForgetIfAnnHas(31).CommitAsync());
        Assert.NotNull(await journal["first"].GetAsync());
        await ForgetIfAnnHas(30).CommitAsync();
        Assert.Null(await journal["first"].GetAsync());

        var twice = new TableTransaction().Delete(accounts["ann"]).Delete(accounts["ann"]);
        Assert.Equal("an item is written twice", (await Assert.ThrowsAsync<WriteRefusedException>(() => twice.CommitAsync())).Message);

        TableTransaction Transfer(string id, long cents) => new TableTransaction()
            .Update(accounts["bob"], "SET cents = cents + :cents", new { cents })
            .Update(accounts["ann"], "SET cents = cents - :cents", new { cents }, condition: "cents >= :cents")
            .Put(journal, new Booking(id, cents));

        TableTransaction ForgetIfAnnHas(long cents) =>
            new TableTransaction().Check(accounts["ann"], "cents = :cents", new { cents }).Delete(journal["first"]);
    }
}
