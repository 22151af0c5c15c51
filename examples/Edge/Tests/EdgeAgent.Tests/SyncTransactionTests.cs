using Edge.Contracts;
using EdgeAgent.Sync;
using EdgeAgent.Tests.Fixture;
using FsCheck.Fluent;

namespace EdgeAgent.Tests;

public sealed class SyncTransactionTests
{
    static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    /// <summary>If any step fails, the completed steps are undone in reverse order and nothing is committed.</summary>
    [Fact]
    public void A_plan_is_executed_atomically()
    {
        var plans = from schemas in Gen.Choose(0, 3)
                    from functions in Gen.Choose(0, 3)
                    from failsAt in Gen.Choose(0, 10)
                    select (schemas, functions, failsAt);
        Prop.ForAll(plans.ToArbitrary(), given =>
        {
            var (schemas, functions, failsAt) = given;
            var transaction = new SyncTransaction(new AgentState(), Plan(schemas, functions), Noon);
            var (done, undone) = (new List<SyncStep>(), new List<SyncStep>());
            while (transaction.Next is { } step)
            {
                if (!transaction.HasFailed && done.Count == failsAt)
                {
                    transaction.Fail();
                    continue;
                }

                (transaction.HasFailed ? undone : done).Add(step);
                transaction.Done();
            }

            var hasCommitted = done.LastOrDefault() is SyncStep.Commit;
            return hasCommitted == failsAt > schemas + functions
                && (hasCommitted ? undone.Count == 0 : undone.SequenceEqual(done.Select(Undo).Reverse()));
        }).MustHold();
    }

    [Fact]
    public void The_commit_has_all_that_the_plan_says()
    {
        var before = new AgentState { SchemaVersion = 1 }.With(Version("a", 1), Noon).With(Version("gone", 3), Noon);
        SyncAction[] actions =
        [
            new(SyncActionType.RemoveFunction, 3, new SyncPayload(Version("gone", 3)), ""),
            new(SyncActionType.RemoveFunction, 4, new SyncPayload(Version("a", 1)), ""),
            new(SyncActionType.AddFunction, 2, new SyncPayload(Version("a", 2)), ""),
            new(SyncActionType.ApplySchema, 1, new SyncPayload(Schema: new Schema(2, "up", "down")), ""),
        ];
        var transaction = new SyncTransaction(before, new SyncPlan("s", 9, actions, [new Route { Path = "/", FunctionId = "a" }]), Noon.AddHours(1));
        Assert.IsType<SyncStep.Migrate>(transaction.Next);
        transaction.Done();
        Assert.IsType<SyncStep.Prepare>(transaction.Next);
        transaction.Done();
        var after = Assert.IsType<SyncStep.Commit>(transaction.Next).State;
        Assert.Equal((9, 2, 1), (after.Revision, after.SchemaVersion, after.Routes.Count));
        // The previous version is kept in case the new one fails.
        Assert.Equal([new DeployedFunction(Version("a", 2), Version("a", 1), Noon.AddHours(1))], after.Functions);
        Assert.Equal(Version("a", 1), after.RolledBack("a", Noon).Find("a")!.Active);
    }

    [Fact]
    public void Nothing_newer_is_kept_for_a_version_that_fails()
    {
        var state = new AgentState().With(Version("a", 1), Noon).With(Version("a", 2), Noon).With(Version("a", 1), Noon);
        Assert.Null(state.Find("a")!.Previous);
    }

    static FunctionVersion Version(string id, int version) => Wat.Describe([], id, version);

    static SyncPlan Plan(int schemas, int functions) => new("s", 1,
    [
        .. Enumerable.Range(1, schemas).Select(
            v => new SyncAction(SyncActionType.ApplySchema, v, new SyncPayload(Schema: new Schema(v, "up", "down")), "")),
        .. Enumerable.Range(1, functions).Select(
            v => new SyncAction(SyncActionType.AddFunction, schemas + v, new SyncPayload(Version($"f{v}", v)), "")),
    ], []);

    static SyncStep Undo(SyncStep step) => step switch
    {
        SyncStep.Migrate m => new SyncStep.UndoMigration(m.Schema),
        SyncStep.Prepare p => new SyncStep.Discard(p.Version),
        _ => step,
    };
}
