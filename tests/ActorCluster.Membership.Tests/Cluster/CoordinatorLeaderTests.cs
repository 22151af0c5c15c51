using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership.Tests;

/// <summary>Tests when the coordinator's leader commits a command, and when a request to it is sent again.</summary>
public class CoordinatorLeaderTests
{
    [Theory]
    [InlineData(OutcomeKind.NotExecuted, 2)]
    [InlineData(OutcomeKind.Unknown, 1)]
    public async Task A_request_is_retried_after_a_lost_leadership_only_if_it_was_not_executed(OutcomeKind outcome, int expectedAttempts)
    {
        await using var fixture = new ClusterFixture(1);
        var node = await fixture.StartAsync(0, expect: 1);
        await node.UpAsync();
        var attempts = 0;
        var lost = new Failure { Outcome = outcome, Code = ErrorCode.NotLeader };
        node.Links.Handlers.Answer(LinkMessage.ContentOneofCase.ChangeMap, (_, _) =>
            ValueTask.FromResult(new LinkMessage { MapChanged = new() { Failure = Interlocked.Increment(ref attempts) == 1 ? lost : null } }));

        var (answer, failure) = await new CoordinatorLeader(node.Membership, node.Links, TimeProvider.System)
            .AskAsync(() => new LinkMessage { ChangeMap = new() }, reply => reply.MapChanged.Failure, Soon);

        Assert.Equal(expectedAttempts, attempts);
        Assert.Equal(outcome == OutcomeKind.Unknown ? lost : null, answer?.MapChanged.Failure ?? failure);
    }

    [Theory]
    [InlineData(Capabilities.Oldest - 1, false)]
    [InlineData(Capabilities.Oldest, true)]
    public async Task The_leader_commits_for_a_part_only_from_the_oldest_level_on(uint level, bool commits)
    {
        await using var fixture = new ClusterFixture(1);
        var node = await fixture.StartAsync(0, expect: 1, new MembershipOptions { Name = "node-0", Capability = level });
        await node.UpAsync();
        await UntilAsync(() => node.Membership.Coordinator?.Status.LeaderReady == true);

        var (_, failure) = await new CoordinatorLeader(node.Membership, node.Links, TimeProvider.System).CommitAsync("unknown", new Ping(), Soon);

        // Only the application of the committed command finds that the part does not exist.
        Assert.Equal(commits ? ErrorCode.InvalidArgument : ErrorCode.NotLeader, failure?.Code);
    }
}
