using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A mutable value of a collection is one object for as long as a call uses it, like an object in the state.</summary>
public sealed class CollectionIdentityTests : RuleTest
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_dictionary_value_keeps_its_identity_across_an_await(bool storesAgain) => Run(async () =>
    {
        await Probe("a").Plain(Script(me => me.Rows["key"] = new Money()));
        await InParallel(20, _ => Probe("a").Interleaved(Script(async me =>
        {
            var row = me.Rows["key"];
            await me.Delay(100);
            row.Cents++;
            if (storesAgain) me.Rows["key"] = row;
        })));
        await Probe("a").Reading(Script(me => Assert.Equal(20, me.Rows["key"].Cents)));
    });

    [Fact]
    public void A_list_item_keeps_its_identity_across_an_await() => Run(async () =>
    {
        await Probe("a").Plain(Script(me => me.List.Add(new Money())));
        await InParallel(20, _ => Probe("a").Interleaved(Script(async me =>
        {
            var item = me.List[0];
            await me.Delay(100);
            item.Cents++;
            me.List[0] = item;
        })));
        await Probe("a").Reading(Script(me => Assert.Equal(20, me.List[0].Cents)));
    });

    [Fact]
    public void A_held_value_shows_the_committed_changes_of_plain_calls_only() => Run(async () =>
    {
        await Probe("a").Plain(Script(me => me.Rows["key"] = new Money()));
        var holder = Probe("a").Interleaved(Script(async me =>
        {
            var row = me.Rows["key"];
            await me.Delay(500);
            row.Cents++;
            me.Rows["key"] = row;
        }));
        await Delay(100);
        await Probe("a").Plain(Script(me => me.Rows["key"].Cents += 10));
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").Plain(Script(me =>
        {
            me.Rows["key"].Cents += 100;
            throw new InvalidOperationException("The change was declined.");
        })));
        await holder;
        await Probe("a").Reading(Script(me => Assert.Equal(11, me.Rows["key"].Cents)));
    });

    [Fact]
    public void A_read_only_method_finds_an_item_that_it_read_from_a_long_list() => Run(async () =>
    {
        await Fill();
        await Probe("a").Reading(Script(me => Assert.Equal(599, me.List.IndexOf(me.List.First(item => item.Cents == 599)))));
    });

    [Fact]
    public void A_read_only_method_gets_one_object_for_each_key_of_a_large_dictionary() => Run(async () =>
    {
        await Fill();
        await Probe("a").Reading(Script(me => Assert.Equal(600, me.Rows.Count(row => ReferenceEquals(row.Value, me.Rows[row.Key])))));
    });

    [Fact]
    public void A_read_only_method_fails_if_it_changes_the_last_item_of_a_long_list() => Run(async () =>
    {
        await Fill();
        var change = Script(me => me.List.First(item => item.Cents == 599).Cents++);
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").Reading(change));
    });

    Task Fill() => Probe("a").Plain(Script(me =>
    {
        for (var i = 0; i < 600; i++)
        {
            me.List.Add(new Money { Cents = i, Note = new string('x', 150) });
            me.Rows[$"{i}"] = new Money { Cents = i, Note = new string('x', 150) };
        }
    }));
}
