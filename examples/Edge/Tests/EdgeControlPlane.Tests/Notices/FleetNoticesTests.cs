using System.Net;
using System.Threading.Channels;
using EdgeAgent.Tests.Fixture;
using MQTTnet;
using MQTTnet.Protocol;

namespace EdgeControlPlane.Tests;

/// <summary>Tests a control plane with a dedicated MQTT broker.</summary>
public sealed class FleetNoticesTests
{
    [Fact]
    public async Task A_rejected_connection_or_notice_degrades_readiness_until_the_broker_accepts_it()
    {
        var (connection, notice) = (MqttConnectReasonCode.NotAuthorized, MqttPubAckReasonCode.NotAuthorized);
        await using var broker = await TestBroker.StartAsync(heard: e => Task.FromResult(e.Response.ReasonCode = notice));
        broker.Server.ValidatingConnectionAsync += e => Task.FromResult(e.ReasonCode = connection);
        var plane = new ControlPlane { Settings = [$"--Notices:Mqtt={broker.Address}"] };
        await plane.InitializeAsync();
        await UntilAsync("Degraded");
        connection = MqttConnectReasonCode.Success;
        await UntilAsync("Healthy");

        await plane.CreateAsync<RegisteredNode>("/api/v1/nodes/register", new RegisterNode("edge-1", "tokyo"));
        await plane.UntilListedAsync("tokyo");
        await plane.CreateAsync<Schema>("/api/v1/schemas", new Schema(1, "up", "down"));
        await UntilAsync("Degraded");
        notice = MqttPubAckReasonCode.Success;
        await plane.CreateAsync<Schema>("/api/v1/schemas", new Schema(2, "up", "down"));
        await UntilAsync("Healthy");
        await plane.DisposeAsync();

        Task UntilAsync(string status) => Wait.UntilAsync(async () => await plane.Http.GetStringAsync("/ready") == status);
    }

    [Fact]
    public async Task Nodes_are_notified_of_changes_including_those_during_a_broker_outage()
    {
        var broker = await TestBroker.StartAsync();
        await broker.DisposeAsync();
        var plane = new ControlPlane { Settings = [$"--Notices:Mqtt={broker.Address}"] };
        await plane.InitializeAsync();
        var (node, _) = await plane.SendAsync<RegisteredNode>(
            HttpMethod.Post, "/api/v1/nodes/register", new RegisterNode("edge-1", "tokyo"), expected: HttpStatusCode.Created);
        await plane.SendAsync<Schema>(HttpMethod.Post, "/api/v1/schemas", new Schema(1, "up", "down"), expected: HttpStatusCode.Created);

        await plane.UntilListedAsync("tokyo");
        var heard = Channel.CreateUnbounded<(string Topic, string Revision)>();
        await using var again = await TestBroker.StartAsync(
            broker.Address.Port, e => heard.Writer.WriteAsync((e.ApplicationMessage.Topic, e.ApplicationMessage.ConvertPayloadToString())).AsTask());
        await HearAsync(("deployments", "1"), ("routes", "1"));
        await plane.SendAsync<Schema>(HttpMethod.Post, "/api/v1/schemas", new Schema(2, "up", "down"), expected: HttpStatusCode.Created);
        await HearAsync(("deployments", "2"));

        // The lock is lost while the broker is available.
        (await plane.SendAsync(HttpMethod.Delete, "/cluster/v1/kv/edge/notices")).EnsureSuccessStatusCode();
        await HearAsync(("deployments", "2"), ("routes", "2"));
        await plane.DisposeAsync();

        async Task HearAsync(params (string Topic, string Revision)[] expected)
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(90));
            foreach (var (topic, revision) in expected)
                Assert.Equal(($"edge/{topic}/{node.Id}", revision), await heard.Reader.ReadAsync(patience.Token));
        }
    }
}
