namespace ActorCluster.Workflows;

// Gives the code the changes that its steps and calls have made.
sealed partial class Execution
{
    /// <inheritdoc cref="RecordedChanges.Doubt"/>
    public Doubt? Doubt => _shared?.Recorded.Doubt;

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

    void CompleteWithChanges(Operation operation, Entry outcome, ChangeWatch? watch)
    {
        var isRecorded = outcome.Changes.Count > 0;
        var hasOverlapped = _runs != operation.BegunInRun;
        var obstacle = isRecorded ? null : outcome.WhyUnrecorded;
        Shared.Recorded.Count(outcome);
        if (isRecorded && operation.HasRunHere)
        {
            // The call of an earlier activation may have committed instead of this one's.
            _hasUnrecordedChanges |= watch is null || !watch.Changes.Take(outcome.Changes.Count).SequenceEqual(outcome.Changes);
            if (watch?.IsOutdated == true) obstacle = SharedData.OutdatedReason;
        }

        List<(Variable Variable, object? Value)> changed = [];
        RunCode(outcome, () =>
        {
            if (isRecorded && !operation.HasRunHere) obstacle = Shared.Recorded.Apply(outcome, operation.Variables, hasOverlapped);
            if (obstacle is not null) changed = [.. operation.Variables.Where(IsChanged).Select(variable => (variable, variable.Value))];
            operation.Complete?.Invoke(outcome);
        });
        var stale = Shared.Replaced.FindKept(operation, changed).ConvertAll(variable => variable.Name);
        if (IsStrict && Doubt is { } doubt) StopForChange(operation, doubt.Variables, doubt.Reason);

        // The execution that has run the step has its unrecorded changes, so only the next one must pause.
        if (obstacle is not null && (isRecorded || !operation.HasRunHere))
        {
            if (isRecorded) stale.AddRange(outcome.Changed.Except(operation.Variables.Select(variable => variable.Name)));
            if (stale.Count > 0) StopForChange(operation, ChangeWatch.Quote(stale), obstacle);
        }

        // The first fault is reported, and a missing change can be the cause of those that this finds.
        EndRun();

        bool IsChanged(Variable variable) => outcome.Changed.Contains(variable.Name) && (IsStrict ? !variable.IsExcluded : variable.IsNamed);
    }

    void StopForChange(Operation operation, string variables, string reason) => Stop(
        $"the {operation} has changed {variables}, which a replay cannot reproduce. Return the changed value and assign the result. If no later code "
        + $"needs the change, mark the field [NonSerialized], or set {nameof(StepOptions)}.{nameof(StepOptions.DiscardsChanges)}. {reason}");
}
