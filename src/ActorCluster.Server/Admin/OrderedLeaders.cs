using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using Proto;
using Failure = ActorCluster.Protocol.Failure;
using Member = ActorCluster.Membership.Member;
using MemberState = ActorCluster.Protocol.Membership.MemberState;

namespace ActorCluster.Admin;

/// <summary>Checks an operator's command to transfer the leadership of a partition, before and after it is committed.</summary>
sealed class OrderedLeaders(ActorSystem system, TimeProvider time)
{
    /// <summary>This is less than a client's default timeout, so that the operator gets the explanation.</summary>
    static readonly TimeSpan TransferTimeout = TimeSpan.FromSeconds(8);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns why no leader would transfer a partition to a member, or null.</summary>
    public static Failure? Check(Member member, uint partition, MembershipSnapshot members)
    {
        var reason = member.State != MemberState.Up ? $"it is {member.State}"
            : member.IsImpaired ? $"it is impaired: {ImpairmentText.Of(member.Node.Fitness, members)}"
            : null;
        return reason is null ? null : Failures.NotExecuted(ErrorCode.Conflict, $"{member.Name} cannot lead partition {partition}, because {reason}");
    }

    /// <summary>Waits until a member itself reports that it leads a partition.</summary>
    /// <exception cref="MembershipException">It does not lead in time.</exception>
    public async Task ConfirmAsync(Member member, uint partition, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(TransferTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        var admin = PID.FromAddress(member.Address, AdminActor.Name);
        try
        {
            while (await system.Root.RequestAsync<object>(admin, new GetPartitions(), either.Token).ConfigureAwait(false) is not Partitions seen
                || !seen.Partitions_.Any(info => info.Partition.Id == partition && info.Leader == member.Uid.Value))
                await Task.Delay(PollInterval, time, either.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException or DeadLetterException)
        {
            throw new MembershipException(Failures.Unknown(
                ErrorCode.DeadlineExceeded,
                $"{member.Name} does not lead partition {partition} yet. A transfer waits for running calls and for the replica to catch up, and "
                    + "needs a LeaderPriority that is at least the leader's; 'actorctl partitions' shows whether it succeeds later"));
        }
    }
}
