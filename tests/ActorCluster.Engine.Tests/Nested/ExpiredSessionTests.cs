using ActorCluster.Grains;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>
/// A client retries a call in a new session if the old one has expired, and one of release 0.4.0 gives the retry a new ID. So a handler that has had
/// effects must never be followed by that rejection.
/// </summary>
public sealed class ExpiredSessionTests : FailoverTest
{
    readonly List<string> _turnIds = [];

    public ExpiredSessionTests() => Options = Options with { Limit = TimeSpan.FromMinutes(20) };

    [Fact]
    public void A_call_in_an_expired_session_runs_once() => Run(async () =>
    {
        await Probe("a").Add(1);
        await EndSessionsAsync();

        await Probe("a").Plain(Pay(() => Task.CompletedTask));

        Assert.Single(_turnIds);
        Assert.Equal((1, 2), (await Probe("b").Balance(), await Probe("a").Balance()));
    });

    [Fact]
    public void A_call_does_not_start_in_a_session_that_is_about_to_expire() => Run(async () =>
    {
        await Probe("a").Add(1);
        await Delay((int)new KeyspaceOptions().SessionIdle.TotalMilliseconds - 1_000);

        await Probe("a").Plain(Pay(() => EndSessionsAsync(idle: TimeSpan.FromMinutes(1))));

        Assert.Single(_turnIds);
        Assert.Equal((1, 2), (await Probe("b").Balance(), await Probe("a").Balance()));
    });

    [Fact]
    public void A_call_whose_session_ends_after_its_nested_call_fails_and_does_not_run_again() => Run(async () =>
    {
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").Plain(Pay(() => EndSessionsAsync())));

        Assert.Equal((ErrorCode.Interrupted, OutcomeKind.Unknown), (failure.Error, failure.Outcome));
        Assert.Single(_turnIds);
        Assert.Equal((1, 0), (await Probe("b").Balance(), await Probe("a").Balance()));
    });

    [Fact]
    public void A_call_whose_session_ends_before_any_effect_runs_again_under_the_same_ID() => Run(async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            _turnIds.Add($"{Turn.Current!.Id} {Turn.Current.NewGuid()}");
            if (_turnIds.Count == 1) await EndSessionsAsync();
            me.State.Cents++;
        }));

        Assert.Equal(_turnIds[0], Assert.Single(_turnIds.Skip(1)));
        Assert.Equal(1, await Probe("a").Balance());
    });

    [Theory]
    [InlineData(false, OutcomeKind.NotExecuted)]
    [InlineData(true, OutcomeKind.Unknown)]
    public void A_retry_in_a_new_session_reports_whether_a_handler_has_run_before_it(bool endsInHandler, OutcomeKind expected) => Run(async () =>
    {
        await Probe("a").Add(1);
        if (!endsInHandler) await EndSessionsAsync();
        var script = Script(async me =>
        {
            _turnIds.Add(Turn.Current!.Id);
            if (!endsInHandler || _turnIds.Count > 1) throw new InvalidOperationException("declined");
            await EndSessionsAsync();
            me.State.Cents++;
        });

        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").Plain(script));

        Assert.Equal(expected, failure.Outcome);
    });

    int Pay(Func<Task> beforeCommit) => Script(async me =>
    {
        _turnIds.Add(Turn.Current!.Id);
        await me.Probe("b").Add(1);
        await beforeCommit();
        me.State.Cents++;
    });

    Task EndSessionsAsync(TimeSpan idle = default) =>
        Cluster.Run.Running(Cluster.Run.LeaderOf("a")!)!.EndSessionsAsync(Cluster.Run.GroupOfGrain("a"), idle);
}
