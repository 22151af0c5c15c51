using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Deduplicates the calls that handlers make to the in-memory grains of this node. A record belongs to one activation, because its effect ends with
/// it. This class is thread-safe.
/// </summary>
sealed class InMemoryRecords(Func<long> nowMs)
{
    const uint CapacityKib = 8 * 1024;

    readonly NestedRecords _records = new();
    long _passedMs;

    /// <summary>Returns the reply that an activation has given to a request before, its rejection, or null.</summary>
    public GrainReply? Replay(Epoch activation, NestedRequest request)
    {
        request = Within(activation, request);

        // A renewed record is missing for a moment while it becomes the newest one, and no state machine would find it later.
        lock (_records)
        {
            _records.Renew(request);
            if (NestedReplies.Replay(_records, request) is { } first) return first;
            return _records.CheckSlot(_records.MarkIfForgotten(request)) is { } repeat ? new GrainReply { Failure = repeat } : null;
        }
    }

    /// <summary>Records a successful reply, and returns any reply as the calling handler must see it.</summary>
    public GrainReply Add(Epoch activation, NestedRequest request, GrainReply reply)
    {
        request = Within(activation, request);
        var below = reply.Nested;
        if (reply.Failure is null)
            Store(NestedReplies.RecordOf(request, below?.JoinedDepth ?? 0, below?.IsAtMostOnce == true, below?.Wrote == true), reply);
        return NestedReplies.Complete(_records, request, reply);
    }

    void Store(NestedRequest request, GrainReply reply)
    {
        var stored = new CommandReply { PartReply = new StoredGrainReply { ReplyType = reply.MessageType, Reply = reply.Message }.ToByteString() };
        lock (_records)
        {
            var before = _passedMs;
            _passedMs = nowMs();
            _records.Pass((ulong)(_passedMs - before));
            _records.Store(new SessionRef { Nested = request, NestedCapacityKib = CapacityKib }, stored);
        }
    }

    static NestedRequest Within(Epoch activation, NestedRequest request) => new(request)
    {
        ParentHigh = activation.HashWith(request.ParentHigh),
        Slot = request.Slot == 0 ? 0 : activation.HashWith(request.Slot),
    };
}
