using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>Creates the replies that stand in for those of an activation.</summary>
static class MissingReplies
{
    public static GrainReply Gone(PID activation) =>
        new() { Failure = Failures.NotExecuted(ErrorCode.StaleEpoch, $"activation {activation.Id} has been deactivated") };

    public static GrainReply Late(PID activation) =>
        new() { Failure = Failures.Unknown(ErrorCode.DeadlineExceeded, $"activation {activation.Id} did not reply before the deadline") };
}
