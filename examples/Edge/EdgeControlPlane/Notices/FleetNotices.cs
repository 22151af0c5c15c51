using System.Text.Json;
using ActorCluster.Calls;
using ActorCluster.Protocol;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using MQTTnet;
using MQTTnet.Exceptions;
using MQTTnet.Protocol;

namespace EdgeControlPlane;

/// <summary>The <c>Notices</c> configuration section.</summary>
public sealed class NoticeOptions
{
    /// <summary>
    /// The MQTT broker (mqtt://host:1883 or mqtts://…). If null, no notifications are sent and nodes learn of changes at their next heartbeat.
    /// </summary>
    public Uri? Mqtt { get; set; }
}

/// <summary>
/// Notifies nodes of fleet changes over MQTT, so that they request a plan immediately: <c>edge/deployments/{node}</c> for each new revision, and
/// <c>edge/routes/{node}</c> when the routes changed. Notifications carry no essential data, so a broker outage only delays updates. Only the control
/// plane node that holds the lock publishes them.
/// </summary>
public sealed class FleetNotices(
    ClusterNode node, IGrainCaller grains, IOptions<NoticeOptions> settings, TimeProvider time, ILogger<FleetNotices> logger)
    : BackgroundService, IHealthCheck
{
    const string LockName = "edge/notices";

    /// <summary>The number of unacknowledged notices. Mosquitto allows 20 by default.</summary>
    const int MaxInFlight = 10;

    static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);
    static readonly TimeSpan LockedFor = TimeSpan.FromSeconds(10);
    static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(500);
    static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    /// <summary>Why this node's last attempt to send notices failed, or null.</summary>
    volatile string? _error;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(_error is { } error ? HealthCheckResult.Degraded(error) : HealthCheckResult.Healthy());

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (settings.Value.Mqtt is not { } broker) return;
        await node.Joined.WaitAsync(stoppingToken);
        for (var wait = ShortestWait; !stoppingToken.IsCancellationRequested; wait = wait * 2 < LongestWait ? wait * 2 : LongestWait)
        {
            try
            {
                await using var held = await LockAsync(stoppingToken);
                using var end = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, held.Lost);
                using var client = new MqttClientFactory().CreateMqttClient();
                await MqttBroker.ConnectAsync(client, broker, end.Token);
                wait = ShortestWait;
                await FollowAsync(client, end.Token);
            }
            catch (Exception e) when (e is MqttCommunicationException or RequestFailedException or OperationCanceledException
                && !stoppingToken.IsCancellationRequested)
            {
                if (e is MqttCommunicationException) _error = e.Message;
                logger.LogWarning("cannot publish notices to {Broker}: {Failure}; retrying in {Wait}", broker.Host, e.Message, wait);
            }

            await Task.Delay(wait, time, stoppingToken);
        }
    }

    async Task<KeyLock> LockAsync(CancellationToken ct)
    {
        if (await node.Kv.TryLockAsync(LockName, LockedFor, TimeSpan.Zero, node.Name, ct) is { } held) return held;
        _error = null; // Another node sends the notices now and reports its own failures.
        return await node.Kv.LockAsync(LockName, LockedFor, node.Name, ct);
    }

    /// <summary>Changes that were made while no node could publish are announced first.</summary>
    async Task FollowAsync(IMqttClient client, CancellationToken ct)
    {
        var (told, routes) = (-1L, "");
        while (client.IsConnected)
        {
            var revision = await grains.TheFleet().Revision();
            if (revision != told)
            {
                var now = JsonSerializer.Serialize(await grains.TheFleet().Routes());
                await TellAsync(client, revision, now != routes ? ["deployments", "routes"] : ["deployments"], ct);
                (told, routes) = (revision, now);
            }

            await Task.Delay(LookEvery, time, ct);
        }

        throw new MqttCommunicationException("The broker closed the connection");
    }

    async Task TellAsync(IMqttClient client, long revision, string[] topics, CancellationToken ct)
    {
        var reachable = grains.AllNodes().Where(there => there.Status != NodeStatus.Offline);
        var notices = reachable.SelectMany(there => topics.Select(topic => $"edge/{topic}/{there.Id}"));
        var (rejected, reason) = (0, "");
        await foreach (var batch in notices.Chunk(MaxInFlight).WithCancellation(ct))
        {
            // A broker reports a rejection only for messages that it has to acknowledge.
            var results = await Task.WhenAll(batch.Select(topic =>
                client.PublishStringAsync(topic, $"{revision}", MqttQualityOfServiceLevel.AtLeastOnce, cancellationToken: ct)));
            foreach (var (topic, result) in batch.Zip(results).Where(notice => !notice.Second.IsSuccess))
                (rejected, reason) = (rejected + 1, $"{topic}: {result.ReasonCode}");
        }

        // Rejected notices are not retried, because a retry would make all other nodes request a plan again.
        _error = rejected == 0 ? null : $"The broker rejected {rejected} notice(s) of revision {revision}, such as {reason}";
        if (_error is { } error) logger.LogWarning("{Failure}", error);
    }
}

public static class NoticeServices
{
    public static IServiceCollection AddNotices(this IServiceCollection services, IConfiguration section)
    {
        services.AddSingleton<FleetNotices>().AddHealthChecks().AddCheck<FleetNotices>("notices");
        return services.Configure<NoticeOptions>(section).AddHostedService(provider => provider.GetRequiredService<FleetNotices>());
    }
}
