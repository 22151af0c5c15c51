using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>A transaction gives a token no right that its calls would not have on their own.</summary>
[Collection(TokensCollection.Name)]
public sealed class TransactionAccessTests(GuardedApis cluster)
{
    [Fact]
    public async Task Each_call_of_a_transaction_is_authorized()
    {
        await cluster.CreateTokenAsync("transacts", AccessRole.Writer, new AccessLimits { Kinds = { "board" } });
        await using var limited = await cluster.ConnectAsync("transacts", node: 0);
        await using var reader = await cluster.ConnectAsync("reader", node: 0);

        await AddAsync(limited, "board");
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAsync<NotExecutedException>(() => AddAsync(limited, "counter"))).Code);
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAsync<NotExecutedException>(() => AddAsync(reader, "board"))).Code);
        Assert.Equal(1, (await reader.RunTransactionAsync(() => reader.Grains.CallAsync<CounterValue>("board", "debit", new CounterGet()))).Value);
    }

    static Task AddAsync(ActorClusterClient client, string secondKind) => client.RunTransactionAsync(async () =>
    {
        await client.Grains.CallAsync<CounterValue>("board", "debit", new CounterAdd { Amount = 1 });
        await client.Grains.CallAsync<CounterValue>(secondKind, "credit", new CounterAdd { Amount = 1 });
    });
}
