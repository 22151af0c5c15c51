namespace ActorCluster.Protocol;

/// <summary>What the caller of a read contributes to its confirmation. The default value contributes nothing.</summary>
/// <param name="Stamp">The stamp that the caller's node had after the read was made, or null.</param>
/// <param name="CallerConfirms">Whether the caller verifies a <see cref="ReadCondition"/> before it uses the result.</param>
readonly record struct CallerProof(SupportStamp? Stamp, bool CallerConfirms);
