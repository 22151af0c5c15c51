using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>Builds the records by which the partition recognizes the retries of calls that share a log entry.</summary>
static class SessionRecords
{
    public static CallRecords Of(Batch batch)
    {
        var records = new CallRecords();
        foreach (var call in batch.Calls.Take(batch.Reached))
        {
            if (call.Request.Session is null || !call.HasStarted) continue;
            var record = call.Segments is { } segments ? OfReentrant(call, segments) : OfWhole(call);
            if (record is null) continue;
            record.Session = call.RecordedSession;
            record.RequestHash = call.Request.Hash;
            records.Calls.Add(record);
        }

        return records;
    }

    /// <summary>A call that failed or changed nothing has a record without a reply, because it may be a retry.</summary>
    static BatchedCall OfWhole(Invocation call) => call.Result is { ChangesSomething: true } result ? new() { PartReply = ReplyOf(result) } : new();

    /// <summary>A reentrant call has a record with its first change, and another one when it ends after a change.</summary>
    static BatchedCall? OfReentrant(Invocation call, Segments segments)
    {
        if (!segments.HasChanged || (segments.HasCommitted && call.Result is null)) return null;
        var reply = call.Result switch
        {
            null => Segments.ProvisionalReply,
            { Failure: { } failure } => new StoredGrainReply { Failure = segments.Report(failure) }.ToByteString(),
            var result => ReplyOf(result),
        };
        return new BatchedCall { Record = segments.HasCommitted ? CallRecord.Final : CallRecord.First, PartReply = reply };
    }

    static ByteString ReplyOf(TurnResult result) => new StoredGrainReply { ReplyType = result.ReplyType, Reply = result.ReplyBytes }.ToByteString();
}
