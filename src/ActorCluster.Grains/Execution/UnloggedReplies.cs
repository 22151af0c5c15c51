using ActorCluster.Grains.InMemory;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Keeps the replies of handlers that have written elsewhere, but left no log entry. A caller retries a slow call, and a retry that crosses the
/// reply must not run the handler again. An activation has this object only while it has such calls.
/// </summary>
sealed class UnloggedReplies(CallDispatcher calls)
{
    readonly RecentReplies _replies = new();
    bool _isInUse;

    public static void Remember(CallDispatcher calls, Invocation call, GrainReply reply)
    {
        if (call.Result?.ChangesSomething != false || !call.Turn.Requests.MayHaveWritten || call.Handler.Shape?.IsStream == true) return;
        if (call.Request.Call is not { UsesNumber: false, Transaction: null, Session: { } session }) return;
        // The log of an in-memory grain and the pool of a worker keep the replies themselves.
        if (calls.Turns.Grain is InMemoryGrain or { Options.Workers: > 0 }) return;

        var kept = calls.UnloggedReplies ??= Start(calls);
        kept._isInUse = true;
        kept._replies.Add(session, call.Request.Hash, reply);
    }

    public GrainReply? Find(GrainRequest request) =>
        request.Call is { Repeated: true, Session: { } session } ? _replies.FindStored(session, request.Hash) : null;

    static UnloggedReplies Start(CallDispatcher calls)
    {
        var replies = new UnloggedReplies(calls);
        replies.ExpireLater();
        return replies;
    }

    void ExpireLater() => calls.PostAfter(calls.Services.Options.RequestTimeout, () =>
    {
        if (_isInUse) ExpireLater();
        else calls.UnloggedReplies = null;
        _isInUse = false;
    });
}
