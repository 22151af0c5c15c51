using System.Net;
using MQTTnet;
using MQTTnet.Server;

namespace EdgeAgent.Tests.Fixture;

/// <summary>An MQTT broker that a test owns.</summary>
sealed class TestBroker : IAsyncDisposable
{
    readonly MqttServer _server;

    TestBroker(int port)
    {
        Address = new Uri($"mqtt://127.0.0.1:{port}");
        var options = new MqttServerOptionsBuilder().WithDefaultEndpoint().WithDefaultEndpointPort(port)
            .WithDefaultEndpointBoundIPAddress(IPAddress.Loopback).WithDefaultEndpointBoundIPV6Address(IPAddress.None);
        _server = new MqttServerFactory().CreateMqttServer(options.Build());
    }

    public Uri Address { get; }

    /// <summary>Gets the server, whose events let a test reject connections and subscriptions.</summary>
    public MqttServer Server => _server;

    /// <param name="port">The port, or null for any free port.</param>
    /// <param name="heard">Receives every published message from the start.</param>
    public static async Task<TestBroker> StartAsync(int? port = null, Func<InterceptingPublishEventArgs, Task>? heard = null)
    {
        var broker = new TestBroker(port ?? Ports.Take());
        if (heard is not null) broker._server.InterceptingPublishAsync += heard;
        await broker._server.StartAsync();
        return broker;
    }

    public Task PublishAsync(string topic) =>
        _server.InjectApplicationMessage(new InjectedMqttApplicationMessage(new MqttApplicationMessageBuilder().WithTopic(topic).Build()));

    public async ValueTask DisposeAsync()
    {
        await _server.StopAsync();
        _server.Dispose();
    }
}
