using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Links.Access;

/// <summary>
/// Records in a request the caller that owns its session or idempotency key. Every request passes here on the node that executes it, so a
/// client cannot choose a principal.
/// </summary>
static class CallerBinding
{
    /// <summary>Binds a request to a principal.</summary>
    /// <param name="question">The request.</param>
    /// <param name="sender">The principal of its sender. Only <see cref="Principals.Node"/> may name another one, for a caller of its APIs.</param>
    public static void Apply(LinkMessage question, ulong sender)
    {
        if (question.KvRequest is { } keys) keys.Principal = Resolve(keys.Principal, sender);
        else if (question.RepairRequest is { } repair) Apply(repair.Session, sender);
        else if (question.TransferRequest is { } transfer) Apply(transfer.Session, sender);
        else if (question.BlockRequest is { } block) Apply(block.Session, sender);
        else if (question.TableRequest is { } table) Apply(table, sender);
        else Apply(question.GrainRequest?.Call?.Session ?? question.DeadLetterRequest?.Session ?? question.ImportRequest?.Session, sender);
    }

    static void Apply(SessionRef? session, ulong sender) => session?.Principal = Resolve(session.Principal, sender);

    /// <summary>The parts of a request that a node sends to itself are shared between attempts, so they are replaced and not changed.</summary>
    static void Apply(TableRequest request, ulong sender)
    {
        Apply(request.Session, sender);
        var principal = Resolve(request.Principal, sender);
        if (request.Decide is { Token.Length: > 0 } decide)
            request.Decide = new DecideTransaction(decide) { Token = BoundKey.Of(decide.Token, principal) };
        if (request.AskTransaction is { Token.Length: > 0 } ask)
            request.AskTransaction = new AskTransaction(ask) { Token = BoundKey.Of(ask.Token, principal) };
    }

    static ulong Resolve(ulong named, ulong sender) => sender == Principals.Node && named != Principals.None ? named : sender;
}
