using ActorCluster.Grains;
using Google.Protobuf;

namespace ActorCluster.Workflows;

/// <summary>Executes the requests that only instances, their attempts and limits send.</summary>
sealed class InternalRequests(WorkflowGrain grain)
{
    InstanceState State => grain.State;

    /// <exception cref="GrainRefusedException">The caller is not an instance.</exception>
    public static Parent CallingInstance() => Turn.Current?.Caller is { } caller && WorkflowType.NameOf(caller.Kind) is { } workflow
        ? new Parent { Workflow = workflow, Id = caller.Identity }
        : throw new GrainRefusedException("only a workflow can send this request");

    public void Settle(SettleOperation settle)
    {
        CallingInstance();
        if (grain.Journal.TrySettle(settle.Ticket, settle.Outcome)) grain.Wake();
        else if (settle.Outcome.Kind == OperationKind.Call) throw grain.Conflict("no longer waits for this call"); // This aborts its transaction.
        else ForgetIfExpired();
    }

    public void Stop(StopOperations range)
    {
        CallingInstance();
        grain.Journal.ContinueStopping(range);
        ForgetIfExpired();
    }

    /// <summary>The parent waits for an outcome in any case. A child that runs or is paused will send one.</summary>
    public void RetryChild(Ticket ticket)
    {
        var parent = new Parent(CallingInstance()) { Ticket = ticket };
        var isChild = parent.Equals(State.Parent);
        var hasFailed = isChild && State.Status == Status.Failed;
        if (hasFailed && State.Retries.Count < WorkflowLimits.Restarts && grain.Lifecycle.FindCanceledChild() is null) grain.Lifecycle.Retry();
        else if (isChild && State.HasEnded) grain.Lifecycle.Report(parent, grain.Journal.At(State.EndPosition));
        else if (!isChild) grain.Lifecycle.Report(parent, new Entry { Error = WorkflowError.Of("Its retention has expired.") });
        ForgetIfExpired();
    }

    public void Grant(GrantPermit grant)
    {
        if (Turn.Current?.Caller is not { Kind: LimitGrain.KindName } limit) throw new GrainRefusedException("only a limit can send this request");
        if (grain.Permits.Accept(grant.Permit.Ticket)) return;
        grain.SendToLimit(limit.Identity, new ReleasePermit { Permit = grant.Permit.Clone() });
        ForgetIfExpired();
    }

    public IMessage Report(ReportAttempt report)
    {
        CallingInstance();
        var isCurrent = State.Status == Status.Running && report.Ticket.RunId == State.RunId;
        var orders = isCurrent ? grain.Claims.Accept(report, grain.IsInterrupted || grain.HasTakenOver, grain.NowMs) : new AttemptOrders();
        if (!orders.IsNeeded)
        {
            ForgetIfExpired();
            return orders;
        }

        if (report.Checkpoint.Length > 0) grain.Checkpoints.Set(report.Ticket.Position, report.Checkpoint);
        else orders.Checkpoint = grain.Checkpoints.Of(report.Ticket.Position)?.Value ?? "";

        // Neither a step that advances nor one that has survived a move is what crashes nodes.
        if (report.Checkpoint.Length > 0 || !grain.IsOwnerHere(report.Owner)) State.Recoveries = 0;
        if (grain.IsInterrupted || report.Result is not null) grain.Wake();
        return orders;
    }

    /// <summary>A late message would otherwise store an empty instance.</summary>
    void ForgetIfExpired()
    {
        if (State is { Status: Status.NotStarted, Signals: 0, HasExpired: false }) grain.DeleteState();
    }
}
