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
