using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Keyspace;

/// <summary>
/// The receiving end of channels between partitions. Gives a sending partition's leader the session to deliver under, and closes the sequence numbers
/// of messages that the sender abandons. Serves nodes only. Thread-safe.
/// </summary>
sealed class ChannelService(KeyspaceState state, KeyspaceOptions options, DeadlineTokens deadlines)
{
    readonly RequestDispatcher _dispatcher = new(state, deadlines);

    /// <summary>Registers the handler for channel requests.</summary>
    public void Serve(LinkHandlers handlers) => _dispatcher.Register(
        handlers,
        LinkMessage.ContentOneofCase.ChannelRequest,
        (_, message) => ExecuteAsync(message.ChannelRequest),
        reply => new LinkMessage { ChannelReply = reply });

    async ValueTask<ChannelReply> ExecuteAsync(ChannelRequest request)
    {
        if (RequestValidation.CheckKey(request.Key) is { } invalid) return Fail(invalid);
        var admission = _dispatcher.Admit(RequestTarget.OfKey(request.Key));
        if (admission.IsRejected) return Fail(admission.Failure);
        var (replica, deadline) = (admission.Replica, _dispatcher.Deadline(options.RequestTimeout));
        return request.Close is { } sequence
            ? await CloseAsync(replica, request.Key, sequence, deadline)
            : await OpenAsync(replica, request, deadline);
    }

    static async ValueTask<ChannelReply> OpenAsync(PartitionReplica replica, ChannelRequest request, CancellationToken deadline)
    {
        var from = request.From;
        var (known, unread) = await replica.ReadAsync(request.Key, machine => ReplyOf(machine.Sessions.FindChannel(from + 1)), deadline);
        if (unread is not null) return Fail(unread);
        if (known is not null) return known;
        var (reply, failure, _) = await replica.ProposeWithIndexAsync(Commands.OpenChannel(from, replica.NowMs), deadline);
        return reply is null ? Fail(failure!) : new ChannelReply { SessionId = reply.SessionId, Failure = reply.Failure };
    }

    static async ValueTask<ChannelReply> CloseAsync(PartitionReplica replica, string key, SessionRef sequence, CancellationToken deadline)
    {
        if (RequestValidation.Check(sequence) is { } invalid) return Fail(invalid);
        var (reply, failure, _) = await replica.ProposeWithIndexAsync(Commands.Close(sequence, replica.NowMs, key), deadline);
        failure ??= reply!.Failure;
        // A conflict means that the message itself already used the sequence number.
        return failure is { Code: ErrorCode.Conflict } ? new ChannelReply { Taken = true } : new ChannelReply { Failure = failure };
    }

    static ChannelReply? ReplyOf(Session? session) =>
        session is null ? null : new ChannelReply { SessionId = session.Id, LowestPending = session.LowestPending };

    static ChannelReply Fail(Failure failure) => new() { Failure = failure };
}
