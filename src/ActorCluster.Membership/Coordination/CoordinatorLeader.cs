using ActorCluster.Links;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Membership;

/// <summary>
/// Provides access to the coordinator's leader for the state machine parts that other projects contribute. Any node can send a request to the leader,
/// and the leader commits the command. This class is thread-safe.
/// </summary>
sealed class CoordinatorLeader(MembershipService membership, NodeLinks links, TimeProvider time)
{
    /// <summary>The timeout for one attempt.</summary>
    public static readonly TimeSpan Attempt = TimeSpan.FromSeconds(5);

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Gets a value that indicates whether this node is the coordinator's leader and is ready to commit the commands of parts. It is not ready while
    /// the cluster's level is below <see cref="Capabilities.Oldest"/>.
    /// </summary>
    public bool IsHere => membership.Coordinator?.Status is { Role: RaftRole.Leader, LeaderReady: true } && !membership.Current.IsGated;

    /// <summary>Sends a request to the coordinator's leader, whichever node that is.</summary>
    /// <param name="question">Creates the request. It is called once per attempt.</param>
    /// <param name="failureOf">Extracts the failure from a response. If a node has rejected the request as not the leader, another is tried.</param>
    /// <param name="ct">Cancels further attempts. The request may still be executed.</param>
    /// <returns>The leader's response, or the reason that there is none.</returns>
    public async Task<(LinkMessage? Answer, Failure? Failure)> AskAsync(
        Func<LinkMessage> question, Func<LinkMessage, Failure?> failureOf, CancellationToken ct)
    {
        if (UpgradeGate.Of(membership.Current) is { } gate) return (null, Failures.NotExecuted(ErrorCode.NotAMember, gate.Text));
        var last = Failures.NotExecuted(ErrorCode.NoQuorum, "no voter of the coordinator group is reachable");
        while (!ct.IsCancellationRequested)
        {
            var members = membership.Current;
            foreach (var voter in members.CoordinatorVoters)
            {
                if (members.Find(voter) is not { State: MemberState.Up or MemberState.Leaving } member) continue;
                var (outcome, answer, why) = await links.AskAsync(member.Address, question(), Attempt, ct).ConfigureAwait(false);
                var failure = answer is null ? Failures.NotExecuted(ErrorCode.NoQuorum, why) : answer.Failure;
                if (failure is null && (failure = failureOf(answer!)) is not { Code: ErrorCode.NotLeader }) return (answer, null);
                // The request may have been executed, in which case a retry would be rejected.
                if (failure.Outcome == OutcomeKind.Unknown) return (null, failure);
                if (outcome == LinkOutcome.Unknown)
                    return (
                        null,
                        Failures.Unknown(ErrorCode.NoQuorum, $"{member.Name}, which may be the coordinator's leader, did not respond: {why}"));
                last = failure;
            }

            await Task.Delay(Pause, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return (null, last);
    }

    /// <summary>Commits a command for a state machine part on this node, which must be the leader.</summary>
    /// <returns>The result of applying the command, or a failure if the command was not committed or its outcome is unknown.</returns>
    public async Task<(IMessage? Reply, Failure? Failure)> CommitAsync(string part, IMessage command, CancellationToken ct)
    {
        if (!IsHere) return (null, Failures.NotExecuted(ErrorCode.NotLeader, "this node is not the coordinator's leader"));
        var result = await membership.ProposeAsync(part, command, ct).ConfigureAwait(false);
        return result switch
        {
            { Outcome: ProposalOutcome.Committed, Value: CoordinatorResult { Reply: { } reply } } => (reply, null),
            { Outcome: ProposalOutcome.Committed, Value: CoordinatorResult refused } => (null, Failures.NotExecuted(refused.Error, refused.Message)),
            { Outcome: ProposalOutcome.NotExecuted } => (null, Failures.NotExecuted(ErrorCode.NotLeader, result.Message)),
            _ => (null, Failures.Unknown(result.Error, result.Message)),
        };
    }
}
