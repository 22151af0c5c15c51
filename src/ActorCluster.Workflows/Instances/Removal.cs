namespace ActorCluster.Workflows;

/// <summary>Deletes an instance that has ended, when its retention expires or it is purged, and later its ID. Only turns use it.</summary>
sealed class Removal(WorkflowGrain grain)
{
    const string NotExpired = "the workflow's retention has not expired";

    InstanceState State => grain.State;

    TimeSpan SignalRetention => grain.Host.Options.SignalRetention;

    /// <summary>Only the reminder's own turn has no reminder, so a caller cannot use this request to end the retention early.</summary>
    public void Expire()
    {
        if (!State.HasEnded || grain.HasReminder) throw new GrainRefusedException(NotExpired);
        if (grain.Journal.IsStoppingChildren) grain.ScheduleExpiry();
        else if (State.UsesSignals) KeepOnlyId(SignalRetention);
        else grain.DeleteState();
    }

    public PurgeResult Purge(PurgeWorkflow purge)
    {
        var isSelected = State.HasEnded && State.RunId == purge.RunId && State.EndPosition == purge.EndPosition;
        if (!isSelected || grain.Journal.IsStoppingChildren) return new PurgeResult();

        // An instance may have ended before it reached its wait. Its signals were rejected until its retention expired, and senders rely on that.
        var remaining = grain.UntilReminder ?? TimeSpan.Zero;
        KeepOnlyId(State.UsesSignals || remaining > SignalRetention ? SignalRetention : remaining);
        return new PurgeResult { IsPurged = true };
    }

    public void Forget()
    {
        if (State.Status != Status.NotStarted || grain.HasReminder) throw new GrainRefusedException(NotExpired);
        if (State.Signals is > 0 and var signals) grain.Host.Telemetry.ReportUnconsumed(grain.Name, grain.Identity, signals);
        grain.DeleteState();
    }

    /// <summary>Leaves a record that rejects signals for a time, so that a late one cannot reach the next instance with this ID.</summary>
    void KeepOnlyId(TimeSpan time)
    {
        grain.Lifecycle.Reset();
        grain.Journal.ClearPending();
        State.HasExpired = true;
        grain.ScheduleForgetting(time);
        grain.DeactivateOnIdle();
    }
}
