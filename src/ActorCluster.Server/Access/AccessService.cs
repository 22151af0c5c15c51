using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Links;
using ActorCluster.Web.Access;
using Google.Protobuf;

namespace ActorCluster.Access;

/// <summary>
/// Handles operators' requests about tokens and the audit log on any node, by forwarding them to the coordinator's leader. The response to a change
/// waits until the other nodes know it too. This class is thread-safe.
/// </summary>
sealed class AccessService(string node, AccessPart part, CoordinatorLeader leader, ViewPropagation spread, NodeLinks links, TimeProvider time)
    : IAccessOperations
{
    /// <summary>Gets the function that returns the fingerprint for new tokens, or an empty string.</summary>
    public Func<string> Authority { get; init; } = static () => "";

    /// <summary>Gets whether only an authenticated operator may change tokens. They will stay valid when the cluster is closed.</summary>
    public bool RequiresOperator { get; init; }

    public void Serve() => links.Handlers.Answer(LinkMessage.ContentOneofCase.AccessRequest, AnswerAsync, forClients: true);

    public async Task<AccessReply> AskAsync(AccessRequest request, string by, string from, CancellationToken ct)
    {
        if (request.Command is { } command)
        {
            if (command.Noted is not null) return Fail(Failures.NotExecuted(ErrorCode.InvalidArgument, "only nodes write the audit log"));
            if (RequiresOperator && by.Length == 0)
                return Fail(Failures.NotExecuted(ErrorCode.UnknownCaller, "changing tokens requires the cluster's secret or an operator's token"));
            command.Origin = new AuditEntry { AtMs = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds(), By = by, From = from, Node = node };
        }

        var reply = await AskLeaderAsync(request, ct);
        if (reply.View > 0) await spread.ReachAsync(reply.View, ct);
        return request.Command is null ? reply : new AccessReply(reply) { Authority = Authority() };
    }

    /// <summary>Reports this node's token uses and audit entries to the coordinator.</summary>
    /// <returns>The failure, or null if the coordinator recorded them.</returns>
    public async Task<Failure?> NoteAsync(Noted noted, CancellationToken ct)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, links.Deadlines.After(CoordinatorLeader.Attempt));
        return (await AskLeaderAsync(new AccessRequest { Command = new AccessCommand { Noted = noted } }, either.Token)).Failure;
    }

    async Task<AccessReply> AskLeaderAsync(AccessRequest request, CancellationToken ct)
    {
        var (answer, failure) = await leader.AskAsync(
            () => new LinkMessage { AccessRequest = request }, static answer => answer.AccessReply?.Failure, ct);
        return answer?.AccessReply ?? Fail(failure!);
    }

    async ValueTask<LinkMessage> AnswerAsync(LinkPeer from, LinkMessage question)
    {
        var ct = links.Deadlines.After(CoordinatorLeader.Attempt);
        var reply = from.IsNode
            ? await ExecuteAsync(question.AccessRequest, ct)
            : await AskAsync(question.AccessRequest, from.Name, from.Caller?.ToString() ?? "", ct);
        return new LinkMessage { AccessReply = reply };
    }

    async Task<AccessReply> ExecuteAsync(AccessRequest request, CancellationToken ct)
    {
        if (request.Command is { } command)
        {
            var (reply, failure) = await leader.CommitAsync(AccessPart.PartName, command, ct);
            return reply as AccessReply ?? Fail(failure!);
        }

        return leader.IsHere
            ? Tell(part.State, (int)Math.Min(request.Tell?.Audit ?? 0, AccessDecisions.MaxAudit))
            : Fail(Failures.NotExecuted(ErrorCode.NotLeader, "this node does not lead the coordinator"));
    }

    static AccessReply Tell(AccessState state, int audit)
    {
        var reply = new AccessReply { Audit = { state.Audit.TakeLast(audit) } };
        foreach (var token in state.List?.Tokens ?? [])
        {
            var told = token.Clone();
            told.Hash = told.OldHash = ByteString.Empty;
            told.UsedMs = state.Uses.FirstOrDefault(use => use.Name == token.Name)?.AtMs ?? 0;
            reply.Tokens.Add(told);
        }

        return reply;
    }

    static AccessReply Fail(Failure failure) => new() { Failure = failure };
}
