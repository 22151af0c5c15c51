using ActorCluster.Calls;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using Google.Protobuf.Reflection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Client;

/// <summary>The options of a cluster client.</summary>
public sealed record ActorClusterClientOptions
{
    /// <summary>Gets the name of the cluster in the client's own messages and metrics.</summary>
    public string ClusterName { get; init; } = "actorcluster";

    /// <summary>
    /// Gets the client's certificate, its key and the cluster's certificate authority, if the cluster has its own. Renewed files are used for new
    /// connections. Set <see cref="TlsFiles.PeerName"/> to the nodes' <c>TlsMemberName</c> if they have one.
    /// </summary>
    public TlsFiles? Tls { get; init; }

    /// <summary>
    /// Gets the addresses (host:port) to use for nodes whose own address this process cannot reach, for example when containers publish their ports
    /// on another machine: <c>["n1:4050"] = "localhost:4051"</c>. Seeds can use either form.
    /// </summary>
    public IReadOnlyDictionary<string, string> Via { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Gets the access token, or null for none (see docs/guides/security.md). If the cluster has a secret, its tokens make the client use TLS, and
    /// verify each node before the token is sent.
    /// </summary>
    public string? Token { get; init; }

    /// <summary>
    /// Gets the timeout of a request, unless its cancellation token ends it earlier. It should be long enough to outlast an election.
    /// </summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets how long to wait for a node's response before the request is retried on the same node or another one. The request still takes effect only
    /// once.
    /// </summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Gets the maximum number of requests in flight to one partition. Further requests wait. If busy grains hold these slots, a quarter
    /// more are available for other grains and keys. The value can be at most 4096, which is the partition's limit for one session.
    /// </summary>
    public int MaxInFlightPerPartition { get; init; } = 1024;

    /// <summary>Gets the maximum number of cached grain locations. Beyond it, cached locations are dropped and looked up again.</summary>
    public int MaxCachedLocations { get; init; } = 100_000;

    /// <summary>
    /// Gets the maximum number of membership changes that are buffered for a slow reader of a watch. If the buffer overflows, the watch ends.
    /// </summary>
    public int MaxPendingChanges { get; init; } = 1024;

    /// <summary>Gets the label of this client's sessions in the cluster's session lists.</summary>
    public string Label { get; init; } = "client";

    /// <summary>
    /// Gets further protobuf files of the messages that <see cref="ActorClusterClient.Cluster"/> and the client's actors receive. The client finds
    /// those of the entry assembly and its references, and those of the messages that it sends or expects.
    /// </summary>
    public IReadOnlyList<FileDescriptor> Messages { get; init; } = [];

    /// <summary>
    /// Gets the classes and records that <see cref="ActorClusterClient.Cluster"/> and the client's actors receive as JSON. A base class or an
    /// interface stands for the types in its assembly that derive from it. The client adds the types that it sends or asks for, and
    /// rejects all others, so list those that it subscribes to or requests as <see cref="object"/>.
    /// </summary>
    public IReadOnlyList<Type> MessageTypes { get; init; } = [];

    /// <summary>
    /// Gets the filters for the client's grain calls. The first one is the outermost. In a hosted application, the filters from the service container
    /// follow them.
    /// </summary>
    public IReadOnlyList<IOutgoingGrainFilter> Filters { get; init; } = [];

    /// <summary>Gets the provider of the client's clocks and timers.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Gets the client's logger factory. By default, nothing is logged.</summary>
    public ILoggerFactory Logs { get; init; } = NullLoggerFactory.Instance;

    /// <summary>
    /// Gets whether a grain call throws the grain's own <c>System</c> or <c>Microsoft</c> exception, and whether calls to grains, keys,
    /// tables and topics throw <see cref="OperationCanceledException"/> for a canceled token, instead of a
    /// <see cref="Protocol.RequestFailedException"/>.
    /// </summary>
    public bool OriginalExceptions { get; init; }

    /// <summary>Returns a description that omits the token, which must never appear in a log.</summary>
    public override string ToString() =>
        $"{nameof(ActorClusterClientOptions)} {{ {nameof(Label)} = {Label}, {nameof(ClusterName)} = {ClusterName} }}";

    /// <summary>Gets whether a node that waits for the upgrade of other members counts as connected. It serves only admin requests.</summary>
    internal bool ConnectsDuringUpgrade { get; init; }

    internal Func<string, string>? AddressMap => Via.Count == 0 ? null : address => Via.GetValueOrDefault(address, address);

    internal CallOptions ForCalls(ulong owner) => new()
    {
        RequestTimeout = RequestTimeout,
        AttemptTimeout = AttemptTimeout,
        MaxInFlight = int.MaxValue,
        MaxInFlightPerSession = MaxInFlightPerPartition,
        MaxRetryPause = TimeSpan.FromMilliseconds(250),
        WaitsForRoom = true,
        Label = Label,
        Owner = owner,
    };

    /// <exception cref="ArgumentOutOfRangeException">A setting is out of range. The message names the setting and the allowed values.</exception>
    internal void ThrowIfWrong()
    {
        Positive(RequestTimeout, nameof(RequestTimeout));
        Positive(AttemptTimeout, nameof(AttemptTimeout));
        Within(MaxInFlightPerPartition, 1, 4096, nameof(MaxInFlightPerPartition));
        Within(MaxCachedLocations, 1, 100_000_000, nameof(MaxCachedLocations));
        Within(MaxPendingChanges, 1, 1_000_000, nameof(MaxPendingChanges));
        if (Token is not null && Presentation.IsDamaged(Token)) throw new ArgumentException($"Token is damaged; expected {Presentation.Shape}");
        foreach (var (node, place) in Via)
            if (!HostPort.TryParse(node, out _) || !HostPort.TryParse(place, out _))
                throw new ArgumentException($"Via maps {Printable.Of(node)} to {Printable.Of(place)}; expected host:port for both");
    }

    static void Positive(TimeSpan value, string name)
    {
        if (value <= TimeSpan.Zero || value > TimeSpan.FromDays(1))
            throw new ArgumentOutOfRangeException(name, value, $"{name} must be above zero and at most a day");
    }

    static void Within(int value, int least, int most, string name)
    {
        if (value < least || value > most) throw new ArgumentOutOfRangeException(name, value, $"{name} must be {least} to {most}");
    }
}
