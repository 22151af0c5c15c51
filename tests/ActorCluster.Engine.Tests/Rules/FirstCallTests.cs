using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>The first call of a partition must open a session, and has its whole deadline for that.</summary>
public sealed class FirstCallTests : RuleTest
{
    bool _hasLeader;

    public FirstCallTests() => Options = Options with
    {
        Tamper = (request, response) =>
        {
            if (!_hasLeader && request.KvRequest?.OpenSession is not null) response.Failure = Failures.NotExecuted(ErrorCode.NoQuorum, "no leader");
        },
    };

    [Fact]
    public void It_outlasts_an_election_that_exceeds_the_request_timeout() => Run(async () =>
    {
        var call = Probe("a").InterleavedSlowly(Script(me => me.State.Cents++));
        await Delay(12_000);
        _hasLeader = true;
        await call;
        Assert.Equal(1, await Probe("a").Balance());
    });

    [Fact]
    public void It_names_the_cause_at_its_deadline() => Run(async () =>
    {
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").InterleavedSlowly(Script(me => me.State.Cents++)));
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.NoQuorum), (failure.Outcome, failure.Error));
    });
}
