using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Recognizes the duplicates that the partition's log cannot: those of calls in progress, and those of calls that have run without a log entry.
/// It runs in the mailbox, and every call passes through it on arrival and with its reply. <see cref="Keyspace.CallHistory"/> knows all others.
/// </summary>
/// <remarks>It has no state of its own, so it is a struct that an idle activation does not keep.</remarks>
readonly struct DuplicateCalls(CallDispatcher calls)
{
    GrainForm Form => calls.Turns.Grain.Form;

    InMemoryRecords InMemoryRecords => calls.Services.InMemoryRecords;

    /// <summary>Replies to a duplicate, or has it join its original. Returns false if the call must run.</summary>
    public bool TryHandle(Invocation call)
    {
        if (call.Request.Call is not { } envelope) return false;

        // A call in progress has no reply yet. If later replies were dropped, its own would seem to be among them.
        var original = FindOriginal(call);
        if (original is not { HasReplied: false } && FindReply(call, envelope) is { } first)
        {
            call.Reply(new CallResponse(first, null));
            return true;
        }

        if (original is not null)
        {
            call.Log(calls.Services.CallLog, calls.Turns.Grain, "joins its earlier attempt");
            original.Attach(call);
            return true;
        }

        if (CheckOtherRuns(call) is not { } failure) return false;
        call.Reply(CallResponse.Of(failure));
        return true;
    }

    /// <summary>Keeps the response to a call that must not run again, and returns it as its caller must see it.</summary>
    /// <param name="call">The call.</param>
    /// <param name="response">Its response.</param>
    /// <param name="isCallback">Whether it ran within the open turn. Its reply counts only if that turn commits, so the scheduler keeps it.</param>
    public CallResponse Remember(Invocation call, CallResponse response, bool isCallback)
    {
        // The hold of a transaction recognizes the retries of its calls.
        if (!call.HasStarted || call.Request.Call is not { Transaction: null } envelope) return response;
        if (Form == GrainForm.InMemory) return call.Handler.IsReadOnly ? response : RememberInMemory(call, envelope, response);
        if (!isCallback && envelope.Session is { } session && HasUnloggedEffect(call, envelope, response.Reply))
            Store(session, call.Request.Hash, response.Reply);
        return response;
    }

    GrainReply? FindReply(Invocation call, GrainCall envelope)
    {
        if (envelope.Transaction is not null) return null;
        if (Form == GrainForm.InMemory) return call.Handler.IsReadOnly ? null : FindInMemory(call, envelope);
        if (!envelope.IsRetryInSession || calls.RecentReplies is not { } replies) return null;

        // The workers of a kind share their replies.
        lock (replies) return replies.FindStored(envelope.Session, call.Request.Hash);
    }

    /// <summary>The partition itself stores the replies to messages from an outbox and to calls with an idempotency key.</summary>
    GrainReply? FindInMemory(Invocation call, GrainCall envelope)
    {
        if (call.Nested is { } request && InMemoryRecords.Replay(calls.Turns.Grain.FirstEpoch, request) is { } first) return first;
        if (!envelope.HasUnloggedSession) return null;
        return calls.RecentReplies?.Find(envelope.Session, call.Request.Hash, envelope.Repeated);
    }

    Invocation? FindOriginal(Invocation call)
    {
        if (calls.Scheduler.Find(call.Key) is { } attempt && attempt.Request.Hash == call.Request.Hash) return attempt;

        // Only a callback is remembered after its reply. Any other call of an earlier run has a record by the time that this one is retried.
        return calls.Scheduler.FindOtherRun(call) is { HasReplied: true } callback ? callback : null;
    }

    /// <summary>Returns why a call must not start, because of an earlier run of its caller whose call has no record yet, or null.</summary>
    Failure? CheckOtherRuns(Invocation call)
    {
        if (calls.Scheduler.FindOtherRun(call) is not null)
            return calls.Replies.NotStarted("an earlier run of its caller has made the same call, which is in progress");
        if (calls.Scheduler.FindRival(call) is not { Nested: { } earlier } rival) return null;
        if (!rival.HasReplied) return calls.Replies.NotStarted("an earlier run of its caller has made another call instead, which is in progress");

        // It was a callback, whose changes are part of the open turn.
        return rival.JoinedDepth > 0 ? CallPath.RejectionBy(earlier) : null;
    }

    /// <summary>Any handler that has started may have changed the grain's fields, even if it has failed.</summary>
    CallResponse RememberInMemory(Invocation call, GrainCall envelope, CallResponse response)
    {
        response.Reply.WroteNothing = false;
        if (call.Nested is { } request)
            response = response with { Reply = InMemoryRecords.Add(calls.Turns.Grain.FirstEpoch, request, response.Reply) };
        if (!envelope.HasUnloggedSession || response.IsActivationGone) return response;
        if (response.Reply.Failure is { Outcome: OutcomeKind.NotExecuted } failure)
            response = new(new GrainReply(response.Reply) { Failure = new Failure(failure) { Outcome = OutcomeKind.Unknown } }, null);
        (calls.RecentReplies ??= new()).Add(envelope.Session, call.Request.Hash, response.Reply);
        return response;
    }

    /// <summary>Returns whether a handler has written elsewhere, but left no log entry that a retry could find.</summary>
    bool HasUnloggedEffect(Invocation call, GrainCall envelope, GrainReply reply)
    {
        if (call.Handler.Shape?.IsStream == true) return false;
        if (Form == GrainForm.Durable && call.Result?.ChangesSomething != false) return false;
        if (reply.Failure is null) return !reply.WroteNothing;

        // A failed message is retried under the same number, and must then run again.
        return reply.Failure is { Code: ErrorCode.GrainFailed, Outcome: OutcomeKind.Unknown } && !envelope.UsesNumber;
    }

    void Store(SessionRef session, ulong hash, GrainReply reply)
    {
        if (calls.RecentReplies is not { } replies)
        {
            replies = calls.RecentReplies = new();
            DropWhenUnused(calls, replies, added: 0);
        }

        lock (replies) replies.Add(session, hash, reply);
    }

    /// <summary>A durable grain has few such calls, so it keeps their replies only for as long as a caller may retry.</summary>
    static void DropWhenUnused(CallDispatcher calls, RecentReplies replies, long added) =>
        calls.PostAfter(calls.Services.Options.RequestTimeout, () =>
        {
            if (replies.Added == added) calls.RecentReplies = null;
            else DropWhenUnused(calls, replies, replies.Added);
        });
}
