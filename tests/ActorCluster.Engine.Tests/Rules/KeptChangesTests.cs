using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Engine.Tests.Rules;

public sealed class KeptChangesTests : RuleTest
{
    [Theory]
    [InlineData(nameof(IProbe.Plain))]
    [InlineData(nameof(IProbe.Batched))]
    [InlineData(nameof(IProbe.Interleaved))]
    public void Changes_up_to_the_call_commit_once_and_the_caller_gets_the_exception(string method)
    {
        Options = Options with { Tamper = LoseFirstReply };
        Run(async () =>
        {
            var script = Script(CountAndThrow);
            await InParallel(3, async _ =>
            {
                var failed = await Assert.ThrowsAsync<GrainCallException>(() => CallAsync(method, script));
                Assert.Equal((ErrorCode.GrainFailed, OutcomeKind.Unknown), (failed.Error, failed.Outcome));
                Assert.Equal("The PIN is wrong.", failed.InnerException?.Message);
            });

            await Cluster.HealAsync();
            Assert.Equal((3, 3), (await Probe("a").Balance(), await Probe("audit").Balance()));
            await Probe("a").Reading(Script(me => Assert.Equal([1, 1, 1], me.List.Select(row => row.Cents))));
        });

        static void LoseFirstReply(LinkMessage request, LinkMessage response)
        {
            if (request.GrainRequest?.Call is { Repeated: false } && response.GrainReply?.Failure?.Code == ErrorCode.GrainFailed)
                response.Failure = Failures.Unknown(ErrorCode.NotLeader, "the reply was lost");
        }
    }

    [Theory]
    [InlineData(Trigger.Send)]
    [InlineData(Trigger.Reminder)]
    [InlineData(Trigger.Timer)]
    public void Background_work_that_has_kept_changes_is_not_retried(Trigger trigger) => Run(async () =>
    {
        var script = Script(CountAndThrow);
        await Schedule(trigger, probe => probe.Plain(script));
        await Delay(120_000);

        Assert.Equal(1, await Probe("a").Balance());
        Assert.Empty(Cluster.DeadLetters);
    });

    [Fact]
    public void A_failure_without_kept_changes_is_still_not_executed() => Run(async () =>
    {
        var script = Script(me =>
        {
            me.KeepChanges();
            me.State.Cents++;
            Assert.Fail();
        });

        Assert.Equal(OutcomeKind.NotExecuted, (await Assert.ThrowsAsync<GrainCallException>(() => Probe("a").Plain(script))).Outcome);
        Assert.Equal(0, await Probe("a").Balance());
    });

    [Theory]
    [InlineData(false, 11)]
    [InlineData(true, 1)]
    public void A_callback_keeps_its_changes_within_the_waiting_turn(bool changesAfterward, int expected) => Run(async () =>
    {
        var callback = Script(me =>
        {
            me.State.Cents++;
            me.KeepChanges();
            if (changesAfterward) me.State.Cents += 100;
            Assert.Fail();
        });
        var relay = Script(me => me.Probe("a").Plain(callback));

        var error = await Record.ExceptionAsync(() => Probe("a").Plain(Script(async me =>
        {
            await Assert.ThrowsAsync<GrainCallException>(() => me.Probe("b").Plain(relay));
            me.State.Cents += 10;
        })));

        Assert.Equal((changesAfterward, expected), (error is not null, await Probe("a").Balance()));
    });

    [Fact]
    public void A_filter_that_retries_continues_from_the_kept_changes() => Run(kinds => kinds.AddFilter(new RetryOnce()), async () =>
    {
        var script = Script(CountAndThrow);
        await Assert.ThrowsAsync<GrainCallException>(() => Probe("a").Plain(script));
        Assert.Equal(2, await Probe("a").Balance());
    });

    [Theory]
    [InlineData(nameof(IProbe.Transactional))]
    [InlineData(nameof(IProbe.Reading))]
    public void A_transaction_and_a_read_reject_it(string method) => Run(async () =>
    {
        var failed = await Assert.ThrowsAsync<GrainCallException>(() => CallAsync(method, Script(me => me.KeepChanges())));
        Assert.Contains("KeepChanges cannot be used", failed.Message, StringComparison.Ordinal);
    });

    static void CountAndThrow(ProbeGrain me)
    {
        Change(1);
        me.KeepChanges();
        Change(100);
        throw new UnauthorizedAccessException("The PIN is wrong.");

        void Change(int cents)
        {
            me.State.Cents += cents;
            me.List.Add(new Money { Cents = cents });
            me.Send(to => to.Probe("audit").Add(cents));
        }
    }

    Task CallAsync(string method, int script) => method switch
    {
        nameof(IProbe.Batched) => Probe("a").Batched(script),
        nameof(IProbe.Interleaved) => Probe("a").Interleaved(script),
        nameof(IProbe.Transactional) => Probe("a").Transactional(script),
        nameof(IProbe.Reading) => Probe("a").Reading(script),
        _ => Probe("a").Plain(script),
    };

    sealed class RetryOnce : IIncomingGrainFilter
    {
        public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            if (await Record.ExceptionAsync(next) is not null) await next();
        }
    }
}
