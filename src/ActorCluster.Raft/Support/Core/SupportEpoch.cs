using ActorCluster.Protocol;

namespace ActorCluster.Raft.Support;

/// <summary>Orders the support that a node's replicas give, and its withdrawals. The default value stands for no support.</summary>
/// <param name="Incarnation">The node's incarnation. A restart withdraws all support.</param>
/// <param name="Counter">Starts at 1, and increases with each withdrawal.</param>
readonly record struct SupportEpoch(ulong Incarnation, ulong Counter)
{
    public bool IsNone => Counter == 0;

    public bool IsAtLeast(SupportEpoch other) => Incarnation == other.Incarnation ? Counter >= other.Counter : Incarnation > other.Incarnation;

    public static SupportEpoch Max(SupportEpoch first, SupportEpoch second) => first.IsAtLeast(second) ? first : second;

    public static SupportEpoch Of(SupportStamp stamp) => new(stamp.Incarnation, stamp.Counter);

    public SupportStamp ToStamp(NodeUid node) => new() { Node = node.Value, Incarnation = Incarnation, Counter = Counter };
}
