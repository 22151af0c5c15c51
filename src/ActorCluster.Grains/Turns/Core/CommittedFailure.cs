using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// The failure of a turn that has kept changes. It is stored as an ordinary reply of a reserved type, so that the turn commits, is batched and is
/// deduplicated like any other.
/// </summary>
static class CommittedFailure
{
    /// <summary>No message and no method result has such a name.</summary>
    const string ReplyType = "!failure";

    /// <summary>A message or a tick gets a success, because it would otherwise be retried although it has taken effect.</summary>
    public static TurnResult ReplyOf(Failure failure, CallOrigin origin)
    {
        // A timer is never retried, and background work awaits turns of that origin.
        if (origin.IsBackground() && origin != CallOrigin.Timer) return TurnResult.Nothing with { ReplyType = Empty.Descriptor.FullName };
        var committed = AfterChanges(failure);
        return TurnResult.Nothing with { ReplyType = ReplyType, ReplyBytes = committed.ToByteString() };
    }

    /// <summary>Returns a failure that neither claims to have had no effect, nor makes a caller retry.</summary>
    public static Failure AfterChanges(Failure failure) => new(failure)
    {
        Outcome = OutcomeKind.Unknown,
        Code = Failures.IsTransient(failure.Code) ? ErrorCode.GrainFailed : failure.Code,
        Cause = ErrorCode.None,
        AwaitsDeployment = false,
        ContinuesRun = false,
        HasRemadeCalls = false,
        Message = $"{failure.Message}; the changes before KeepChanges take effect",
    };

    /// <summary>Returns the failure that a reply holds, or null.</summary>
    public static Failure? In(string replyType, ByteString reply) => replyType == ReplyType ? Failure.Parser.ParseFrom(reply) : null;
}
