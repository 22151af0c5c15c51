using ActorCluster.Grains.Features.Applications;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Links;

namespace ActorCluster;

/// <summary>Commits the builds of application nodes through the coordinator's leader. This class is thread-safe.</summary>
sealed class BuildRegistry(MembershipHost member, TimeProvider time) : IBuildRegistry
{
    readonly CoordinatorLeader _leader = new(member.Membership, member.Links, time);

    public bool IsLeader => _leader.IsHere;

    public void Serve() => member.Links.Handlers.Answer(LinkMessage.ContentOneofCase.ChangeBuilds, async (_, request) =>
    {
        var deadline = member.Links.Deadlines.After(CoordinatorLeader.Attempt);
        var (reply, failure) = await _leader.CommitAsync(ApplicationBuildsPart.PartName, request.ChangeBuilds, deadline).ConfigureAwait(false);
        return new LinkMessage { ApplicationReply = reply as ApplicationReply ?? new ApplicationReply { Failure = failure } };
    });

    public async Task<Failure?> ChangeAsync(ChangeBuilds change, CancellationToken ct)
    {
        var (response, failure) = await _leader
            .AskAsync(() => new LinkMessage { ChangeBuilds = change }, static response => response.ApplicationReply?.Failure, ct)
            .ConfigureAwait(false);
        return failure ?? response!.ApplicationReply.Failure;
    }
}
