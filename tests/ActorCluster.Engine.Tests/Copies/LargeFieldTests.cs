namespace ActorCluster.Engine.Tests.Copies;

/// <summary>Shared objects in fields harm no call, and the bounded search still reports the usual mistakes.</summary>
public sealed class LargeFieldTests : WorkshopTest
{
    [Theory]
    [InlineData(true, 10)]
    [InlineData(true, 5000)]
    [InlineData(false, 10)]
    [InlineData(false, 5000)]
    public void A_service_may_change_the_entries_of_its_catalog_that_a_grain_has_stored(bool isComplete, int size) =>
        InWorkshop(isComplete, async () =>
        {
            var identity = $"catalog-{isComplete}-{size}";
            var catalog = Jobs(size);
            await Call(me => me.Kept = catalog, identity);
            catalog.Add(new Job());
            await Call(me => (me.State.ById[0], me.State.ById[1]) = (catalog[0], me.Clipboard.Job = catalog[^1]), identity);

            catalog.ForEach(job => job.Pay());

            await Call(me => Assert.DoesNotContain(me.State.ById.Values, job => job.IsPaid()), identity);
            Assert.DoesNotContain(identity, Log);
        });

    [Fact]
    public void Background_work_may_store_its_own_object_repeatedly() => InWorkshop(async () =>
    {
        await Call(
            me =>
            {
                List<string> progress = [];
                me.RunInBackground(async work =>
                {
                    while (progress.Count < 3)
                    {
                        progress.Add("step");
                        await work.RunTurnAsync(() => me.State.Roles = progress);
                    }
                });
            },
            "progress");
        await Delay(500);
        await Call(me => Assert.Equal(3, me.State.Roles.Count), "progress");
        Assert.DoesNotContain("workshop/progress", Log);
    });

    [Fact]
    public void A_change_between_turns_is_logged_and_fails_no_call() => InWorkshop(async () =>
    {
        List<string> roles = [];
        await Call(me => me.Kept = roles = me.State.Roles, "between");
        roles.Add("lost");
        await Call(me => me.State.Messages++, "between");
        Assert.Contains("workshop/between changed an object in Kept", Log);
    });

    [Fact]
    public void A_bounded_search_finds_a_copy_next_to_a_large_field() => InWorkshop(isComplete: false, async () =>
    {
        await Call(me => (me.Kept, me.State.ById[1]) = (Jobs(5000), new Job()));
        await Call(me => me.Clipboard.Job = me.State.ById[1]);
        Assert.Contains("WorkshopGrain.Clipboard refers to a part of State", await FailureOf(Call(me => me.Clipboard.Job!.Pay())));
    });

    [Fact]
    public void A_bounded_search_checks_only_the_first_values_of_a_large_cache() => InWorkshop(isComplete: false, async () =>
    {
        await Call(me => Enumerable.Range(0, 1000).ToList().ForEach(i => me.Jobs[i] = new Job()));
        await Read(me => me.Jobs.ToList().ForEach(entry => me.Cache[entry.Key] = entry.Value));
        await Call(me => me.Cache[0] = me.Jobs[0]);
        Assert.Contains("WorkshopGrain.Cache refers to", await FailureOf(Call(me => me.Cache[0].Pay())));
        Assert.Contains("WorkshopGrain.Cache refers to", await FailureOf(Call(me => me.Cache[63].Pay())));
        await Call(me => me.Cache[64].Pay());
    });

    [Fact]
    public void An_own_object_that_comes_within_reach_of_a_bounded_search_fails_no_call() => InWorkshop(isComplete: false, async () =>
    {
        var jobs = Jobs(5000);
        await Call(me => me.Kept = jobs);
        await Call(me => me.State.ById[1] = jobs[0] = jobs[^1]);
        await Call(_ => jobs[0].Pay());
        await Call(me => me.State.ById[1] = jobs[0]);
        await Read(me => Assert.True(me.State.ById[1].IsPaid()));
    });

    [Fact]
    public void The_comparison_of_a_large_copy_is_spread_over_turns() => InWorkshop(isComplete: false, async () =>
    {
        Dictionary<int, Job> kept = [];
        await Call(me => Enumerable.Range(0, 2000).ToList().ForEach(i => me.State.ById[i] = new Job()), "spread");
        await Call(me => me.Kept = kept = me.State.ById, "spread");
        await Call(_ => { }, "spread");
        Assert.Contains("refers to a part of State", await FailureOf(Call(_ => kept.Remove(1000), "spread")));

        await Call(_ => kept[1999].Pay(), "spread");
        for (var i = 0; i < 8; i++) await Call(_ => { }, "spread");

        Assert.Contains("workshop/spread changed an object in Kept", Log);
    });

    static List<Job> Jobs(int count) => [.. Enumerable.Range(0, count).Select(_ => new Job())];
}
