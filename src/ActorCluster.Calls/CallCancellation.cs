using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls;

/// <summary>
/// The message that cancels a grain call. It travels as a call of its own under the same session and sequence number, so it takes the same
/// route and needs the same rights. A node that predates it rejects it as an unknown message.
/// </summary>
static class CallCancellation
{
    const string MessageType = "actorcluster.grains.CancelCall";

    public static bool IsCancellation(this GrainCall call) => call.MessageType == MessageType;

    /// <summary>Returns the cancellation of an attempt, or null when the attempt is not a grain call with a session.</summary>
    public static LinkMessage? Of(LinkMessage attempt) => attempt.GrainRequest is { Call.Session: { } session } request
        ? new LinkMessage
        {
            GrainRequest = new CallGrain
            {
                Kind = request.Kind,
                Identity = request.Identity,
                Call = new GrainCall { Session = session, MessageType = MessageType, OnlyReads = request.Call.OnlyReads },
            },
        }
        : null;
}
