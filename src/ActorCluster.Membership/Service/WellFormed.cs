using System.Numerics;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>Validates messages from the network before a state machine sees them. A malformed message gets no response and has no effect.</summary>
static class WellFormed
{
    public static bool Is(NodeInfo? node) => MemberRules.IsWellFormed(node);

    public static bool Is(Gossip gossip) =>
        Is(gossip.Sender)
        && gossip.RangeHashes.Length <= MemberTable.Ranges * sizeof(ulong)
        && (gossip.RangeHashes.Length == 0 || (gossip.RangeHashes.Length >= sizeof(ulong) && BitOperations.IsPow2(gossip.RangeHashes.Length)))
        && (gossip.Delta is null || Are(gossip.Delta.Members))
        && Are(gossip.Observations);

    public static bool Is(JoinReply reply) =>
        reply.RemovedIncarnation <= MemberRules.MaxNumber && (reply.Table is null || Is(reply.Table)) && (reply.Formed is null || Is(reply.Formed));

    public static bool Is(FormingMessage message) => Is(message.From) && message.BodyCase switch
    {
        FormingMessage.BodyOneofCase.Hello => message.Hello is { Settings: not null } hello
            && hello.Known.All(Is) && (hello.Binding is null || Is(hello.Binding)),
        FormingMessage.BodyOneofCase.Prepare => message.Prepare is { Ballot: not null, Binding: not null } prepare && Is(prepare.Binding),
        FormingMessage.BodyOneofCase.Promise => message.Promise is { Ballot: not null } promise && (promise.Accepted is null || Is(promise.Accepted)),
        FormingMessage.BodyOneofCase.Accept => message.Accept is { Ballot: not null, Value: not null } accept && Is(accept.Value),
        FormingMessage.BodyOneofCase.AcceptReply => message.AcceptReply.Ballot is not null,
        FormingMessage.BodyOneofCase.Chosen => message.Chosen.Value is { } value && Is(value),
        _ => false,
    };

    static bool Are(IEnumerable<MemberRecord> records) => records.All(r => Is(r.Node));

    static bool Are(IEnumerable<Observation> observations) =>
        observations.All(o => Is(o.Node) && o.Node.Uid == o.Subject && o.Incarnation <= MemberRules.MaxNumber && o.Counter <= MemberRules.MaxNumber
            && o.Reachability is >= Reachability.Reachable and <= Reachability.ObservedUnreachable && o.Evidence.Length <= Observations.MaxEvidence);

    static bool Is(FormingBinding binding) =>
        binding.Uids.Count > 0 && binding.Nodes.Count == binding.Uids.Count && binding.Nodes.All(Is)
            && (binding.Inherited is null || Is(binding.Inherited));

    static bool Is(FormingAccepted accepted) => accepted is { Ballot: not null, Value: not null } && Is(accepted.Value);

    static bool Is(FormedCluster cluster) => cluster is { ClusterId.Length: > 0, Members.Count: > 0 } && cluster.Members.All(Is);
}
