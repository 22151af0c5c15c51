using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>An action that the actor shell must perform for the <see cref="FailureDetector"/>.</summary>
abstract record DetectorOutput;

/// <summary>Sends a probe to the <c>probe</c> actor at the address.</summary>
sealed record SendProbe(string Address, Probe Probe) : DetectorOutput;

/// <summary>
/// Resends a probe over the other transport after half the period has passed without an ack. A probe that was already sent over both transports needs
/// no retry.
/// </summary>
sealed record RetryProbe(string Address, Probe Probe) : DetectorOutput;

/// <summary>Sends an indirect probe request to the relay's <c>probe</c> actor.</summary>
sealed record SendIndirectProbe(string RelayAddress, IndirectProbe Probe, NodeUid Relay = default) : DetectorOutput;

/// <summary>Reports that the subject acknowledged a probe, directly or through a relay.</summary>
sealed record Answered(NodeUid Subject, ulong Incarnation) : DetectorOutput;

/// <summary>An observation to merge into the member table.</summary>
sealed record Observed(NodeUid Subject, ulong Incarnation, Reachability Reachability, string Evidence) : DetectorOutput;
