using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.SignalR;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Processes.Tests;

[Collection(SharedClustersCollection.Name)]
public sealed class SignalRFailoverTests(SharedClusters clusters)
{
    static readonly ActorClusterClientOptions Patient = new() { RequestTimeout = TimeSpan.FromMinutes(1) };

    [Fact]
    public Task Clients_receive_every_message_once_and_in_order_when_the_node_of_the_hub_is_killed() =>
        KillNodeOfHubAsync((services, seeds) => services.AddActorClusterClient(seeds, Patient));

    [LongFact(ApplicationNodeTests.Variable)]
    public Task Clients_of_application_nodes_receive_every_message_once_and_in_order_when_the_node_of_the_hub_is_killed() =>
        KillNodeOfHubAsync((services, seeds) => services.AddActorCluster(
            node => (node.Storage, node.Seeds, node.RequestTimeout) = (false, [.. seeds], Patient.RequestTimeout)));

    async Task KillNodeOfHubAsync(Action<IServiceCollection, IEnumerable<string>> addCluster)
    {
        var cluster = await clusters.GetAsync(16);
        await using var client = await ActorClusterClient.ConnectAsync(cluster.Addresses, Patient);
        await using var sender = await HubServer.StartAsync(AddCluster, options => options.ServerTimeout = TimeSpan.FromMinutes(1));
        await using var other = await HubServer.StartAsync(AddCluster);
        await using var near = await ChatClient.ConnectAsync(sender);
        await using var far = await ChatClient.ConnectAsync(other, messagePack: true);
        var result = new TaskCompletionSource<int>();
        far.Connection.On("think", () => result.Task);
        var request = sender.Clients.Client(far.Id).InvokeAsync<int>("think", Soon);

        var (sent, last) = (0, int.MaxValue);
        var sending = Task.Run(async () =>
        {
            for (; sent < Volatile.Read(ref last); sent += 10)
                await Task.WhenAll(Enumerable.Range(sent, 10).Select(i => sender.Clients.Group("lobby").SendAsync("say", $"{i}")));
        });
        await UntilAsync(() => sent >= 200 || sending.IsCompleted);
        var log = await client.Admin.WhereAsync("signalr", typeof(ChatHub).FullName!);
        cluster.Kill(cluster.Nodes.Single(node => node.Name == log.Located.Node));
        Volatile.Write(ref last, sent + 200);
        await sending;
        await other.Clients.All.SendAsync("say", "end");
        result.SetResult(42);

        var expected = Enumerable.Range(0, sent).Select(i => $"{i}").ToList();
        Assert.Equal(expected, await near.ReadUntilAsync());
        Assert.Equal(expected, await far.ReadUntilAsync());
        Assert.Equal(42, await request);

        void AddCluster(IServiceCollection services) => addCluster(services, cluster.Addresses);
    }
}
