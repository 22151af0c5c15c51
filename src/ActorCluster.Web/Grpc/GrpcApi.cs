using System.Text;
using System.Text.Json;
using ActorCluster.Calls;
using ActorCluster.Links;
using ActorCluster.Links.Access;
using ActorCluster.Links.Http;
using ActorCluster.Protocol;
using ActorCluster.Web.Admin;
using ActorCluster.Web.Keys;
using ActorCluster.Web.Tables;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Web.Grpc;

/// <summary>The node settings that the gRPC API uses.</summary>
/// <param name="NodeName">The name of the node.</param>
/// <param name="RequestTimeout">The timeout of a call that has no deadline.</param>
/// <param name="Memory">The node's memory budget.</param>
/// <param name="Guard">Authenticates callers by token, or null to allow every caller that reaches the API.</param>
sealed record GrpcApiSettings(string NodeName, TimeSpan RequestTimeout, MemoryBudget Memory, AccessGuard? Guard)
{
    /// <summary>Gets the policy for calls from web pages, such as gRPC-Web calls. It applies only without tokens.</summary>
    public OriginPolicy Origins { get; init; } = new([]);
}

/// <summary>
/// A node's gRPC API (protos/actorcluster/v1/api.proto), served on the cluster port or by an application's server. This class holds what all its
/// services share: authorization, deadlines, limits and error handling. It is thread-safe.
/// </summary>
sealed partial class GrpcApi
{
    const int MostStreams = WebLimits.GrpcStreams;

    /// <summary>How long before the caller's deadline a call times out, so that the caller still receives the response with its outcome.</summary>
    static readonly TimeSpan ResponseMargin = TimeSpan.FromMilliseconds(2 * DeadlineTokens.GranularityMs);

    static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(Deadlines.MaxDeadlineMs);

    readonly AccessGuard? _guard;
    readonly OriginPolicy _origins;
    readonly TimeSpan _defaultTimeout;
    readonly MemoryShare _bodies;
    readonly DeadlineTokens _deadlines;
    readonly ILogger _log;
    int _streams;

    public GrpcApi(GrpcApiSettings settings, IKvOperations node, IAdminQueries admin, TimeProvider time, ILoggerFactory logs)
    {
        (_guard, _defaultTimeout, _bodies, Node, Admin, Time) = (settings.Guard, settings.RequestTimeout, settings.Memory.Bodies, node, admin, time);
        _origins = settings.Origins;
        Memory = settings.Memory;
        _deadlines = new DeadlineTokens(time);
        _log = logs.CreateLogger("grpc");
        Health = new NodeHealth(settings.NodeName, admin);
    }

    internal IKvOperations Node { get; }

    internal IAdminQueries Admin { get; }

    internal NodeHealth Health { get; }

    internal TimeProvider Time { get; }

    internal MemoryBudget Memory { get; }

    /// <summary>Adds what the services need on the cluster port, whose server has nothing else from the application.</summary>
    public void AddTo(IServiceCollection services)
    {
        services.AddSingleton(this).AddSingleton(new ServedServices(HasStream: true));
        // A service that is not registered is constructed for each call.
        services.AddSingleton<KeysService>().AddSingleton<TablesService>().AddSingleton<GrainsService>();
        var grpc = services.AddGrpc();
        Limit<KeysService>();
        Limit<TablesService>();
        Limit<GrainsService>();
        Limit<GrainQueriesService>();
        Limit<ClusterService>();
        Limit<GrainRepairService>();
        Limit<DeadLettersService>();
        Limit<HealthService>();
        Limit<ReflectionService>();
        Limit<LegacyReflectionService>();

        void Limit<T>() where T : class => grpc.AddServiceOptions<T>(static options => options.MaxReceiveMessageSize = WebLimits.GrpcMessageBytes);
    }

    /// <summary>Maps the services, which get a <see cref="GrpcApi"/> from the container.</summary>
    /// <param name="routes">The server's route builder.</param>
    /// <param name="healthAndReflection">Whether to also map the standard services. A server can have only one of each.</param>
    public static void Map(IEndpointRouteBuilder routes, bool healthAndReflection)
    {
        routes.MapGrpcService<KeysService>().Add(HttpMemory.HoldUntilSent);
        routes.MapGrpcService<TablesService>().Add(HttpMemory.HoldUntilSent);
        routes.MapGrpcService<GrainsService>().Add(HttpMemory.HoldUntilSent);
        routes.MapGrpcService<GrainQueriesService>().Add(HttpMemory.HoldUntilSent);
        routes.MapGrpcService<ClusterService>().Add(HttpMemory.HoldUntilSent);
        routes.MapGrpcService<GrainRepairService>().Add(HttpMemory.HoldUntilSent);
        routes.MapGrpcService<DeadLettersService>().Add(HttpMemory.HoldUntilSent);
        if (!healthAndReflection) return;
        routes.MapGrpcService<HealthService>();
        routes.MapGrpcService<ReflectionService>();
        routes.MapGrpcService<LegacyReflectionService>();
    }

