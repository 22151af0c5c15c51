using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Execution;

/// <summary>Replies to the calls of handlers from the records of their earlier runs, and reports to each handler what the records contain.</summary>
static class NestedReplies
{
    /// <summary>Returns the reply that a request has got before, its rejection, or null if it must be passed to its grain.</summary>
    /// <remarks>This needs no confirmation. A record that it finds is committed, and the state machine finds any that it misses.</remarks>
    public static GrainReply? Find(NestedRecords records, NestedRequest request) =>
        Replay(records, request) ?? (records.CheckSlotEarly(request) is { } rejection ? new GrainReply { Failure = rejection } : null);

    /// <summary>Returns the reply that a request has got before, or null.</summary>
    public static GrainReply? Replay(NestedRecords records, NestedRequest request)
    {
        if (!records.HasAnyFor(request)) return null;

        // A reentrant call may still be in progress, which only its activation knows.
        return records.Find(request)?.Parse() is { Reply: var stored } && !stored.PartReply.Equals(Segments.ProvisionalReply)
            ? Complete(records, request, CallResponse.Of(stored).Reply)
            : records.ReplayRead(request);
    }

    /// <summary>Returns a reply with what the records say about its request. It does not change the original.</summary>
    public static GrainReply Complete(NestedRecords records, NestedRequest request, GrainReply reply)
    {
        if (reply.WroteNothing && !records.HasAnyFor(request)) return reply;

        // The record that carries this read may have been applied while the read was waiting.
        if (reply is { Failure: null, WroteNothing: true } && records.ReplayRead(request) is { } read) return read;
        var report = records.ReportOn(request, reply.Nested);
        if (!report.IsRecorded && !reply.WroteNothing && records.Find(Unrepeatable(request, joinedDepth: 0)) is { } unrepeatable)
        {
            // The reply may come from the session, which does not store the report.
            report.Wrote = true;
            report.JoinedDepth = unrepeatable.Parse().Request.JoinedDepth;
        }

        return new GrainReply(reply) { Nested = report };
    }

    /// <summary>Returns the ID under which a call is recorded, given what its handler's own calls have done.</summary>
    public static NestedRequest RecordOf(NestedRequest request, uint joinedDepth, bool isAtMostOnce, bool writesFurther)
    {
        if (joinedDepth > 0) request = Unrepeatable(request, joinedDepth);
        return isAtMostOnce || writesFurther ? new NestedRequest(request) { IsAtMostOnce = isAtMostOnce, WritesFurther = writesFurther } : request;
    }

    /// <summary>
    /// Returns the ID under which a call is recorded that has changed a waiting turn through a callback. If that turn is lost, the reply would hide
    /// the loss. So no later run gets the reply, but it can see that the call runs twice.
    /// </summary>
    static NestedRequest Unrepeatable(NestedRequest request, uint joinedDepth) =>
        new(request) { Request = request.Request ^ request.Run, JoinedDepth = joinedDepth };
}
