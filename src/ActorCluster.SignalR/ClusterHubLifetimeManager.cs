using System.Diagnostics.CodeAnalysis;
using ActorCluster.Client.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.SignalR;

/// <summary>
/// Connects one server's hub to the others. Sends and group changes are commands in one replicated log, and every server executes them in that order
/// on its own connections. Only a message for a single connection of this server bypasses the log.
/// </summary>
sealed class ClusterHubLifetimeManager<THub> : HubLifetimeManager<THub>, IDisposable where THub : Hub
{
    readonly CancellationTokenSource _stopping = new();
    readonly LocalConnections _connections = new();
    readonly ClientInvocations _invocations = new();
    readonly BackplaneOptions _options;
    readonly BackplaneDiagnostics _diagnostics;
    readonly HubCodec _codec;
    readonly HubLogReader _reader;
    readonly HubLogWriter _writer;
    readonly GroupChangeWriter _groups;
    readonly ResultRequester _requester;
    readonly ResultResponder _responder;

    public ClusterHubLifetimeManager(HubCodec<THub> codec, IOptions<BackplaneOptions> options, ILoggerFactory loggers, IServiceProvider services)
    {
        // The caller is resolved after the options, whose validation explains what to do if it is missing.
        var log = new HubLog(services.GetRequiredService<IGrainCaller>(), codec.HubName);
        var time = HostClock.Of(services);
        (_codec, _options) = (codec, options.Value);
        _diagnostics = new BackplaneDiagnostics(codec.HubName, loggers.CreateLogger("ActorCluster.SignalR"));
        _reader = new HubLogReader(log, Execute, () => _connections.CloseAll(CloseReason.Gap), _diagnostics, _stopping.Token);
        _writer = new HubLogWriter(log, _reader, _options.MaxSendBufferBytes, _stopping.Token);
        _groups = new GroupChangeWriter(_writer, _connections);
        _requester = new ResultRequester(_writer, _options.ServerTimeout, time);
        _responder = new ResultResponder(_invocations, _writer, _diagnostics, time);
    }

    public override Task OnConnectedAsync(HubConnectionContext connection)
    {
        // SignalR calls OnDisconnectedAsync even if this method fails.
        _connections.Add(new LocalConnection(connection, _options.MaxConnectionBufferBytes, _diagnostics));
        return _reader.StartAsync();
    }

    public override Task OnDisconnectedAsync(HubConnectionContext connection)
    {
        _connections.Remove(connection.ConnectionId);
        return Task.CompletedTask;
    }

    public override Task SendAllAsync(string method, object?[] args, CancellationToken ct = default) =>
        SendAsync(Audience.All, [], [], method, args, ct);

    public override Task SendAllExceptAsync(string method, object?[] args, IReadOnlyList<string> excluded, CancellationToken ct = default) =>
        SendAsync(Audience.All, [], excluded, method, args, ct);

    public override Task SendConnectionAsync(string connectionId, string method, object?[] args, CancellationToken ct = default) =>
        _connections.Find(connectionId) is { } local
            ? local.SendAsync(MessageFor(local, new InvocationMessage(method, args))).WaitAsync(ct)
            : SendAsync(Audience.Connections, [connectionId], [], method, args, ct);

    public override Task SendConnectionsAsync(IReadOnlyList<string> connectionIds, string method, object?[] args, CancellationToken ct = default) =>
        SendAsync(Audience.Connections, connectionIds, [], method, args, ct);

    public override Task SendGroupAsync(string group, string method, object?[] args, CancellationToken ct = default) =>
        SendAsync(Audience.Groups, [group], [], method, args, ct);

    public override Task SendGroupsAsync(IReadOnlyList<string> groups, string method, object?[] args, CancellationToken ct = default) =>
        SendAsync(Audience.Groups, groups, [], method, args, ct);

    public override Task SendGroupExceptAsync(
        string group, string method, object?[] args, IReadOnlyList<string> excluded, CancellationToken ct = default) =>
        SendAsync(Audience.Groups, [group], excluded, method, args, ct);

    public override Task SendUserAsync(string user, string method, object?[] args, CancellationToken ct = default) =>
        SendAsync(Audience.Users, [user], [], method, args, ct);

    public override Task SendUsersAsync(IReadOnlyList<string> users, string method, object?[] args, CancellationToken ct = default) =>
        SendAsync(Audience.Users, users, [], method, args, ct);

    public override Task AddToGroupAsync(string connectionId, string group, CancellationToken ct = default) =>
        _groups.WriteAsync(HubCodec.GroupChange(connectionId, group, isMember: true), ct);

    public override Task RemoveFromGroupAsync(string connectionId, string group, CancellationToken ct = default) =>
        _groups.WriteAsync(HubCodec.GroupChange(connectionId, group, isMember: false), ct);

    public override async Task<T> InvokeConnectionAsync<T>(string connectionId, string method, object?[] args, CancellationToken ct)
    {
        var id = Guid.NewGuid().ToString("N");
        var message = new InvocationMessage(id, method, args);
        CompletionMessage completion;
        try
        {
            completion = await (_connections.Find(connectionId) is { } local
                ? _invocations.InvokeAsync(local, id, MessageFor(local, message), typeof(T), ct)
                : InvokeRemoteAsync(connectionId, message, typeof(T), ct)).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (ct.IsCancellationRequested)
        {
            throw new HubException("Invocation canceled by the server.", e); // SignalR's own lifetime manager reports it in this form.
        }

        return completion.HasResult ? (T)completion.Result! : throw new HubException(completion.Error ?? "The client returned no result.");
    }

    public override Task SetConnectionResultAsync(string connectionId, CompletionMessage result)
    {
        _invocations.Complete(connectionId, result);
        return Task.CompletedTask;
    }

    public override bool TryGetReturnType(string invocationId, [NotNullWhen(true)] out Type? type) =>
        (type = _invocations.ResultTypeOf(invocationId)) is not null;

    public void Dispose() => _stopping.Cancel();

    static OutgoingMessage MessageFor(LocalConnection connection, HubMessage message) =>
        new([HubCodec.Serialize(message, connection.Context.Protocol)]);

    Task SendAsync(Audience audience, IEnumerable<string> names, IEnumerable<string> excluded, string method, object?[] args, CancellationToken ct) =>
        _writer.WriteAsync(_codec.Delivery(audience, names, excluded, method, args), ct);

    async Task<CompletionMessage> InvokeRemoteAsync(string connectionId, InvocationMessage message, Type resultType, CancellationToken ct)
    {
        var request = new ResultRequest { Invocation = message.InvocationId, Connection = connectionId, Payloads = { _codec.Serialize(message) } };
        await _reader.StartAsync().WaitAsync(ct).ConfigureAwait(false);
        return _codec.ParseCompletion(await _requester.RequestAsync(request, ct).ConfigureAwait(false), resultType);
    }

    void Execute(HubCommand command)
    {
        switch (command)
        {
            case { Delivery: { } delivery }:
                _connections.Deliver(delivery);
                break;
            case { GroupChange: { } change }:
                _connections.Apply(change);
                break;
            case { ResultRequest: { } request } when _connections.Find(request.Connection) is { } connection:
                _ = _responder.ServeAsync(request, connection);
                break;
            case { ResultResponse: { } response }:
                _requester.OnResponse(response);
                break;
            case { HasResultProbe: true }:
                _responder.OnProbe(command.ResultProbe);
                break;
            case { HasResultPending: true }:
                _requester.OnPending(command.ResultPending);
                break;
        }
    }
}
