using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A stream that can write advances only as far as its consumer reads.</summary>
public sealed class StreamDemandTests : RuleTest
{
    IBacklog Backlog => Client.Backlog("a");

    [Fact]
    public void Reading_the_first_job_leaves_the_others_in_the_queue() => Run(AddBacklog, async () =>
    {
        await Backlog.Fill(100);
        Assert.Equal(0, await Backlog.Dequeue().FirstAsync());
        await Delay(1_000);
        Assert.Equal(99, await Backlog.Count());
        Assert.Equal(Enumerable.Range(1, 99), await Backlog.Dequeue().ToListAsync());
    });

    [Fact]
    public void A_stream_changes_the_state_only_for_the_items_that_are_read() => Run(AddBacklog, async () =>
    {
        Assert.Equal([1, 2, 3], await Backlog.Tickets().Take(3).ToListAsync());
        Assert.Equal([4, 5], await Backlog.Tickets().Take(2).ToListAsync());
    });

    [Fact]
    public void A_stream_sends_only_for_the_items_that_are_read() => Run(AddBacklog, async () =>
    {
        await Backlog.Billed().Take(3).ToListAsync();
        await Cluster.HealAsync();
        Assert.Equal(3, await Probe("fees").Balance());
    });

    static GrainKinds AddBacklog(GrainKinds kinds) => kinds.Add<BacklogGrain>("backlog");
}
