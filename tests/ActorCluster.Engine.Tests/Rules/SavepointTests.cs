using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>Whatever is retried or aborted within a turn leaves no change behind.</summary>
public sealed class SavepointTests : RuleTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_filter_that_retries_commits_only_the_last_run(bool isReentrant) => Run(kinds => kinds.AddFilter(new RetryOnce()), async () =>
    {
        var runs = 0;
        var script = Script(me =>
        {
            me.State.Cents++;
            me.List.Add(new Money());
            me.Send(to => to.Probe("b").Add(1));
            if (++runs == 1) throw new TimeoutException();
        });
        await (isReentrant ? Probe("a").Interleaved(script) : Probe("a").Plain(script));
        await Cluster.HealAsync();

        Assert.Equal((2, 1, 1), (runs, await Probe("a").Balance(), await Probe("b").Balance()));
        await Probe("a").Reading(Script(me => Assert.Single(me.List)));
    });

    [Fact]
    public void Parallel_blocks_roll_back_only_their_own_changes() => Run(async () =>
    {
        await Probe("a").Plain(Script(me => InParallel(6, i => Record.ExceptionAsync(() => me.Grains.RunTransactionAsync(async () =>
        {
            me.State.Cents -= 1 << i;
            await me.Probe("b").Add(1 << i);
            if (i % 2 == 1) throw new TimeoutException();
        })))));

        Assert.Equal((-21, 21), (await Probe("a").Balance(), await Probe("b").Balance()));
    });

    [Theory]
    [InlineData(false, 111)]
    [InlineData(true, 100)]
    public void A_block_in_a_stream_commits_or_rolls_back_its_changes(bool aborts, int expected) => Run(async () =>
    {
        await Probe("a").Streaming(Script(async me =>
        {
            await Record.ExceptionAsync(() => me.Grains.RunTransactionAsync(async () =>
            {
                await me.Probe("b").Add(1);
                me.State.Cents += 1;
                await me.Probe("b").Add(10);
                me.State.Cents += 10;
                if (aborts) throw new TimeoutException();
            }));
            me.State.Cents += 100;
        })).ToListAsync();

        Assert.Equal((expected, expected - 100), (await Probe("a").Balance(), await Probe("b").Balance()));
    });

    sealed class RetryOnce : IIncomingGrainFilter
    {
        public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            try
            {
                await next();
            }
            catch (TimeoutException)
            {
                await next();
            }
        }
    }
}
