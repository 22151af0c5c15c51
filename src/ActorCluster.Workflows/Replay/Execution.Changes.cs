namespace ActorCluster.Workflows;

// Handles the variables that steps and calls capture.
sealed partial class Execution
{
    RecordedChanges? _recorded;
    ReplacedObjects? _replaced;

    /// <summary>Gets whether the history has changes that release 0.6.0 or 0.7.0 has recorded, and that the code needs.</summary>
    public bool HasRecordedChanges => _recorded is not null;

    /// <summary>Gets the name of the operations whose order an operator must confirm, or null.</summary>
    public string? UnconfirmedOrder => IsStrict ? Items.Unverified : null;

    /// <summary>Starts to watch the variables of an attempt. Returns null, and sets <see cref="Fault"/>, if they cannot be compared.</summary>
    public CaptureWatch? Watch(Operation operation)
    {
        var watch = Captured.Watch(operation, operation.Captures);
        if (watch.Obstacle is not { } obstacle) return operation.Watch = watch;
        Captured.End(watch);
        Stop(obstacle);
        return null;
    }

    /// <summary>Returns a step that must not start, because it may have used its idempotency key with other values, or null.</summary>
    public Operation? FindStepWithOtherItem(long nowMs)
    {
        if (!IsStrict || Ending is not null) return null;
        foreach (var operation in Open)
        {
            var hasOtherItem = operation is { Kind: OperationKind.Step, HasUnrecordedItem: true, MayUseOtherItem: false };
            if (hasOtherItem && operation is { Attempt: null, IsCanceled: false } && operation.IsActive(nowMs)) return operation;
        }

        return null;
    }

    void CompleteWithChanges(Operation operation, Entry outcome)
    {
        var isRecorded = outcome.Changes.Count > 0;
        var hasOverlapped = _runs != operation.BegunInRun;
        var obstacle = isRecorded ? null : outcome.WhyUnrecorded;

        // A step that now returns its value cannot read an outcome that has only the change, and that error would hide the cause.
        var lacksResult = outcome.Value.Length == 0 && operation.Body?.Result is not null;
        List<(Variable Variable, object? Value)> changed = [];
        RunCode(outcome, () =>
        {
            if (isRecorded) obstacle = (_recorded ??= new()).Apply(outcome, operation.Variables, hasOverlapped);
            if (obstacle is not null) changed = [.. operation.Variables.Where(IsChanged).Select(variable => (variable, variable.Value))];
            if (lacksResult) obstacle = "The history has no result of it.";
            else operation.Complete?.Invoke(outcome);
        });
        if (obstacle is not null)
        {
            var stale = (_replaced ??= new(Captured.Data)).FindKept(operation, changed).ConvertAll(variable => variable.Name);
            if (isRecorded) stale.AddRange(RecordedChanges.VariablesOf(outcome).Except(operation.Variables.Select(variable => variable.Name)));
            if (lacksResult) stale = [.. RecordedChanges.VariablesOf(outcome)];
            if (stale.Count > 0) StopForChange(operation, CaptureWatch.Quote(stale), obstacle);
        }

        // The first fault is reported, and a missing change can be the cause of those that this finds.
        EndRun();

        bool IsChanged(Variable variable) => !variable.IsExcluded && RecordedChanges.VariablesOf(outcome).Contains(variable.Name);
    }

    void StopForChange(Operation operation, string variables, string reason) => Stop(
        $"the history says that the {operation} has changed {variables}, which the replay cannot reproduce. If you have corrected the step, keep its "
        + $"earlier code behind flow.Patched. If no later code needs the change, mark the field [NonSerialized], or set {nameof(StepOptions)}."
        + $"{nameof(StepOptions.DiscardsChanges)}. Otherwise return the value, and restart the instance from the step. {reason}");
}
