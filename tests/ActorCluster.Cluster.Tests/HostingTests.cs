using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Cluster.Tests;

public class HostingTests
{
    [Fact]
    public async Task An_application_hosts_plain_virtual_actors_too()
    {
        var address = Ports.TakeAddress();
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddActorCluster(
            node =>
            {
                (node.Name, node.Listen, node.DataDirectory) = ("n1", address, ActorClusterOptions.InMemory);
                (node.Seeds, node.Expect, node.Partitions) = ([address], 1, 1);
            },
            kinds: null,
            plainKinds: [new ClusterKind("echo", Props.FromFunc(context =>
            {
                if (context.Message is StringValue said) context.Respond(said);
                return Task.CompletedTask;
            }))]);
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<ClusterNode>();
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await node.Joined.WaitAsync(patience.Token);
        Assert.Equal("hello", (await node.Cluster.RequestAsync<StringValue>("x", "echo", new StringValue { Value = "hello" }, patience.Token)).Value);
        await host.StopAsync();
    }
}
