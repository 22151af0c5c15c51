using ActorCluster;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using NATS.Net;

namespace Ingestion;

/// <summary>
/// Copies a JetStream stream into the topic, exactly once. The topic stores the stream's sequence number, so nothing is acknowledged to the broker.
/// Every node runs this service, and the shards ignore what another node has already published.
/// </summary>
sealed partial class JetStreamConsumer(IGrainCaller grains, IngestionWarning warning, IConfiguration configuration, ILogger<JetStreamConsumer> logger)
    : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await using var nats = new NatsClient(configuration["Nats"] ?? throw new InvalidOperationException("The setting Nats is missing."));
        while (true)
        {
            try
            {
                var reader = await JetStreamReader.OpenAsync(nats.CreateJetStreamContext(), grains, stoppingToken);
                await reader.RunAsync(onProgress: () => warning.Problem = null, stoppingToken);
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                // An exception that escaped would stop the node, and the same message would stop every other node too.
                if (warning.Problem != e.Message) LogInterrupted(e);
                warning.Problem = e.Message;
            }

            await Task.Delay(TimeSpan.FromSeconds(1), stoppingToken);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Ingestion was interrupted, and is retried from the stored offset")]
    partial void LogInterrupted(Exception error);
}

/// <summary>Shows in the node's health, metrics and <c>actorctl status</c> why nothing is ingested.</summary>
sealed class IngestionWarning : INodeWarning
{
    public string Name => "ingestion_stopped";

    public string? Problem { get; set; }
}
