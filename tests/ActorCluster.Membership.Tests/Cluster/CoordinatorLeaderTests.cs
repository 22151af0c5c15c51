using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Membership.Tests;

/// <summary>Tests when a request to the coordinator's leader is sent again.</summary>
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
        await UntilAsync(() => node.Membership.Current.Capability >= Capabilities.Tables);
        var attempts = 0;
        var lost = new Failure { Outcome = outcome, Code = ErrorCode.NotLeader };
        node.Links.Handlers.Answer(LinkMessage.ContentOneofCase.ChangeMap, (_, _) =>
            ValueTask.FromResult(new LinkMessage { MapChanged = new() { Failure = Interlocked.Increment(ref attempts) == 1 ? lost : null } }));

        var (answer, failure) = await new CoordinatorLeader(node.Membership, node.Links, TimeProvider.System)
            .AskAsync(() => new LinkMessage { ChangeMap = new() }, reply => reply.MapChanged.Failure, Soon);

        Assert.Equal(expectedAttempts, attempts);
        Assert.Equal(outcome == OutcomeKind.Unknown ? lost : null, answer?.MapChanged.Failure ?? failure);
    }
}
