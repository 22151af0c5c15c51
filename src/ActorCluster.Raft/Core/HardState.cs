using ActorCluster.Protocol;

namespace ActorCluster.Raft;

/// <summary>
/// The state that a replica must persist in addition to its log (Raft paper, figure 2): the current term and its vote in that term. The commit index
/// is only a hint; a restart may use it, but correctness never depends on it. Invariants: the term never decreases, and the vote is set at most once
/// per term.
/// </summary>
readonly record struct HardState(ulong Term, NodeUid Vote, ulong Commit);
