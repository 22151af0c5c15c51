using ActorCluster.Engine.Tests.Grains;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary><c>KeepChanges</c> in the turns that the runtime starts for an activation.</summary>
public sealed class KeptChangesWithoutCallTests : RuleTest
{
    [Fact]
    public void A_failing_activation_commits_what_it_has_kept() => Run(kinds => kinds.Add<SlowStarterGrain>("starter"), async () =>
    {
        var failed = await Assert.ThrowsAsync<GrainCallException>(CallAsync);
        Assert.Equal((ErrorCode.ActivationFailed, OutcomeKind.NotExecuted), (failed.Error, failed.Outcome));
        Assert.Equal("The first start fails.", failed.InnerException?.Message);

        Assert.Equal(2, (await CallAsync()).Price);

        Task<Total> CallAsync() => Cluster.Client().CallAsync<Total>("starter", "a", new Expire());
    });

    [Fact]
    public void Background_work_gets_the_exception_of_a_turn_that_has_kept_changes() => Run(async () =>
    {
        Exception? error = null;
        await Probe("a").Plain(Script(me => me.RunInBackground(async work => error = await Record.ExceptionAsync(() => work.RunTurnAsync(() =>
        {
            me.State.Cents++;
            me.KeepChanges();
            Assert.Fail("as planned");
        })))));
        await Delay(1_000);

        Assert.Equal(1, await Probe("a").Balance());
        Assert.Equal(OutcomeKind.Unknown, Assert.IsType<GrainCallException>(error).Outcome);
    });

    sealed class SlowStarterGrain : ReplicatedGrain<Total>
    {
        public SlowStarterGrain() => On<Expire>(_ => State);

        protected override Task OnActivateAsync(CancellationToken ct)
        {
            State.Price++;
            KeepChanges();
            if (State.Price > 1) return Task.CompletedTask;
            State.Price += 100;
            throw new InvalidOperationException("The first start fails.");
        }
    }
}
