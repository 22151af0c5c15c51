using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>Describes why a node is impaired.</summary>
static class ImpairmentText
{
    /// <summary>Returns the reason, or an empty string for a fit node.</summary>
    public static string Of(NodeFitness? fitness, MembershipSnapshot members)
    {
        if (fitness is not { Impairment: not Impairment.Fit }) return "";
        var uid = new NodeUid(fitness.Peer);
        var peer = members.Find(uid)?.Name ?? uid.ToString();
        var (verb, pluralVerb) = fitness.IsRecovering ? ("was", "were") : ("is", "are");
        var cause = fitness.Impairment switch
        {
            Impairment.DiskFull => $"its disk {verb} full",
            Impairment.LogStalled => $"its disk writes {pluralVerb} stalled",
            Impairment.LinkDown when uid.IsNone => $"most of its links {pluralVerb} down",
            Impairment.LinkDown => $"its link to {peer} {verb} down",
            Impairment.Slow when uid.IsNone => $"its responses {pluralVerb} much slower than those of the other nodes",
            Impairment.Slow => $"its link to {peer} {verb} slow",
            _ => $"the cause {verb} one that only a newer version knows",
        };
        return fitness.IsRecovering ? $"{cause}, and it is recovering" : cause;
    }
}
