using Edge.Contracts;

namespace EdgeAgent.Sync;

/// <summary>One step of a sync.</summary>
public abstract record SyncStep
{
    public sealed record Migrate(Schema Schema) : SyncStep;

    public sealed record UndoMigration(Schema Schema) : SyncStep;

    /// <summary>Downloads, verifies and health-checks a version. The version is not visible until the commit.</summary>
    public sealed record Prepare(FunctionVersion Version) : SyncStep;

    public sealed record Discard(FunctionVersion Version) : SyncStep;

    /// <summary>Switches the node to the new state. After this step, the plan is never undone.</summary>
    public sealed record Commit(AgentState State) : SyncStep;
}

/// <summary>
/// Runs a plan as one transaction. Yields the steps in the plan's order, with the commit last. After a step fails, yields the steps that undo the
/// completed ones, in reverse order.
/// </summary>
public sealed class SyncTransaction
{
    readonly Queue<SyncStep> _steps;
    readonly Stack<SyncStep> _undo = new();

    public SyncTransaction(AgentState before, SyncPlan plan, DateTimeOffset now)
    {
        var after = before with { Revision = plan.Revision, Routes = plan.Routes };
        List<SyncStep> steps = [];
        foreach (var action in plan.Actions.OrderBy(a => a.Order))
        {
            if (ToStep(action) is { } step) steps.Add(step);
            after = Apply(after, action, now);
        }

        _steps = new Queue<SyncStep>([.. steps, new SyncStep.Commit(after)]);
    }

    public bool HasFailed { get; private set; }

    /// <summary>The next step, or null if the transaction has finished.</summary>
    public SyncStep? Next => HasFailed ? _undo.TryPeek(out var undo) ? undo : null : _steps.TryPeek(out var step) ? step : null;

    public void Done()
    {
        if (HasFailed)
        {
            _undo.Pop();
            return;
        }

        if (Undo(_steps.Dequeue()) is { } undo) _undo.Push(undo);
    }

    public void Fail() => HasFailed = true;

    static SyncStep? Undo(SyncStep step) => step switch
    {
        SyncStep.Migrate migrate => new SyncStep.UndoMigration(migrate.Schema),
        SyncStep.Prepare prepare => new SyncStep.Discard(prepare.Version),
        _ => null,
    };

    static SyncStep? ToStep(SyncAction action) => action switch
    {
        { Type: SyncActionType.ApplySchema, Payload.Schema: { } schema } => new SyncStep.Migrate(schema),
        { Type: SyncActionType.AddFunction, Payload.Function: { } function } => new SyncStep.Prepare(function),
        { Type: SyncActionType.RemoveFunction, Payload.Function: not null } => null,
        _ => throw new InvalidDataException($"action {action.Order} of the plan, {action.Type}, has no payload"),
    };

    static AgentState Apply(AgentState state, SyncAction action, DateTimeOffset now) => action switch
    {
        { Payload.Schema: { } schema } => state with { SchemaVersion = schema.Version },
        { Type: SyncActionType.AddFunction, Payload.Function: { } function } => state.With(function, now),
        { Payload.Function: { } function } => state.Without(function.FunctionId, function.Version),
        _ => state,
    };
}
