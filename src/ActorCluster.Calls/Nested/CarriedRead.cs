using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>The reply to a call that changed nothing. The next call to the same grain carries it into that call's record.</summary>
sealed class CarriedRead
{
    /// <summary>The largest reply that is carried.</summary>
    public const int MaxBytes = 1024;

    /// <summary>The number of earlier reads that a request carries.</summary>
    const int MaxCount = 8;

    readonly ulong _request;
    readonly string _replyType;
    readonly ByteString _reply;
    CarriedRead? _previous;

    /// <summary>Adds a read to those of the same grain, and forgets the oldest one beyond the limit.</summary>
    public CarriedRead(ulong request, string replyType, ByteString reply, CarriedRead? previous)
    {
        (_request, _replyType, _reply, _previous) = (request, replyType, reply, previous);
        var oldest = this;
        for (var count = 1; count < MaxCount && oldest._previous is { } earlier; count++) oldest = earlier;
        oldest._previous = null;
    }

    /// <summary>Has a request carry this read and the earlier ones.</summary>
    public void AddTo(NestedRequest request)
    {
        var reads = new NestedReads();
        for (var read = this; read is not null; read = read._previous)
        {
            request.ReadRequests = PackedNumbers.Append(request.ReadRequests, read._request);
            reads.Replies.Add(new NestedRead { ReplyType = read._replyType, Reply = read._reply });
        }

        request.ReadReplies = reads.Serialize();
    }
}
