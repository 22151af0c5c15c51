using ActorCluster.Grains;

namespace ActorCluster.Workflows;

/// <summary>Deletes an instance that has ended, when its retention expires or it is purged, and later its ID. Only turns use it.</summary>
/// <remarks>What remains of a purged instance is what remains of an expired one, so nodes of earlier releases can take over.</remarks>
sealed class Removal(WorkflowGrain grain)
{
    const string NotExpired = "the workflow's retention has not expired";

    InstanceState State => grain.State;

    /// <summary>A purge comes earlier than a sender can expect, so it also protects the ID of an instance that has not reached its wait.</summary>
    bool MayGetSignals => State.UsesSignals || State.LastSignal > 0 || State.Status != Status.Completed
        || grain.Versions.Any(code => SignalTypes.AwaitedBy(code.Type.Class).Count > 0);

    /// <summary>Only the reminder's own turn has no reminder, so a caller cannot use this request to end the retention early.</summary>
    public void Expire()
    {
        if (!State.HasEnded || grain.HasReminder) throw new GrainRefusedException(NotExpired);
        if (grain.Journal.IsStoppingChildren) grain.ScheduleExpiry();
        else Remove(keepsId: State.UsesSignals);
    }

    public PurgeResult Purge(PurgeWorkflow purge)
    {
        var isSelected = State.HasEnded && State.RunId == purge.RunId && State.EndPosition == purge.EndPosition;
        if (!isSelected || grain.Journal.IsStoppingChildren) return new PurgeResult();
        Remove(keepsId: MayGetSignals);
        return new PurgeResult { IsPurged = true };
    }

    public void Forget()
    {
        if (State.Status != Status.NotStarted || grain.HasReminder) throw new GrainRefusedException(NotExpired);
        if (State.Signals is > 0 and var signals) grain.Host.Telemetry.ReportUnconsumed(grain.Name, grain.Identity, signals);
        grain.DeleteState();
    }

    void Remove(bool keepsId)
    {
        if (!keepsId)
        {
            grain.DeleteState();
            return;
        }

        grain.Lifecycle.Reset();
        grain.Journal.ClearPending();
        State.HasExpired = true;
        grain.ScheduleForgetting();
        grain.DeactivateOnIdle();
    }
}
