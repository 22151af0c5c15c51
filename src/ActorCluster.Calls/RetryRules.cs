using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls;

/// <summary>What a failed attempt means for the request. Pure.</summary>
static class RetryRules
{
    /// <summary>Whether another attempt may end better. A deadline that passed is the attempt's, not the request's.</summary>
    public static bool MayEndBetter(ErrorCode code, bool waitsForRoom) => code is ErrorCode.Overloaded ? waitsForRoom : Failures.IsTransient(code);

    /// <summary>Whether who answered is not the right one, or is so no longer.</summary>
    public static bool PlaceIsWrong(ErrorCode code) => code
        is ErrorCode.NoQuorum
        or ErrorCode.NotLeader
        or ErrorCode.WrongPartition
        or ErrorCode.StaleEpoch
        or ErrorCode.NodeStopping
        or ErrorCode.NotAMember;

    /// <summary>The failure in an answer; null: it holds a result.</summary>
    public static Failure? FailureOf(LinkMessage answer) => answer.ContentCase switch
    {
        LinkMessage.ContentOneofCase.KvReply => answer.KvReply.Failure,
        LinkMessage.ContentOneofCase.GrainReply => answer.GrainReply.Failure,
        LinkMessage.ContentOneofCase.ChannelReply => answer.ChannelReply.Failure,
        LinkMessage.ContentOneofCase.TableReply => answer.TableReply.Failure,
        LinkMessage.ContentOneofCase.CutReply => answer.CutReply.Failure,
        LinkMessage.ContentOneofCase.ImportReply => answer.ImportReply.Failure,
        LinkMessage.ContentOneofCase.Failure => answer.Failure,
        _ => Failures.Unknown(ErrorCode.Internal, $"the answer is {answer.ContentCase}, which answers no request"),
    };
}
