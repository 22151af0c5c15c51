using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Admin;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.SignalR.Tests;

/// <summary>Covers what changes the cluster, so each test has its own node.</summary>
public sealed class ClusterTests : IDisposable
{
    readonly string _address = Ports.TakeAddress();
    readonly string _secret = Path.GetTempFileName();

    [Fact]
    public async Task A_grains_messages_arrive_once_and_in_order_while_partitions_split_and_merge()
    {
        await using var server = await HubServer.StartAsync(services => TwoServers.AddNode(services, _address).AddGrain<AnnouncerGrain>());
        await using var ann = await ChatClient.ConnectAsync(server, "ann");
        await using var client = await ActorClusterClient.ConnectAsync([_address], OptionsWith(token: null));
        var (grain, node, sent) = (client.GetGrain<IAnnouncer>("a"), server.Services.GetRequiredService<ClusterNode>(), 0);
        foreach (var (change, count) in new[] { (new ChangePartition { SplitAt = 1 }, 2), (new ChangePartition { MergeNext = true }, 1) })
        {
            await client.Admin.ChangePartitionAsync(change);
            await UntilAsync(async () =>
            {
                await grain.Notify("ann", $"{sent++}");
                var partitions = node.Membership.Current.Partitions!.Partitions;
                return partitions.Count == count && partitions.All(partition => partition is { CarriedBy: 0, Holders.Count: 0, TakesNext: false });
            });
        }

        await grain.Notify("ann", "end");
        Assert.Equal(Enumerable.Range(0, sent).Select(i => $"{i}"), await ann.ReadUntilAsync());
    }

    [Fact]
    public async Task A_web_server_needs_a_token_for_the_kind_signalr()
    {
        await File.WriteAllTextAsync(_secret, TestSecret.Text);
        await using var node = await HubServer.StartAsync(services => TwoServers.AddNode(services, _address)
            .Configure<ActorClusterOptions>(options => (options.Tokens, options.ClusterSecret) = (true, _secret)));
        await node.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(Soon);
        await using var first = await ActorClusterClient.ConnectAsync([_address], OptionsWith(TestSecret.Text));
        var token = await first.Access.CreateAsync("operator", AccessRole.Operator);
        await using var admin = await ActorClusterClient.ConnectAsync([_address], OptionsWith(token));
        await using var allowed = await StartForKindAsync("signalr");
        await using var denied = await StartForKindAsync("counter");
        await using var client = await ChatClient.ConnectAsync(allowed);

        await Assert.ThrowsAnyAsync<RequestFailedException>(() => denied.Clients.All.SendAsync("say", "denied"));
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => denied.Clients.Client(client.Id).InvokeAsync<int>("think", Soon));
        await allowed.Clients.All.SendAsync("say", "end");
        Assert.Empty(await client.ReadUntilAsync());

        async Task<HubServer> StartForKindAsync(string kind)
        {
            var limited = await admin.Access.CreateAsync(kind, AccessRole.Writer, new AccessLimits { Kinds = { kind } });
            return await HubServer.StartAsync(services => services.AddActorClusterClient([_address], OptionsWith(limited)));
        }
    }

    public void Dispose() => File.Delete(_secret);

    static ActorClusterClientOptions OptionsWith(string? token) => new() { RequestTimeout = WaitTimeout, Token = token };
}
