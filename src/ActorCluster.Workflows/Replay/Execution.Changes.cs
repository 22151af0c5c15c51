namespace ActorCluster.Workflows;

// Gives the code the changes that its steps and calls have made.
sealed partial class Execution
{
    void CompleteWithChanges(Operation operation, Entry outcome, ChangeWatch? watch)
    {
        var isRecorded = outcome.Changes.Count > 0;
        var hasOverlapped = _runs != operation.BegunInRun;
        var obstacle = isRecorded ? null : outcome.WhyUnrecorded;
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
        EndRun();

        // The execution that has run the step has its unrecorded changes, so only the next one must pause.
        if (obstacle is null || (operation.HasRunHere && !isRecorded)) return;
        if (isRecorded) stale.AddRange(outcome.Changed.Except(operation.Variables.Select(variable => variable.Name)));
        if (stale.Count == 0) return;
        Stop($"the {operation} has changed '{string.Join("' and '", stale)}', which a replay cannot reproduce. Return the changed value and assign "
            + $"the result, or set {nameof(StepOptions)}.{nameof(StepOptions.DiscardsChanges)} if no later code needs the change. {obstacle}");

        bool IsChanged(Variable variable) => outcome.Changed.Contains(variable.Name);
    }
}
