using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Keyspace.Actors;

/// <summary>Has the partition map changed, from any node: whoever leads the coordinator commits it, and the answer is what came of it. Safe to call from any thread.</summary>
public sealed class MapChanges(MembershipService membership, NodeLinks links, TimeProvider time)
{
    readonly CoordinatorLeader _leader = new(membership, links, time);

    /// <summary>Answers other nodes.</summary>
    public void Serve() => links.Handlers.Answer(
        LinkMessage.ContentOneofCase.ChangeMap,
        async (_, question) => new LinkMessage { MapChanged = await CommitAsync(question.ChangeMap, links.Deadlines.After(CoordinatorLeader.Attempt)) });

    /// <summary>Has a change committed.</summary>
    /// <param name="command">What is to be changed.</param>
    /// <param name="ct">Ends the asking; it may be committed all the same.</param>
    /// <returns>The version of the map in force, and why nothing was changed.</returns>
    public async Task<PartitionMapReply> AskAsync(PartitionMapCommand command, CancellationToken ct)
    {
        var (answer, failure) = await _leader.AskAsync(() => new LinkMessage { ChangeMap = command }, static answer => answer.MapChanged?.Failure, ct);
        return answer?.MapChanged ?? Fail(failure);
    }

    /// <summary>Has a change committed that is planned by a map. A refusal counts only when that map is the one in force: by a newer one it is planned again.</summary>
    /// <param name="plan">Says what is to be changed in a map, or why nothing can be.</param>
    /// <param name="ct">Ends the asking; it may be committed all the same.</param>
    /// <returns>The version of the map in force, and why nothing was changed.</returns>
    public async Task<PartitionMapReply> PlanAsync(Func<PartitionMapView, ValueTask<(PartitionMapCommand? Command, Failure? Refused)>> plan, CancellationToken ct)
    {
        while (membership.Current.Partitions is { } known)
        {
            var (command, refused) = await plan(PartitionMapView.Of(known));

            // An empty command changes nothing, and its refusal tells the version in force.
            var reply = await AskAsync(refused is null ? command! : new PartitionMapCommand(), ct);
            reply.Failure = refused ?? reply.Failure;
            if (reply.Failure is null || reply.Version <= known.Version || !await HearsOfAsync(reply.Version, ct)) return reply;
        }

        return Fail(Failures.NotExecuted(ErrorCode.NotAMember, "this node does not know the partition map yet"));
    }

    /// <summary>Waits until this node knows a version of the map, or a newer one. False: the time was over first.</summary>
    async Task<bool> HearsOfAsync(ulong version, CancellationToken ct)
    {
        var heard = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        membership.Changed += Look;
        Look(membership.Current);
        await heard.Task.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        membership.Changed -= Look;
        return !ct.IsCancellationRequested;

        void Look(MembershipSnapshot members)
        {
            if (members.Partitions?.Version >= version) heard.TrySetResult();
        }
    }

    async Task<PartitionMapReply> CommitAsync(PartitionMapCommand command, CancellationToken ct)
    {
        var (reply, failure) = await _leader.CommitAsync(PartitionMapPart.PartName, command, ct);
        return reply as PartitionMapReply ?? Fail(failure);
    }

    static PartitionMapReply Fail(Failure? failure) => new() { Failure = failure ?? Failures.Unknown(ErrorCode.Internal, "the answer is none to a change of the partition map") };
}
