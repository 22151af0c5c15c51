using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Mailbox;
using Proto.Remote;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Remoting.Tests;

public sealed class EndedEndpointTests
{
    [Fact]
    public async Task A_request_whose_endpoint_ends_between_being_found_and_being_used_has_an_unknown_outcome() =>
        Assert.IsType<UnknownOutcomeException>(await RequestThroughEndedEndpointAsync(failsToConnectFirst: false));

    [Fact]
    public async Task Such_a_request_is_undelivered_if_the_endpoint_has_ended_because_it_could_not_connect() =>
        Assert.IsAssignableFrom<DeadLetterException>(await RequestThroughEndedEndpointAsync(failsToConnectFirst: true));

    [Fact]
    public async Task A_client_gets_responses_again_after_one_of_its_two_connections_to_a_node_has_ended()
    {
        await using var node = await TestNode.StartAsync(config => config.WithClientFilter(_ => true));
        await using var relay = new Relay(node.System.GetAddress().Port);
        await using var client = await TestNode.StartClientAsync();
        var echo = node.Of(node.SpawnEcho().Id);
        var (inbox, ends) = (node.SpawnInbox("inbox", out _), node.Events<EndpointTerminatedEvent>());
        Assert.Equal(1, await client.AskAsync(echo, 1));
        client.System.Root.Send(PID.FromAddress(relay.Address, "inbox"), new Int64Value());
        await inbox.ReadAsync(TestNode.Soon());

        relay.Swallow();
        relay.Cut();

        await ends.ReadAsync(TestNode.Soon());
        for (var number = 2; number < 10; number++) Assert.Equal(number, await client.AskUntilAnsweredAsync(echo, number));
    }

    static async Task<Exception?> RequestThroughEndedEndpointAsync(bool failsToConnectFirst)
    {
        var address = Ports.TakeAddress();
        await using var system = new ActorSystem(ActorSystemConfig.Setup().ForActorCluster());
        var found = new FoundTooEarly(system);
        system.ProcessRegistry.RegisterHostResolver(pid => pid.Id == "echo" ? found : null!); // Registered before Proto.Actor's own resolver.
        system.WithClientRemote(GrpcNetRemoteConfig.BindToLocalhost());
        await system.Remote().StartAsync();
        if (failsToConnectFirst) await RequestAsync("other");
        found.Endpoint = new ClientRemoteEndpoint(system, system.Remote().Config, address);
        await found.Endpoint.DisposeAsync();
        return await RequestAsync("echo");

        Task<Exception?> RequestAsync(string actor) =>
            Record.ExceptionAsync(() => system.Root.RequestAsync<Empty>(PID.FromAddress(address, actor), new Empty(), TestNode.Soon()));
    }

    /// <summary>Sends through a Proto.Remote endpoint without checking whether it has been closed.</summary>
    sealed class FoundTooEarly(ActorSystem system) : Process(system)
    {
        public IRemoteEndpoint Endpoint { get; set; } = null!;

        protected override void SendUserMessage(PID pid, object message) => Endpoint.SendMessage(pid, message);

        protected override void SendSystemMessage(PID pid, SystemMessage message) => Endpoint.SendMessage(pid, message);
    }
}
