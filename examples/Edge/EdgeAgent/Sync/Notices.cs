using Edge.Contracts;
using Microsoft.Extensions.Options;
using MQTTnet;
using MQTTnet.Exceptions;

namespace EdgeAgent.Sync;

/// <summary>
/// Listens for the control plane's MQTT notifications and requests a plan immediately instead of at the next heartbeat. Notifications carry no
/// essential data, so a broker outage only delays updates.
/// </summary>
public sealed class Notices(SyncLoop loop, Backoff backoff, IOptions<AgentOptions> settings, TimeProvider time, ILogger<Notices> logger)
    : BackgroundService
{
    volatile string? _error;

    /// <summary>Gets why the node receives no notices, or null if it receives them or has no broker.</summary>
    public string? Error => _error;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (settings.Value.Mqtt is not { } broker) return;
        var node = await loop.Registered.WaitAsync(stoppingToken);
        for (var failures = 1; !stoppingToken.IsCancellationRequested; failures++)
        {
            try
            {
                _error = await ListenAsync(broker, node, () => (failures, _error) = (0, null), stoppingToken);
            }
            catch (Exception e) when (e is MqttCommunicationException or OperationCanceledException && !stoppingToken.IsCancellationRequested)
            {
                _error = e.Message;
            }

            logger.LogWarning("cannot receive notices from {Broker}: {Failure}", broker.Host, _error);
            await Task.Delay(backoff.Wait(Math.Max(failures, 1), Random.Shared.NextDouble()), time, stoppingToken);
        }
    }

    /// <summary>Receives notices until the connection ends or a subscription is rejected, and returns the reason.</summary>
    async Task<string> ListenAsync(Uri broker, string node, Action subscribed, CancellationToken ct)
    {
        var ended = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var client = new MqttClientFactory().CreateMqttClient();
        client.DisconnectedAsync += e => Task.FromResult(ended.TrySetResult($"The connection to the broker ended: {e.Reason}"));
        client.ApplicationMessageReceivedAsync += _ =>
        {
            loop.AskForPlan();
            return Task.CompletedTask;
        };
        await MqttBroker.ConnectAsync(client, broker, ct);
        var topics = new MqttClientSubscribeOptionsBuilder().WithTopicFilter($"edge/deployments/{node}").WithTopicFilter($"edge/routes/{node}");
        var results = (await client.SubscribeAsync(topics.Build(), ct)).Items;
        if (results.FirstOrDefault(result => result.ResultCode > MqttClientSubscribeResultCode.GrantedQoS2) is { } rejected)
            return $"The broker rejected the subscription to {rejected.TopicFilter.Topic}: {rejected.ResultCode}";
        subscribed();
        loop.AskForPlan(); // The node may have missed notices while it was not subscribed.
        return await ended.Task.WaitAsync(ct);
    }
}
