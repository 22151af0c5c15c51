using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using Microsoft.Extensions.Logging;
using Proto;

namespace ActorCluster.Membership.Actors;

public sealed partial class MembershipService
{
    static readonly TimeSpan HistoryTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Removes a member that is unresponsive or leaving. The operator's request replaces the grace period; all other conditions for a removal still
    /// apply.
    /// </summary>
    /// <param name="member">The member to remove.</param>
    /// <param name="reason">A human-readable reason, stored with the decision. At most <see cref="Observations.MaxEvidence"/> characters.</param>
    /// <param name="ct">Cancels the wait. The removal may still be committed.</param>
    /// <returns>The number of the view in which the member is Removed.</returns>
    /// <exception cref="MembershipException">
    /// The request was rejected because the member is responding or too few other members are in contact. The exception gives the reason.
    /// </exception>
    public async Task<ulong> RemoveAsync(NodeUid member, string reason, CancellationToken ct)
    {
        if (reason.Length > Observations.MaxEvidence)
            throw new MembershipException(MembershipActor.Refusal(
                ErrorCode.InvalidArgument,
                $"reason has {reason.Length} characters; the limit is {Observations.MaxEvidence}"));
        var reply = await _system.Root.RequestAsync<RemoveReply>(
            Actor, new RemoveRequest { Uid = member.Value, Reason = reason }, ct).ConfigureAwait(false);
        return reply.Failure is { } failure ? throw new MembershipException(failure) : reply.View;
    }

    /// <summary>
    /// Returns the committed and deferred decisions about a node. The result comes from the coordinator's leader or, if it cannot be reached, from a
    /// voter or from this node.
    /// </summary>
    /// <param name="node">A current or former name, address or uid of the node.</param>
    /// <param name="ct">Cancels the wait.</param>
    internal async Task<HistoryReply> HistoryAsync(string node, CancellationToken ct)
    {
        using var patience = new CancellationTokenSource(HistoryTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, ct);
        try
        {
            return await _system.Root.RequestAsync<HistoryReply>(Actor, new HistoryRequest { Node = node }, either.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (!ct.IsCancellationRequested && e is OperationCanceledException or TimeoutException or DeadLetterException)
        {
            LogHistoryUnanswered(e.Message);
            return await _system.Root.RequestAsync<HistoryReply>(Actor, new HistoryRequest { Node = node, Here = true }, ct).ConfigureAwait(false);
        }
    }

    PID Actor => _pid ?? throw new InvalidOperationException("membership was not started");

    [LoggerMessage(
        Level = LogLevel.Debug,
        Message = "The coordinator's leader did not return its decisions ({Problem}); returning those known to this node")]
    partial void LogHistoryUnanswered(string problem);
}
