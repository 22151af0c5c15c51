using ActorCluster.Access;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Membership;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Admin;

// Operators' queries and commands about individual members. Both need the coordinator's leader.
sealed partial class AdminActor
{
    static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(10);

    Task OnWhy(IContext context, Why why) => RespondLater(context, async ct =>
    {
        var now = AdminReports.Members(picture());
        var history = await membership.HistoryAsync(why.Node, ct);
        var reply = new WhyReply { Pending = history.Pending, AnsweredBy = now.AnsweredBy, DecisionsBy = history.ToldBy };
        reply.Members.Add(now.Members_.Where(m => Names.Mean(why.Node, m.Uid, m.Name, m.Address)));
        reply.Decisions.Add(history.Decisions);
        return reply.Members.Count > 0 || reply.Decisions.Count > 0 || reply.Pending.Length > 0 ? reply : throw NotFound(why.Node);
    });

    Task OnRemove(IContext context, Remove remove) => RespondLater(context, async ct =>
    {
        // Several lost members can have had the same name, and the map can list one whose record has expired.
        var members = picture().Membership;
        var lost = LostReplicas.Members(members).Where(uid => LostReplicas.NameOf(uid, members) == remove.Node).ToHashSet();
        if (members.FindCalled(remove.Node) is not { } member)
        {
            if (lost.Count == 0) throw NotFound(remove.Node);
            await GiveUp(lost, ct);
            return new Removed { Uid = lost.Single().Value, Name = remove.Node, View = members.View };
        }

        var view = member.State == MemberState.Removed ? member.View : await membership.RemoveAsync(member.Uid, remove.Reason, ct);
        lost.Add(member.Uid);
        await GiveUp(lost, ct);
        return new Removed { Uid = member.Uid.Value, Name = member.Name, View = view };
    }, $"remove {remove.Node}: {remove.Reason}");

    /// <summary>Sends a command to this node's admin actor on behalf of a caller that did not connect through Proto.Remote.</summary>
    /// <returns>The failure, or null if the command succeeded.</returns>
    public static async ValueTask<Failure?> AskAsync(ActorSystem system, object order, CallerInfo asked, CancellationToken ct)
    {
        var message = new MessageEnvelope(order, null).WithHeaders(asked.ToHeaders());
        try
        {
            return (await system.Root.RequestAsync<object>(PID.FromAddress(system.Address, Name), message, ct) as AdminFailure)?.Failure;
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException or DeadLetterException)
        {
            return Failures.Unknown(ErrorCode.DeadlineExceeded, "the command was not committed in time; it may still take effect");
        }
    }

    static string AuditActionOf(ChangePartition change) => change.ChangeCase switch
    {
        ChangePartition.ChangeOneofCase.MoveTo => $"move partition {change.Partition} to {change.MoveTo}",
        ChangePartition.ChangeOneofCase.LeadOn => $"transfer the leadership of partition {change.Partition} to {change.LeadOn}",
        ChangePartition.ChangeOneofCase.MergeNext => $"merge partition {change.Partition} with the next one",
        _ => $"split partition {change.Partition}",
    };

    /// <summary>Responds to a request asynchronously, so that the actor handles other requests in the meantime.</summary>
    /// <param name="context">The context of the request.</param>
    /// <param name="answer">Computes the response.</param>
    /// <param name="auditEntry">The action to record in the audit log, or null for a query.</param>
    Task RespondLater<T>(IContext context, Func<CancellationToken, Task<T>> answer, string? auditEntry = null) where T : class
    {
        var asked = CallerInfo.Of(context.Headers);
        var timeout = new CancellationTokenSource(MemberTimeout, time);
        context.ReenterAfter(answer(timeout.Token), async task =>
        {
            using var _ = timeout;
            Failure? failure = null;
            try
            {
                context.Respond(await task);
            }
            catch (MembershipException e)
            {
                failure = e.Failure;
            }
            catch (Exception e) when (e is TimeoutException or OperationCanceledException or DeadLetterException)
            {
                failure = new Failure
                {
                    Outcome = OutcomeKind.Unknown,
                    Code = ErrorCode.NoQuorum,
                    Message = $"the coordinator's leader did not respond within {MemberTimeout.TotalSeconds:0} s; "
                        + $"the coordinator needs a majority of its voters",
                };
            }

            if (failure is not null) context.Respond(new AdminFailure { Failure = failure });
            if (auditEntry is not null) audit(asked.Did(auditEntry, failure));
        });
        return Task.CompletedTask;
    }

    static MembershipException NotFound(string node) =>
        new(new Failure
        {
            Outcome = OutcomeKind.NotExecuted,
            Code = ErrorCode.NotFound,
            Message = $"no current or recent member has the name, address or uid '{node}'",
        });
}
