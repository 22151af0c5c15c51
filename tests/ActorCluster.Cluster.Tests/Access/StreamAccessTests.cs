using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Typed;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Cluster.Tests.Access;

[Collection(TokensCollection.Name)]
public sealed class StreamAccessTests(GuardedApis cluster)
{
    [Fact]
    public async Task Streams_and_one_way_calls_need_the_rights_of_their_methods()
    {
        await using var me = await cluster.ConnectAsync("operator", node: 0);
        await cluster.CreateTokenAsync("pipes", AccessRole.Writer, new AccessLimits { Kinds = { "pipe-string" } });
        await using var reader = await cluster.ConnectAsync("reader", node: 0);
        Assert.Equal(3, await reader.Pipe<int>("a").Repeat(1, 3).CountAsync());
        await AssertRefusedAsync(reader.Pipe<int>("a").Read("ann"));
        await using (var limited = await cluster.ConnectAsync("pipes", node: 0))
        {
            await AssertRefusedAsync(limited.Pipe<int>("a").Repeat(1, 3));
            await limited.Pipe<int>("a").Write(1);
        }

        Assert.Equal(0, await me.Pipe<int>("a").Count());
    }

    static async Task AssertRefusedAsync(IAsyncEnumerable<int> stream) =>
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAsync<NotExecutedException>(async () => await stream.FirstAsync())).Code);
}
