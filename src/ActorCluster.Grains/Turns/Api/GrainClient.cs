using ActorCluster.Calls;
using ActorCluster.Calls.Observers;
using ActorCluster.Calls.Queries;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Calls replicated grains anywhere in the cluster from a node. Each call uses the node's session with the identity's partition, so it takes effect
/// once, however often it is retried. A call from a grain's handler is part of that turn: it ends at the turn's deadline, and the grains that wait
/// for it accept callbacks. This class is thread-safe.
/// </summary>
public sealed class GrainClient : IGrainCaller, IGrainQueryProvider, IObserverHost, IKindResolver
{
    static readonly GrainCallerProfile Profile = new(failure => new GrainCallException(failure), message => new InvalidOperationException(message))
    {
        UntypedToken = TokenRole.Deadline,
        TopicReaderToken = TokenRole.Deadline,
        MaxChain = Turn.MaxChain,
        JoinsTurns = true,
    };

    readonly GrainCaller _caller;
    readonly string _idempotencyKey;

    /// <summary>The node's clock.</summary>
    internal TimeProvider Time => _caller.Time;

    /// <summary>Gets or sets the hub through which the node's grains notify observers.</summary>
    internal ObserverHub? Observers { get; set; }

    ObserverRegistry? IObserverHost.Observers => Observers?.Local;

    static GrainClient() => TurnCaller.Current = () => Turn.Current?.Grain.Client;

    /// <summary>Creates a client without outgoing filters. Applications get their client from the node instead.</summary>
    /// <param name="caller">The partition caller that executes the calls.</param>
    internal GrainClient(PartitionCaller caller) : this(caller, null)
    {
    }

    internal GrainClient(PartitionCaller caller, OutgoingFilters? filters) : this(new GrainCaller(caller, filters, Profile), "")
    {
        _caller.ReferenceCaller = this;
    }

    GrainClient(GrainCaller caller, string idempotencyKey) => (_caller, _idempotencyKey) = (caller, idempotencyKey);

    /// <summary>Sets the caller that the references in replies use outside a turn.</summary>
    internal void BindReferencesTo(IGrainCaller caller) => _caller.ReferenceCaller = new TurnCaller(caller);

    internal GrainCaller Caller => _caller;

    string IKindResolver.HostedKindOf(string kind) => _caller.HostedKindOf(kind) ?? kind;

    /// <summary>Executes the calls of stateless workers on this node from now on.</summary>
    internal void UseWorkers(StatelessWorkers workers) => _caller.Workers = workers;

    /// <summary>Gets or sets the budget of this node for the arguments, batches and copies of states that its open streams keep.</summary>
    internal long StreamBytes { get; set; } = long.MaxValue;

    /// <inheritdoc cref="GrainCaller.DrainAsync"/>
    internal Task DrainAsync() => _caller.DrainAsync();

    /// <inheritdoc cref="IGrainCaller.Once"/>
    public GrainClient Once(string idempotencyKey) => new(_caller, idempotencyKey);

    IGrainCaller IGrainCaller.Once(string idempotencyKey) => Once(idempotencyKey);

    Task<GrainQueryResult> IGrainQueryProvider.QueryAsync(GrainQuerySpec query, string? after, CancellationToken ct) =>
        _caller.QueryAsync(query, after, ct);

    /// <inheritdoc/>
    public Task<T> RunTransactionAsync<T>(Func<Task<T>> block, CancellationToken ct = default) =>
        _caller.RunTransactionAsync(block, _idempotencyKey, ct);

    /// <summary>Calls a grain.</summary>
    /// <typeparam name="TReply">The type of the reply.</typeparam>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="message">The message to send.</param>
    /// <param name="ct">
    /// The deadline of the call. If the token cannot be canceled, the turn's deadline applies, or the node's <c>RequestTimeout</c> outside a handler.
    /// </param>
    /// <exception cref="GrainCallException">The call ended as <c>NotExecuted</c> or <c>Unknown</c>.</exception>
    public Task<TReply> CallAsync<TReply>(string kind, string identity, IMessage message, CancellationToken ct = default)
        where TReply : class, IMessage<TReply>, new() => _caller.CallAsync<TReply>(new GrainTarget(kind, identity, _idempotencyKey), message, ct);

    /// <inheritdoc/>
    /// <exception cref="GrainCallException">The call ended as <c>NotExecuted</c> or <c>Unknown</c>.</exception>
    public Task<TReply> CallAsync<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default) =>
        _caller.CallAsync(new GrainTarget(kind, identity, _idempotencyKey), method, message, ct);

    /// <summary>Calls a grain and returns any failure in the reply instead of throwing it.</summary>
    public ValueTask<GrainReply> ExecuteAsync(string kind, string identity, IMessage message, CancellationToken ct) =>
        ExecuteAsync(kind, identity, message.Descriptor.FullName, message, ProtobufRoundTrip.Write(message), awaitedMs: 0, isForReader: false, ct);

    /// <summary>Calls a method with a message that is already serialized, and returns any failure in the reply.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="method">The name of the method.</param>
    /// <param name="message">The message as filters see it.</param>
    /// <param name="bytes">The serialized message.</param>
    /// <param name="awaitedMs">How long the caller waits, or 0 if that is not known.</param>
    /// <param name="isForReader">Whether the caller may only read.</param>
    /// <param name="ct">The deadline.</param>
    internal ValueTask<GrainReply> ExecuteAsync(
        string kind, string identity, string method, object? message, ByteString bytes, uint awaitedMs, bool isForReader, CancellationToken ct) =>
        _caller.ExecuteAsync(new GrainTarget(kind, identity, _idempotencyKey), method, message, bytes, awaitedMs, isForReader, ct);
}
