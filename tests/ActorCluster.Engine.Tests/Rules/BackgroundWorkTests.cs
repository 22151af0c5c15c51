using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

public sealed class BackgroundWorkTests : RuleTest
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Work_starts_only_after_its_turn_has_committed(bool inTransaction, bool throws) => Run(async () =>
    {
        var seen = new List<int>();
        var start = Script(async me =>
        {
            me.State.Cents = 1;
            me.RunInBackground(work =>
            {
                seen.Add(Cluster.State<Money>(ProbeGrain.KindName, "a").Cents);
                return work.RunTurnAsync(() => me.State.Cents += 10);
            });
            await me.Delay(100);
            if (throws) throw new InvalidDataException("The turn fails.");
        });

        var error = await Record.ExceptionAsync(() => inTransaction ? Probe("a").Transactional(start) : Probe("a").Plain(start));
        await Delay(1_000);

        Assert.Equal(throws, error is not null);
        Assert.Equal(throws ? [] : [1], seen);
        Assert.Equal(throws ? 0 : 11, await Probe("a").Balance());
    });

    [Fact]
    public void Work_keeps_its_grain_loaded_lets_calls_run_and_ends_with_the_activation()
    {
        ProbeOptions = new() { Idle = TimeSpan.FromSeconds(1) };
        Run(async () =>
        {
            var errors = new List<Exception?>();
            await Probe("a").Plain(Script(me => me.RunInBackground(async work =>
            {
                errors.Add(await Record.ExceptionAsync(() => me.Delay(Timeout.Infinite, work.CancellationToken)));
                errors.Add(await Record.ExceptionAsync(() => work.RunTurnAsync(() => me.State.Cents++)));
            })));
            await Delay(400_000);
            await Probe("a").Add(5);
            Assert.Empty(errors);

            await Probe("a").Plain(Script(me => me.DeactivateOnIdle()));
            await Delay(1_000);

            Assert.Equal([true, true], errors.Select(error => error is OperationCanceledException));
            Assert.Equal(5, await Probe("a").Balance());
        });
    }

    [Fact]
    public void Work_changes_the_state_only_in_a_synchronous_turn_that_succeeds() => Run(async () =>
    {
        await Probe("a").Plain(Script(me => me.RunInBackground(async work =>
        {
            Assert.Throws<InvalidOperationException>(() => me.State.Cents++);
            await Assert.ThrowsAsync<ArgumentException>(() => work.RunTurnAsync(() => Task.FromResult(me.State.Cents++)));
            await Assert.ThrowsAnyAsync<RequestFailedException>(() => work.RunTurnAsync(() => me.List[me.State.Cents++]));
            await me.Probe("a").Add(100);
        })));
        await Delay(1_000);

        Assert.Equal(100, await Probe("a").Balance());
    });

    [Fact]
    public void An_unrelated_async_void_method_does_not_hide_a_use_of_the_state_outside_a_turn() =>
        AsyncVoid.Run(Work_changes_the_state_only_in_a_synchronous_turn_that_succeeds);

    [Fact]
    public void A_waiting_read_continues_with_the_commit_that_it_waited_for() => Run(async () =>
    {
        var seen = new List<(bool Holds, int Cents, int Items)>();
        var wait = Script(async me => seen.Add((await me.WaitUntilAsync(() => me.State.Cents == 2), me.State.Cents, me.List.Count)));
        var add = Script(me => me.List.Add(new Money { Cents = ++me.State.Cents }));
        await Probe("a").Reading(wait);
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").Plain(wait));

        var waiting = Probe("a").Reading(wait);
        await Delay(50);
        await Probe("a").Plain(add);
        await Probe("a").Plain(add);
        await waiting;

        Assert.Equal([(false, 0, 0), (true, 2, 2)], seen);
    });
}
