using ActorCluster.Protocol;

namespace ActorCluster.SignalR.Tests;

[Collection(nameof(TwoServers))]
public sealed class GrainMessageTests(TwoServers servers)
{
    readonly IAnnouncer _grain = servers.Grains.GetGrain<IAnnouncer>(Guid.NewGuid().ToString());

    [Fact]
    public async Task A_message_leaves_only_if_its_turn_and_its_transaction_commit()
    {
        await using var ann = await ChatClient.ConnectAsync(servers.Web, "ann", messagePack: true);
        await _grain.Notify("ann", "turn");
        await _grain.Notify("bo", "another user");
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => _grain.Notify("ann", "failed turn", fails: true));
        await servers.Grains.RunTransactionAsync(() => _grain.Notify("ann", "transaction"));
        await Assert.ThrowsAsync<FormatException>(() => servers.Grains.RunTransactionAsync(async () =>
        {
            await _grain.Notify("ann", "aborted transaction");
            throw new FormatException();
        }));
        await _grain.Notify("ann", "end");
        Assert.Equal(["turn", "transaction"], await ann.ReadUntilAsync());
    }

    [Fact]
    public async Task A_grain_adds_a_connection_to_a_group_and_sends_through_a_typed_client()
    {
        await using var ann = await ChatClient.ConnectAsync(servers.Web, "ann");
        await _grain.Admit(ann.Id, "club");
        await _grain.Notify("ann", "end");
        Assert.Equal(["welcome"], await ann.ReadUntilAsync());
    }

    [Fact]
    public async Task An_oversized_message_fails_the_turn()
    {
        var error = await Assert.ThrowsAnyAsync<RequestFailedException>(() => _grain.Notify("ann", new string('x', 300_000)));
        Assert.Contains("the limit is 524288", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_ordinary_hub_context_does_not_join_the_transaction_of_its_caller()
    {
        await using var ann = await ChatClient.ConnectAsync(servers.Web, "ann");
        await Assert.ThrowsAsync<FormatException>(() => servers.Grains.RunTransactionAsync(async () =>
        {
            await _grain.Broadcast("immediate");
            throw new FormatException();
        }));
        await _grain.Broadcast("end");
        Assert.Contains("immediate", await ann.ReadUntilAsync());
    }
}