    /// <summary>
    /// Maps the services lazily on a node's own server. They are built on the first call, because that takes a large fraction of a second of CPU time
    /// and many nodes never receive a call.
    /// </summary>
    public static void MapLater(IEndpointRouteBuilder routes)
    {
        var services = new Lazy<MappedServices>(() => new MappedServices(routes.CreateApplicationBuilder()));
        RequestDelegate invoke = http => services.Value.InvokeAsync(http);
        routes.MapPost("/actorcluster.v1.{service}/{method}", invoke);
        routes.MapPost("/grpc.{service}/{method}", invoke);
    }

    internal static Exception Starting() => GrpcErrors.Of(Failures.NotExecuted(ErrorCode.NotAMember, "this node is starting"));

    /// <summary>Executes a read-only call.</summary>
    internal Task<T> ReadAsync<T>(IMessage request, ServerCallContext context, Func<CancellationToken, Task<T>> execute) =>
        AnswerAsync(request, context, isWrite: false, _defaultTimeout, execute, static (read, _, ct) => read(ct));

    /// <summary>Executes a read whose result depends on the caller.</summary>
    internal Task<T> ReadAsync<T>(IMessage request, ServerCallContext context, Func<Caller?, CancellationToken, Task<T>> execute) =>
        AnswerAsync(request, context, isWrite: false, _defaultTimeout, execute, static (read, caller, ct) => read(caller, ct));

    /// <summary>Executes a call that may write.</summary>
    /// <param name="request">The request, which counts against the memory budget while it is in flight.</param>
    /// <param name="context">The call context.</param>
    /// <param name="execute">Executes the request before the deadline.</param>
    /// <param name="wait">How long the call may wait for its turn, in addition to the default timeout.</param>
    internal Task<T> WriteAsync<T>(IMessage request, ServerCallContext context, Func<CancellationToken, Task<T>> execute, TimeSpan wait = default) =>
        AnswerAsync(request, context, isWrite: true, _defaultTimeout + wait, execute, static (write, _, ct) => write(ct));

    /// <inheritdoc cref="WriteAsync{T}(IMessage, ServerCallContext, Func{CancellationToken, Task{T}}, TimeSpan)"/>
    internal Task<T> WriteAsync<T>(
        IMessage request, ServerCallContext context, Func<Caller?, CancellationToken, Task<T>> execute, TimeSpan wait = default) =>
        AnswerAsync(request, context, isWrite: true, _defaultTimeout + wait, execute, static (write, caller, ct) => write(caller, ct));

