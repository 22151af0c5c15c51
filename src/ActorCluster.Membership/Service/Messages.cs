using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Membership;

/// <summary>A timer tick.</summary>
sealed record Tick
{
    public static readonly Tick Instance = new();
}

/// <summary>Reports that the node's own coordinator replica applied a decision.</summary>
sealed record ViewApplied(CommittedView View);

/// <summary>Gives the probe actor the members to probe after the table has changed.</summary>
sealed record WatchMembers(MembershipSnapshot Snapshot, ulong OwnIncarnation);

/// <summary>Reports a suspicion that arrived by gossip and is based on another member's own probes.</summary>
sealed record SuspectedByOther(NodeUid Subject, ulong Incarnation, NodeUid Observer);

/// <summary>An ack or nack that arrived over UDP.</summary>
sealed record UdpAnswer(IMessage Message);

/// <summary>An operator's request to lift a quarantine. The response is <see cref="QuarantineLiftResult"/>.</summary>
sealed record QuarantineLift(string Address);

/// <summary>The response to <c>QuarantineLift</c>.</summary>
/// <param name="WasThere">Whether the address was quarantined.</param>
sealed record QuarantineLiftResult(bool WasThere);

/// <summary>A request to announce that the process is about to stop, and to respond once the announcement has been received.</summary>
sealed record AnnounceStop;

/// <summary>The response to <see cref="AnnounceStop"/>.</summary>
sealed record StopAnnounced;

/// <summary>Carries the node's new <see cref="Fitness.Report"/>.</summary>
sealed record FitnessChanged(NodeFitness? Report);
