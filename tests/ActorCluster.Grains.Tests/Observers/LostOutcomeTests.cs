using ActorCluster.Testing.Observers;

namespace ActorCluster.Grains.Tests.Observers;

public sealed class LostOutcomeTests
{
    [Fact]
    public async Task A_turn_with_an_unknown_outcome_reports_a_gap_instead_of_notifying()
    {
        await using var cluster = await TestCluster.StartAsync(
            partitions: 1, kinds: () => new GrainKinds().Add<BulletinGrain>("bulletin"), wrap: group => new LosingGroup(group));
        var (grains, reader) = (cluster.Nodes[0].Runtime.Grains, new BulletinReader());
        var bulletin = grains.Bulletin("b");
        await bulletin.Watch(reader.On(grains));
        for (var i = 0; i < 12; i++)
        {
            var gaps = reader.Gaps;
            var number = await bulletin.Post();
            await UntilAsync(() => reader.Numbers.Contains(number) || reader.Gaps > gaps);
        }

        // An attempt that was never proposed has the same number as its retry.
        Assert.Distinct(reader.Numbers);
        await UntilAsync(() => reader.Gaps > 0);
    }
}
