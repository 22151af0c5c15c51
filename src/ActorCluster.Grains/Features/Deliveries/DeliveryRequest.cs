using System.Diagnostics;
using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>Builds the attempts of one delivery, traces its messages, and interprets its response.</summary>
sealed class DeliveryRequest(OutboxCommand.Deliver order, uint patienceMs)
{
    readonly Activity?[] _spans = [SpanOf(order), .. order.Followers.Select(SpanOf)];
    int _attempts;

    public LinkMessage NextAttempt()
    {
        _attempts++;
        var call = CallOf(order, _spans[0]);
        call.PatienceMs = patienceMs;
        for (var i = 0; i < order.Followers.Count; i++) call.Followers.Add(CallOf(order.Followers[i], _spans[i + 1]));
        var message = order.Message.Message;
        return new LinkMessage { GrainRequest = new CallGrain { Kind = message.Kind, Identity = message.Identity, Call = call } };
    }

    public FollowerOutcome End(GrainReply? reply, Failure? failure)
    {
        var taken = failure is null ? (int)(reply?.FollowersTaken ?? 0) : 0;
        var next = failure is null ? reply?.FollowerFailure : null;
        _spans[0]?.End(failure);
        for (var i = 0; i < order.Followers.Count; i++)
        {
            // A follower that has not run gets its span from its next delivery.
            var hasRun = i < taken || (i == taken && next is not null);
            if (!hasRun) _spans[i + 1]?.ActivityTraceFlags = ActivityTraceFlags.None;
            _spans[i + 1]?.End(i == taken ? next : null);
        }

        // Any other failure is not the handler's, so the follower is delivered again immediately.
        var ofHandler = next?.Code is ErrorCode.GrainFailed or ErrorCode.Refused ? next : null;
        return new FollowerOutcome(taken, ofHandler, MayBeTaken: _attempts > 1 || (failure ?? next)?.Outcome == OutcomeKind.Unknown);
    }

    static Activity? SpanOf(OutboxCommand.Deliver delivery)
    {
        var message = delivery.Message.Message;
        return GrainTracing.Later("deliver", message.Kind, message.Identity, message.MessageType, message.TraceParent);
    }

    /// <summary>The sequence number comes from the state that all leaders of the partition share.</summary>
    static GrainCall CallOf(OutboxCommand.Deliver delivery, Activity? span)
    {
        var message = delivery.Message.Message;
        var call = new GrainCall
        {
            Session = delivery.Session,
            MessageType = message.MessageType,
            Message = message.Message,
            Caller = delivery.Message.Sender,
            Context = message.Context,
            Restored = message.Restored,
            RequestedMs = message.RequestedMs,
            UsesNumber = true,
            Repeated = delivery.IsRepeat,
            MayHaveRun = delivery.IsRepeat,
            Round = delivery.Attempts?.FailedRuns ?? 0,
            FirstSession = delivery.Attempts?.FirstAttempt,
            LateCalls = delivery.Attempts?.LateCalls ?? ByteString.Empty,
            EarlierRunMs = delivery.Attempts?.LastRunMs ?? 0,
            TraceParent = span?.Id ?? "",
            TraceState = span?.TraceStateString ?? "",
        };
        if (message.IdempotencyKey.Length > 0) AddKey(call, message);
        return call;
    }

    /// <summary>Makes a message a duplicate of any message or call that had the same idempotency key.</summary>
    static void AddKey(GrainCall call, OutgoingMessage message)
    {
        var key = PartitionRequest.SessionOf(message.IdempotencyKey, message.Kind, message.Identity).IdempotencyKey;
        call.Session = new SessionRef(call.Session) { MessageKey = key };
        call.Repeated = true;
        CallSignature.Detach(call);
    }
}
