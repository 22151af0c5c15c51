using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Links.Access;

/// <summary>Authorizes and serves client requests when tokens are required.</summary>
/// <param name="guard">Authenticates the clients.</param>
/// <param name="audit">Receives audit entries for operator actions.</param>
sealed class ClientQuestions(AccessGuard guard, Action<AuditEntry> audit)
{
    /// <summary>
    /// Gets or sets the function that verifies a repair request, which states a table's definition or a transaction's outcome. Clients need such
    /// repairs while reading, so readers may send them if they are true.
    /// </summary>
    public Func<LinkMessage, ValueTask<bool>> IsTrue { get; set; } = static _ => ValueTask.FromResult(false);

    internal async ValueTask<LinkMessage> AnswerAsync(LinkPeer peer, LinkMessage question, AnswerQuestion answer)
    {
        await guard.PrepareAsync(peer.Credential).ConfigureAwait(false);
        var admission = guard.Enter(peer.Credential, peer.Certificate, peer.Caller);
        if (peer.IsApplication && admission.Caller?.HostingRefusal() is { } notAHost) return new LinkMessage { Failure = notAHost };
        if (admission.Refusal(peer.IsApplication ? QuestionRights.OfApplication(question) : QuestionRights.Of(question)) is { } refused
            && !(admission.Caller is { Limits: null } && await IsTrue(question).ConfigureAwait(false)))
            return new LinkMessage { Failure = Explain(refused, question, admission.Caller) };
        if (TopicRights.Refusal(admission.Caller!, question) is { } beyondLimits) return new LinkMessage { Failure = beyondLimits };
        QuestionRights.RestrictToRole(admission.Caller!.Role, question);
        // An application node counts as a node, so that the idempotency keys of its code survive a move from or to members.
        var principal = peer.IsApplication ? Principals.Node : admission.Caller.Principal;
        CallerBinding.Apply(question, principal);
        if (question.ApplicationRequest is not null) peer = peer with { HostableKinds = admission.Caller.HostableKinds };
        var isWatch = question.KvRequest is { OpCase: KvRequest.OpOneofCase.Watch } || question.ObserverPoll is not null;
        var isAuditedByHandler = question.AccessRequest is not null || question.RepairRequest is not null;
        var reply = await answer(isAuditedByHandler ? peer with { Name = admission.Caller.Name } : peer, question).ConfigureAwait(false);
        if (admission.Caller.Role < AccessRole.Writer) reply = StackTraces.Remove(reply);
        if (reply.DeadLetterReply?.Summary is { } summary) reply.DeadLetterReply.Summary = admission.Caller.Filter(summary);
        if (admission.Caller.Limits is not null) reply.Routes?.KindAliases.Clear();
        if (reply.ObserverBatch is { } batch) admission.Caller.Filter(batch);
        if (RequestAudit.EntryOf(question, reply) is { } entry)
            audit(new AuditEntry(entry) { By = admission.Caller.Name, From = peer.Caller?.ToString() ?? "" });
        // A watch may have waited for a long time, and its changes may postdate the end of the token's validity.
        return isWatch && admission.Caller.Ended.IsCancellationRequested
            ? new LinkMessage { Failure = Failures.NotExecuted(ErrorCode.UnknownCaller, $"the token '{admission.Caller.Name}' is no longer valid") }
            : reply;
    }

    /// <summary>Returns why a token may not read all data, or null. A storage node checks this for its application nodes.</summary>
    internal async ValueTask<Failure?> CheckReaderAsync(string token)
    {
        var credential = Credential.Of(token);
        await guard.PrepareAsync(credential).ConfigureAwait(false);
        return guard.Enter(credential).Refusal(new AccessRight(AccessRole.Reader, AccessScope.Everything));
    }

    /// <summary>Adds the alternatives to the rejection of a table request whose token is limited to tables.</summary>
    static Failure Explain(Failure refused, LinkMessage question, Caller? caller) =>
        question.TableRequest is not null && caller is { Limits.Tables.Count: > 0 }
            ? Failures.NotExecuted(refused.Code, $"{refused.Message}. A token that is limited to tables works over HTTP, gRPC and the DynamoDB "
                + "endpoint, but not through the .NET client or actorctl")
            : refused;
}
