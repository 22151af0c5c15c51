using ActorCluster.Grains.Model;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Execution;

/// <summary>Admits, resumes and ends the reentrant calls of an activation. It runs in the mailbox.</summary>
/// <remarks>It has no state of its own, so it is a struct that an idle activation does not keep.</remarks>
readonly struct Interleaving(CallDispatcher calls)
{
    /// <summary>Accepts a call. It starts when its session is known to have no record of an earlier attempt.</summary>
    public void Admit(Invocation call)
    {
        calls.Scheduler.Dequeue(call);
        if (WhyNot(call) is { } failure)
        {
            calls.Replies.Reject(call, failure);
            return;
        }

        Begin(call);
        calls.NoteWaiting(call);
        // An in-memory grain remembers its own replies, so only a retry can have a record.
        var mayHaveRecord = call.Request.Call is { Session: not null } envelope && (envelope.Repeated || calls.Turns.Grain is not InMemoryGrain);
        if (mayHaveRecord) _ = ResumeUnlessCommittedAsync(calls, call);
        else Resume(calls, call);
    }

    /// <summary>A message or a reminder yields only to calls that are in progress, because those may hold a lock that it awaits.</summary>
    public void AdmitDelivery(Invocation call)
    {
        if (calls.Scheduler.Interleaved is { } others && !IsFull(others)) Begin(call);
        else call.Mode = CallMode.Turn;
    }

    /// <summary>Replies to a call whose segments have been committed or lost, or waits for its next segment.</summary>
    public void Conclude(Invocation call, Segments segments, CallResponse? replacement)
    {
        if (replacement is null) segments.HasCommitted = segments.HasChanged;
        else segments.HasChanged = segments.HasCommitted;

        var response = replacement ?? (call.Result is { } result ? CallResponse.Of(result) : null);
        var failure = response is null ? segments.Interruption : response.Value.Reply.Failure;
        if (segments.HasChanged) response?.Reply.WroteNothing = false;
        // A retry finds out whether a batch with an unknown outcome has committed.
        if (failure is not null) calls.Replies.Reject(call, failure.Outcome == OutcomeKind.Unknown ? failure : segments.Report(failure));
        else if (response is not null) calls.Replies.Send(call, response);
        else if (segments.Continuations.HasWork) calls.Scheduler.Interleaved?.MarkReady(call);
        else ResumeWhenReady(calls, call, segments);
    }

    /// <summary>Fails a call at its await, unless it ends in the batch that is in progress.</summary>
    public void Interrupt(Invocation call, Failure failure)
    {
        if (call.Segments is not { } segments) calls.Replies.Reject(call, failure);
        else if (calls.Scheduler.Writer?.Calls.Contains(call) == true) segments.Interruption = failure;
        else calls.Replies.Reject(call, segments.Report(failure));
    }

    /// <summary>Releases what a call holds when it replies. The rest of its code runs outside any turn.</summary>
    public void End(Invocation call, Segments segments)
    {
        segments.Claim.Release();
        if (call.Phase == CallPhase.Returned)
        {
            call.Turn.Requests.Hold = null;
        }
        else
        {
            call.Turn.Interrupt();
            call.Deadline?.Abort();
        }

        calls.Runner.Detach(call);
    }

    void Begin(Invocation call)
    {
        call.Segments = new Segments();
        call.Prepare(calls);
        call.Turn.IsInterleaved = true;
        calls.Scheduler.BeginInterleaving(call);
        calls.Transfers.WaitFor(call);
        calls.Services.Scheduler.Watch?.Invoke(call.HandlerEndedAsync());
    }

    bool IsFull(InterleavedCalls? others) => others?.Calls.Count >= calls.Scheduler.Capacity || others?.Bytes >= GrainLimits.ReentrantBytes;

    Failure? WhyNot(Invocation call)
    {
        if (IsFull(calls.Scheduler.Interleaved))
            return Failures.NotExecuted(
                ErrorCode.Overloaded,
                $"{calls.Activation.Address} has reached its limit of {calls.Scheduler.Capacity} reentrant calls or " +
                $"{GrainLimits.ReentrantBytes} bytes of their arguments; retry later or raise MaxWaiting");
        if (calls.Transfers.Defer(call) is { } deferred) return deferred;
        return calls.Retirement?.AdmitsReentrant(call) == false ? calls.Replies.NotStarted("its activation is ending") : null;
    }

    static async Task ResumeUnlessCommittedAsync(CallDispatcher calls, Invocation call)
    {
        var earlier = await calls.Commits.FindEarlierAttemptAsync(call.Request).ConfigureAwait(false);
        calls.Post(() =>
        {
            if (earlier?.Failure is { } failure) calls.Replies.Reject(call, failure);
            if (earlier?.Read?.Stored is { } stored) calls.Replies.Send(call, CallResponse.Of(stored));
            Resume(calls, call);
        });
    }

    static void ResumeWhenReady(CallDispatcher calls, Invocation call, Segments segments) =>
        segments.Continuations.WhenReady(() => calls.Post(() => Resume(calls, call)));

    static void Resume(CallDispatcher calls, Invocation call)
    {
        if (!call.HasReplied) calls.Scheduler.Interleaved?.MarkReady(call);
        calls.Continue();
    }
}