    /// <summary>Executes a streaming call, which lasts as long as the caller stays connected and authorized.</summary>
    /// <param name="request">The request to authorize, or null to allow any caller.</param>
    /// <param name="context">The call context.</param>
    /// <param name="writeStream">Writes the stream until it is canceled.</param>
    internal async Task FollowAsync(IMessage? request, ServerCallContext context, Func<CancellationToken, Task> writeStream)
    {
        var ended = (request is null ? null : await EnterAsync(request, context).ConfigureAwait(false))?.Ended ?? default;
        var closing = context.GetHttpContext().Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, closing, ended);
        try
        {
            if (Interlocked.Increment(ref _streams) > MostStreams)
                throw GrpcErrors.Of(Failures.NotExecuted(ErrorCode.Overloaded, $"stream limit ({MostStreams}) reached; retry on another node"));
            await writeStream(end.Token).ConfigureAwait(false);
        }
        catch (Exception) when (end.IsCancellationRequested)
        {
            // This is the normal end of a stream. A caller that has disconnected does not see the status.
            throw GrpcErrors.Of(ended.IsCancellationRequested
                ? Failures.NotExecuted(ErrorCode.UnknownCaller, "the token is no longer valid")
                : Failures.NotExecuted(ErrorCode.NodeStopping, "this node is closing the connection; resume on another node"));
        }
        catch (Exception e) when (e is not RpcException)
        {
            throw GrpcErrors.Of(FailureOf(e, isWrite: false, context.Method));
        }
        finally
        {
            Interlocked.Decrement(ref _streams);
        }
    }

    /// <summary>Returns how long a call may take from now on.</summary>
    internal TimeSpan TimeoutOf(ServerCallContext context) => TimeoutOf(context, _defaultTimeout);

    /// <summary>Reserves the memory for parsing a request's JSON fields until the call ends.</summary>
    internal void ReserveParsed(ServerCallContext context, params ReadOnlySpan<string?> fields)
    {
        var bytes = 0L;
        foreach (var json in fields) bytes += JsonCost.OfPlain(Encoding.UTF8.GetBytes(json ?? ""));
        if (HttpMemory.Reserve(context.GetHttpContext(), Memory.Parsed, bytes) is { } refusal) throw GrpcErrors.Of(refusal);
    }

    /// <returns>The authenticated caller, or null if the node does not require tokens.</returns>
    /// <exception cref="RpcException">The caller is not authenticated or not authorized.</exception>
    async ValueTask<Caller?> EnterAsync(IMessage request, ServerCallContext context)
    {
        var http = context.GetHttpContext();

        // A browser sends Origin with every gRPC-Web call, so other clients may use any host name.
        if (_guard is null or { IsInsecure: true } && http.Request.Headers.Origin.Count > 0 && _origins.Check(http) is { } reason)
            throw GrpcErrors.Of(Failures.NotExecuted(ErrorCode.Refused, reason));
        if (_guard is null) return null;

        var credential = Credential.OfHeader(http.Request.Headers.Authorization);
        await _guard.PrepareAsync(credential).ConfigureAwait(false);
        var admission = _guard.Enter(credential, http.Connection);
        http.Features.Set(admission.Caller);
        return admission.Refusal(GrpcRights.Of(request)) is { } refusal ? throw GrpcErrors.Of(refusal) : admission.Caller;
    }

    async Task<T> AnswerAsync<TState, T>(
        IMessage request, ServerCallContext context, bool isWrite, TimeSpan usual, TState state,
        Func<TState, Caller?, CancellationToken, Task<T>> execute)
    {
        var caller = await EnterAsync(request, context).ConfigureAwait(false);
        var deadline = _deadlines.After(TimeoutOf(context, usual));
        var bytes = isWrite ? request.CalculateSize() : 0;
        if (isWrite && !_bodies.TryTake(bytes)) throw GrpcErrors.Of(_bodies.Refusal());
        try
        {
            var reply = await execute(state, caller, deadline).ConfigureAwait(false);
            if (reply is IMessage message) Reserve(context, message, isWrite);
            return reply;
        }
        catch (OperationCanceledException e) when (deadline.IsCancellationRequested && e.InnerException is not KeyCallException)
        {
            throw GrpcErrors.Of(isWrite
                ? Failures.Unknown(ErrorCode.DeadlineExceeded, "no response before the deadline; the request may or may not have been executed")
                : Failures.NotExecuted(ErrorCode.DeadlineExceeded, "no response before the deadline"));
        }
        catch (Exception e) when (e is not RpcException)
        {
            throw GrpcErrors.Of(FailureOf(e, isWrite, context.Method));
        }
        finally
        {
            if (isWrite) _bodies.Give(bytes);
        }
    }

    /// <summary>Counts a reply and its serialized copy until the client has read it. Operators keep their view of the cluster regardless.</summary>
    void Reserve(ServerCallContext context, IMessage reply, bool isWrite)
    {
        if (context.Method.StartsWith("/actorcluster.v1.Cluster/", StringComparison.Ordinal)) return;
        var refusal = HttpMemory.Reserve(context.GetHttpContext(), isWrite ? Memory.Parsed : Memory.Responses, 2L * reply.CalculateSize());
        if (refusal is not null) throw GrpcErrors.Of(isWrite ? ResponseBuffer.AfterWrite(refusal) : refusal);
    }

    TimeSpan TimeoutOf(ServerCallContext context, TimeSpan usual)
    {
        if (context.Deadline == DateTime.MaxValue) return usual;
        var left = context.Deadline - Time.GetUtcNow().UtcDateTime;
        if (left > Longest) return Longest;
        return left > 2 * ResponseMargin ? left - ResponseMargin : left > TimeSpan.Zero ? left / 2 : TimeSpan.Zero;
    }

    Failure FailureOf(Exception error, bool isWrite, string method)
    {
        if (RequestFailedException.Find(error) is KeyCallException call) return call.Failure;
        if (error is JsonException) return Failures.NotExecuted(ErrorCode.MalformedJson, error.Message);
        if (TableFailures.Of(error) is { } known) return known;
        LogFailed(error, method);
        var message = $"{error.GetType().Name}: {error.Message}";
        return isWrite ? Failures.Unknown(ErrorCode.Internal, message) : Failures.NotExecuted(ErrorCode.Internal, message);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Method} failed")]
    partial void LogFailed(Exception error, string method);
}
