using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls;

/// <summary>Keeps the requests read-only that a grain's code makes on behalf of a caller with the reader role.</summary>
static class ReaderRequests
{
    /// <summary>Marks a grain call. Its callee rejects it unless the method is read-only, and then serves a reader too.</summary>
    public static readonly Action<GrainCall> Mark = static call => call.OnlyReads = true;

    /// <summary>Returns the failure of something that would write, such as "write a key".</summary>
    public static Failure Refusal(string action) =>
        Failures.NotExecuted(ErrorCode.Refused, $"a method cannot {action} for a caller that has only read access; use a writer's token");

    /// <summary>Returns the rejection of a request that would write, or null.</summary>
    public static Failure? Check(PartitionRequest request)
    {
        if (request.Effect == Effect.None || request.IsGrainCall) return null;
        var message = request.Build(null);

        // A read completes these repairs when it meets an unknown table or the lock of a decided transaction.
        if (message.TableRequest is { Define: not null } or { Resolve: not null }) return null;

        // The runtime's own requests have no right of their own, so they count as an operator's. They are all harmless.
        var role = QuestionRights.Of(message).Role;
        if (role == AccessRole.Reader || (role == AccessRole.Operator && request.Effect == Effect.Harmless)) return null;
        return Refusal(message switch
        {
            { KvRequest: not null } => "write a key or take a lock",
            { TableRequest: not null } or { BlockRequest: not null } => "write to a table",
            _ => "repair or import data",
        });
    }

    /// <summary>Returns the same request as a reader's own client would get it executed.</summary>
    public static PartitionRequest Restrict(PartitionRequest request) => request with { Build = session => Restrict(request.Build(session)) };

    static LinkMessage Restrict(LinkMessage message)
    {
        QuestionRights.RestrictToRole(AccessRole.Reader, message);
        return message;
    }
}
