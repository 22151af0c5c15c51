using System.Runtime.CompilerServices;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Links;

/// <summary>The server side of a link. It dispatches incoming messages and sends the responses.</summary>
sealed partial class NodeService(NodeLinks links, LinkOptions options, TimeProvider time, ILogger<NodeService> logger) : Nodes.NodesBase
{
    public override Task Open(
        IAsyncStreamReader<LinkFrame> requestStream, IServerStreamWriter<LinkFrame> responseStream, ServerCallContext context) =>
        ServeAsync(requestStream, responseStream, context, onlyClients: false);

    /// <summary>Serves one stream until it ends: a node stream, or a <see cref="ClientStream"/>, on which no peer is accepted as a node.</summary>
    public async Task ServeAsync(
        IAsyncStreamReader<LinkFrame> requestStream, IServerStreamWriter<LinkFrame> responseStream, ServerCallContext context, bool onlyClients)
    {
        var reviews = links.Reviews;
        if (await GreetAsync(requestStream, context, onlyClients).ConfigureAwait(false) is not { } peer) return;
        // A stopping server waits for its streams, and this one would otherwise last as long as the peer.
        var stopping = context.GetHttpContext().Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        await ServeAsync(peer, reviews, requestStream, responseStream, context.CancellationToken, stopping).ConfigureAwait(false);
    }

    /// <summary>Serves a peer that was accepted when <see cref="NodeLinks.Reviews"/> had the given value.</summary>
    public async Task ServeAsync(
        LinkPeer peer, int reviews, IAsyncStreamReader<LinkFrame> requestStream, IAsyncStreamWriter<LinkFrame> responseStream,
        CancellationToken aborted, CancellationToken stopping)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(aborted, links.Closing, stopping);
        if (peer.IsReversed)
        {
            await links.Reversed.RunAsync(peer.Application, links.Answer, responseStream, requestStream, over.Token).ConfigureAwait(false);
            return;
        }

