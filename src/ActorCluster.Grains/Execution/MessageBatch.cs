using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Execution;

/// <summary>The consecutive messages of one sender that have arrived in one request. They wait together, so that they share a commit.</summary>
/// <remarks>
/// Invariant: a message starts only if the one before it has committed, or has succeeded in the same batch. The messages that take effect are
/// therefore a prefix, whenever and however often the request arrives. The sender delivers the others again.
/// </remarks>
sealed class MessageBatch(CallDispatcher calls)
{
    readonly List<(Invocation Call, Task<GrainReply> Reply)> _messages = [];

    /// <summary>Queues the leading messages that can be batched, and returns false if the first one cannot.</summary>
    /// <param name="first">The first message, which carries the others.</param>
    /// <param name="caller">The sender, which gets one reply for all messages.</param>
    /// <param name="read">Creates the call of a message, or returns null if the message is invalid.</param>
    public bool TryAdmit(GrainCall first, ReplyTarget caller, Func<GrainCall, ReplyTarget, Invocation?> read)
    {
        foreach (var message in first.Followers.Select(follower => Complete(follower, first)).Prepend(first))
        {
            var reply = new TaskCompletionSource<GrainReply>();
            if (read(message, ReplyTarget.Of(reply)) is not { } call || !MayWait(call)) break;
            if (_messages.Count > 0) call.Predecessor = _messages[^1].Call;
            _messages.Add((call, reply.Task));
            calls.Scheduler.Remember(call);
            calls.Scheduler.Enqueue(call);
        }

        if (_messages.Count == 0) return false;
        _ = ReplyAsync(caller);
        calls.Continue();
        return true;
    }

    /// <summary>Adds what was set on the first message on its way.</summary>
    static GrainCall Complete(GrainCall follower, GrainCall first)
    {
        follower.Repeated |= first.Repeated;
        follower.TimeLeftMs = first.TimeLeftMs;
        follower.PatienceMs = first.PatienceMs;
        follower.Session.Principal = first.Session.Principal;
        return follower;
    }

    /// <summary>Batches leave half of the queue to other callers. A retry joins its original in the ordinary way.</summary>
    bool MayWait(Invocation call) =>
        calls.Scheduler.Waiting < Math.Min(calls.Scheduler.Capacity / 2, GrainLimits.TurnsPerBatch)
        && calls.Scheduler.Find(call.Key) is null
        && call is { Mode: CallMode.Turn, Handler.IsReadOnly: false }
        && new BatchRules(calls).Allows(call);

    async Task ReplyAsync(ReplyTarget caller)
    {
        var reply = (await _messages[0].Reply.ConfigureAwait(false)).Clone();
        foreach (var follower in _messages.Skip(1))
        {
            var failure = (await follower.Reply.ConfigureAwait(false)).Failure;
            if (failure is null) reply.FollowersTaken++;
            else if (follower.Call.HasStarted) reply.FollowerFailure ??= failure;
        }

        caller.Answer(new CallResponse(reply, null));
    }
}
