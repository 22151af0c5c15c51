namespace ActorCluster.Engine.Tests.Copies;

/// <summary>Shared objects in fields harm no call, and a mistake is found however large its field is.</summary>
public sealed class LargeFieldTests : WorkshopTest
{
    [Theory]
    [InlineData(10)]
    [InlineData(5000)]
    public void A_service_may_change_the_entries_of_its_catalog_that_a_grain_has_stored(int size) =>
        InWorkshop(async () =>
        {
            var identity = $"catalog-{size}";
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
        Assert.Contains("workshop/between changed stored data in Kept", Log);
    });

    [Fact]
    public void A_copy_next_to_a_large_field_is_found() => InWorkshop(async () =>
    {
        await Call(me => (me.Kept, me.State.ById[1]) = (Jobs(5000), new Job()));
        await Call(me => me.Clipboard.Job = me.State.ById[1]);
        Assert.Contains("WorkshopGrain.Clipboard refers to a part of State", await FailureOf(Call(me => me.Clipboard.Job!.Pay())));
    });

    [Fact]
    public void Every_change_through_an_index_of_the_state_fails() => InWorkshop(async () =>
    {
        await Call(me => Enumerable.Range(0, 200).ToList().ForEach(i => me.State.ById[i] = new Job()));
        await Call(me => me.State.ById.ToList().ForEach(entry => me.Cache[entry.Key] = entry.Value));
        for (var i = 0; i < 200; i++)
            Assert.Contains("WorkshopGrain.Cache refers to a part of State", await FailureOf(Call(me => me.Cache[i].Pay())));
    });

    [Fact]
    public void A_change_at_the_end_of_a_large_copy_fails_its_own_call() => InWorkshop(async () =>
    {
        Dictionary<int, Job> kept = [];
        await Call(me => Enumerable.Range(0, 2000).ToList().ForEach(i => me.State.ById[i] = new Job()));
        await Call(me => me.Kept = kept = me.State.ById);
        await Call(_ => { });
        Assert.Contains("refers to a part of State", await FailureOf(Call(_ => kept[1999].Pay())));
    });

    [Fact]
    public void A_field_that_slows_every_turn_is_named() => InWorkshop(async () =>
    {
        await Call(me => (me.Kept, me.State.Messages) = (Jobs(60_000), 1));
        Assert.Contains("objects in Kept for old copies", LogOfKind);
    });

    static List<Job> Jobs(int count) => [.. Enumerable.Range(0, count).Select(_ => new Job())];
}