        await responseStream.WriteAsync(new LinkFrame { Greeting = links.Answer }, over.Token).ConfigureAwait(false);
        links.WasCalledBy(peer);
        await DispatchAsync(peer, reviews, requestStream, responseStream, over.Token).ConfigureAwait(false);
    }

    /// <summary>Dispatches the messages of a connection whose handshake is complete, until it ends.</summary>
    public async Task DispatchAsync(
        LinkPeer peer, int reviews, IAsyncStreamReader<LinkFrame> requestStream, IAsyncStreamWriter<LinkFrame> responseStream, CancellationToken ct)
    {
        var queue = new SendQueue(options, peer.IsNode ? null : options.Responses);
        using var responder = new Responder(links, peer, queue);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ct, responder.Loss);
        var writing = queue.WriteAsync(responseStream, over.Token);
        try
        {
            while (await requestStream.MoveNext(over.Token).ConfigureAwait(false))
            {
                if (reviews != links.Reviews)
                {
                    reviews = links.Reviews;
                    if (links.Refusal(peer) is { } reason) throw new InvalidOperationException(reason);
                }

                var frame = requestStream.Current;
                if (frame.Ping > 0) responder.SendStamp(frame.Ping);
                for (var i = 0; i < frame.Messages.Count; i++)
                {
                    // Only a member votes.
                    if (peer.IsNode) frame.Messages[i].Stamp = frame.Stamp;
                    Receive(peer, frame.Messages[i], responder);
                }
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or RpcException or InvalidOperationException)
        {
            LogEnded(peer, e.Message);
        }
        finally
        {
            await over.CancelAsync().ConfigureAwait(false);
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Reads the handshake and returns the peer, or null if none arrives in time. Throws if the peer is rejected.</summary>
    async Task<LinkPeer?> GreetAsync(IAsyncStreamReader<LinkFrame> requests, ServerCallContext context, bool onlyClients)
    {
        using var timeout = new CancellationTokenSource(options.ConnectTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, timeout.Token);
        try
        {
            if (!await requests.MoveNext(either.Token).ConfigureAwait(false)) return null;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            LogSilent(context.Peer, e.Message);
            return null;
        }

        var greeting = requests.Current.Greeting
            ?? throw new RpcException(new Status(StatusCode.InvalidArgument, "the first frame must be a greeting"));
        if (onlyClients && greeting.Address.Length > 0)
            throw new RpcException(new Status(StatusCode.InvalidArgument, "a client's greeting must not contain an address"));
        var http = context.GetHttpContext();
        var credential = greeting.Token.Length > 0 ? Credential.Of(greeting.Token) : Credential.OfHeader(http.Request.Headers.Authorization);
        var peer = Introduction.PeerOf(http, greeting.Address, greeting.SystemId, credential).With(greeting);
        if (links.Refusal(peer) is not { } reason)
        {
            return links.Connections.Admit(http.Features.Get<ConnectionLimit.Slot>(), peer.IsNode) is { } full
                ? throw new RpcException(new Status(StatusCode.Unavailable, full))
                : peer;
        }

        LogRefused(peer, reason);
        throw new RpcException(new Status(StatusCode.PermissionDenied, reason));
    }

    /// <summary>Dispatches one message. A failure is reported to the requester, if any, and does not affect other messages.</summary>
    void Receive(LinkPeer peer, LinkMessage message, Responder responder)
    {
        if (message.Channel != 0)
        {
            // The channel is unknown if its link has closed, or belonged to an earlier process at this address.
            if (peer.IsNode && links.Channels.TryGetValue(message.Channel, out var channel)) channel.Receive(message);
            return;
        }

        if (message.Question != 0)
        {
            Answer(peer, message, responder);
            return;
        }

        try
        {
            links.Handlers.Deliver(peer, message);
        }
        catch (Exception e)
        {
            LogFailed(e, peer);
        }
    }

    void Answer(LinkPeer peer, LinkMessage question, Responder responder)
    {
        var request = new IncomingRequest(peer, responder, question.Question, RequestSizes.OfRemote(question), SharedResponses.Allows(question));
        if (request.Bytes > 0 && options.Questions?.TryTake(request.Bytes) == false)
        {
            request.Respond(new LinkMessage { Failure = options.Questions.Refusal(request.Bytes) });
            return;
        }

        PendingAnswer.Await(this, request, AnswerAsync(peer, question));
    }

    ValueTask<LinkMessage> AnswerAsync(LinkPeer peer, LinkMessage question)
    {
        // A handler that is not an async method would leave its ambient values to the next request.
        var ambient = ExecutionContext.Capture();
        try
        {
            return links.Handlers.AnswerAsync(peer, question);
        }
        catch (Exception e)
        {
            return ValueTask.FromException<LinkMessage>(e);
        }
        finally
        {
            if (ambient is not null) ExecutionContext.Restore(ambient);
        }
    }

    /// <summary>Sends the response of a handler that has completed.</summary>
    public void Respond(in IncomingRequest request, ConfiguredValueTaskAwaitable<LinkMessage>.ConfiguredValueTaskAwaiter response)
    {
        try
        {
            request.Respond(response.GetResult());
        }
        catch (Exception e)
        {
            LogFailed(e, request.Peer);
            var failure = new Failure { Outcome = OutcomeKind.Unknown, Code = ErrorCode.Internal, Message = $"{e.GetType().Name}: {e.Message}" };
            request.Respond(new LinkMessage { Failure = failure });
        }
        finally
        {
            if (request.Bytes > 0) options.Questions?.Give(request.Bytes);
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The link from {Peer} ended: {Reason}")]
    partial void LogEnded(LinkPeer peer, string reason);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The caller at {Caller} did not complete the handshake: {Reason}")]
    partial void LogSilent(string caller, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rejected {Peer}: {Reason}")]
    partial void LogRefused(LinkPeer peer, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to handle a message from {Peer}")]
    partial void LogFailed(Exception error, LinkPeer peer);
}
