using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Cluster.Tests;

public class HostingTests
{
    [Fact]
    public async Task An_application_hosts_plain_virtual_actors_too()
    {
        var echo = new ClusterKind("echo", Props.FromFunc(context =>
        {
            if (context.Message is StringValue said) context.Respond(said);
            return Task.CompletedTask;
        }));
        await using var cluster = await new ClusterBuilder().InMemory().Partitions(1).DefaultTimeouts()
            .HostedAfter(services => services.AddActorCluster(_ => { }, kinds: null, plainKinds: [echo])).StartAsync();
        Assert.Equal("hello", (await cluster.Node.Cluster.RequestAsync<StringValue>("x", "echo", new StringValue { Value = "hello" }, Soon)).Value);
    }
}
