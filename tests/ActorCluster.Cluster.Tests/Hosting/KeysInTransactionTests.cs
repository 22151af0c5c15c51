using System.Text;
using ActorCluster.Calls;
using ActorCluster.Protocol;

namespace ActorCluster.Cluster.Tests.Hosting;

/// <summary>An abort could not undo the write of a key, so a transaction makes none.</summary>
public sealed class KeysInTransactionTests
{
    [Fact]
    public async Task A_write_aborts_its_transaction_even_if_the_block_catches_the_failure()
    {
        await using var app = await TestApplication.Of(_ => { }).StartAsync();
        var keys = app.Node.Kv;

        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => app.Grains.RunTransactionAsync(async () =>
        {
            await Record.ExceptionAsync(() => keys.WriteAsync(new KeyWrite("order", Encoding.UTF8.GetBytes("paid"))));
            await Record.ExceptionAsync(() => keys.AddAsync("orders"));
        }));

        Assert.Contains("'order' cannot be written inside a transaction", failure.Message, StringComparison.Ordinal);
        Assert.Empty((await keys.ListAsync(new KeyQuery { Prefix = "order" })).Items);
    }

    [Fact]
    public async Task A_transaction_can_read_keys_and_hold_a_lock()
    {
        await using var app = await TestApplication.Of(_ => { }).StartAsync();
        var keys = app.Node.Kv;

        var whileHeld = await app.Grains.RunTransactionAsync(async () =>
        {
            await using var held = await keys.LockAsync("lock", TimeSpan.FromMinutes(1));
            return (await keys.ListAsync(new KeyQuery { Prefix = "lock" })).Items.Count;
        });

        Assert.Equal((1, 0), (whileHeld, (await keys.ListAsync(new KeyQuery { Prefix = "lock" })).Items.Count));
    }
}
