using ActorCluster.DynamoDb;
using ActorCluster.DynamoDb.Signatures;
using ActorCluster.DynamoDb.Transfers;
using ActorCluster.Features;
using ActorCluster.Membership;
using Microsoft.Extensions.Logging;

[assembly: NodeFeature(typeof(DynamoDbFeature))]

namespace ActorCluster.DynamoDb;

/// <summary>Adds the DynamoDB endpoint to a node whose settings ask for it.</summary>
sealed partial class DynamoDbFeature : NodeFeature
{
    public override IEnumerable<OptionProblem> Validate(ActorClusterOptions options)
    {
        if (!string.IsNullOrEmpty(options.DynamoDb) && !HasOwnPort(options, options.DynamoDb))
            yield return new(
                nameof(options.DynamoDb),
                options.DynamoDb,
                "the host:port of the endpoint, e.g. 127.0.0.1:8000, with a different port from Listen and Http");
        if (!string.IsNullOrEmpty(options.DynamoDbKeys) && AccessKeys.Read(options.DynamoDbKeys, out var keysProblem) is null)
            yield return new(
                nameof(options.DynamoDbKeys), options.DynamoDbKeys, $"a file with an access key id and a secret on each line ({keysProblem})");
        if (!string.IsNullOrEmpty(options.DynamoDbS3) && S3Server.Read(options.DynamoDbS3, out var s3Problem) is null)
            yield return new(
                nameof(options.DynamoDbS3),
                options.DynamoDbS3,
                $"http(s)://host:port of an S3 server, with its keys in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY ({s3Problem})");
    }

    public override IEnumerable<Stage> Stages(FeatureContext node)
    {
        if (string.IsNullOrEmpty(node.Options.DynamoDb)) return [];
        var listener = new Listener(node, HostPort.Parse(node.Options.DynamoDb));
        return [new Stage("DynamoDB endpoint", listener.StartAsync, listener.StopAsync)];
    }

    static bool HasOwnPort(ActorClusterOptions options, string address) =>
        HostPort.TryParse(address, out var parsed) && (parsed.Port == 0 || (address != options.Listen && address != options.Http));

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} serves the Amazon DynamoDB API at {Address}")]
    static partial void LogDynamoDb(ILogger logger, string name, Uri address);

    sealed class Listener(FeatureContext context, HostPort address)
    {
        DynamoDbEndpoint? _endpoint;

        public async Task StartAsync()
        {
            var (node, options, setup) = (context.Node, context.Options, context.Setup);
            var keys = string.IsNullOrEmpty(options.DynamoDbKeys)
                ? null
                : AccessKeys.Read(options.DynamoDbKeys, out var problem) ?? throw new InvalidDataException($"{options.DynamoDbKeys}: {problem}");
            var s3 = string.IsNullOrEmpty(options.DynamoDbS3) ? null : S3Server.Read(options.DynamoDbS3, out _);
            var settings = new DynamoDbSettings(address, node.HttpTls, node.Memory, () => node.IsStopping, keys, s3, node.Access.Guard);
            _endpoint = new DynamoDbEndpoint(settings, node.Tables, setup.Time, setup.Loggers) { Origins = node.Access.EnforcedOrigins };
            await _endpoint.StartAsync(context.StartCanceled).ConfigureAwait(false);
            context.Endpoints[nameof(options.DynamoDb)] = _endpoint.Addresses[0];
            var logger = setup.Loggers.CreateLogger<ClusterNode>();
            foreach (var bound in _endpoint.Addresses) LogDynamoDb(logger, node.Name, bound);
        }

        /// <summary>Gives requests in flight a quarter of the shutdown timeout. The layers below need the rest.</summary>
        public async Task StopAsync()
        {
            if (_endpoint is null) return;
            using var timeout = new CancellationTokenSource(context.Options.ShutdownTimeout / 4, context.Setup.Time);
            await _endpoint.StopAsync(timeout.Token).ConfigureAwait(false);
            await _endpoint.DisposeAsync().ConfigureAwait(false);
        }
    }
}
