namespace EdgeControlPlane.Tests;

public sealed class SyncPlannerTests
{
    static readonly NodeInfo Node = new() { Id = "n", Name = "edge", Region = "tokyo", Revision = 3 };

    static readonly Schema[] Schemas = [.. Enumerable.Range(1, 20).Select(v => new Schema(v, $"up {v}", $"down {v}"))];

    public static TheoryData<int> Seeds => Draws.Seeds(100);

    /// <summary>A plan depends neither on the order of the state's entries nor on how often it is requested.</summary>
    [Theory, MemberData(nameof(Seeds))]
    public void The_same_state_gives_the_same_plan(int seed)
    {
        var draws = new Draws(seed);
        var (target, present) = (draws.Target(8, draws.Number(6), 7), Present(draws));
        var plan = Plan(target, present);
        var again = Plan(
            target with { Functions = draws.Shuffled(target.Functions) }, present with { Functions = draws.Shuffled(present.Functions) });
        Assert.Equal(plan.SyncId, again.SyncId);
        Assert.Equal(plan.Actions, again.Actions);
    }

    [Theory, MemberData(nameof(Seeds))]
    public void A_node_that_executes_plans_converges_to_the_desired_state(int seed)
    {
        var draws = new Draws(seed);
        var (target, present) = (draws.Target(8, draws.Number(20), 7), Present(draws));
        for (var plans = 0; Plan(target, present) is { Actions.Count: > 0 } plan; plans++)
        {
            Assert.True(plans < 4);
            Assert.Equal(Enumerable.Range(1, plan.Actions.Count), plan.Actions.Select(a => a.Order));
            Assert.Equal(plan.Actions.Select(a => a.Type).Order(), plan.Actions.Select(a => a.Type));
            present = SyncPlanner.After(plan, present);
        }

        Assert.Equal(target.SchemaVersion, Math.Min(target.SchemaVersion, present.SchemaVersion));
        Assert.Equal(
            target.Functions.Select(a => Has(a.Version)).OrderBy(f => f.Name, StringComparer.Ordinal),
            present.Functions.OrderBy(f => f.Name, StringComparer.Ordinal));
        Assert.Equal(7, Plan(target, present).Revision);
    }

    [Fact]
    public void A_node_that_lacks_many_schemas_gets_them_first_and_keeps_its_revision()
    {
        var plan = Plan(new Target(7, 20, [new Assignment("d", Draws.Version("f", 1), null)], []), new PresentState(2, []));
        Assert.Equal((SyncPlanner.MostSchemas, 3), (plan.Actions.Count, plan.Revision));
        Assert.All(plan.Actions, a => Assert.Equal(SyncActionType.ApplySchema, a.Type));
    }

    static PresentState Present(Draws draws)
    {
        var some = Enumerable.Range(0, 8).Where(_ => draws.Chance(0.5));
        return new PresentState(draws.Number(6), [.. some.Select(i => Has(Draws.Version($"f{i}", 1 + draws.Number(3))))]);
    }

    static PresentFunction Has(FunctionVersion function) => new(function.FunctionId, function.Version, function.Hash);

    static SyncPlan Plan(Target target, PresentState present)
    {
        var missing = Schemas.Where(s => s.Version > present.SchemaVersion && s.Version <= target.SchemaVersion);
        return SyncPlanner.Plan(Node, target, present, [.. missing.Take(SyncPlanner.MostSchemas)]);
    }
}
