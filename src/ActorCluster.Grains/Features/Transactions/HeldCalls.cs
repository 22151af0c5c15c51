using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Transactions;

/// <summary>The calls that one attempt has made to an activation. Only the actor uses it.</summary>
sealed class HeldCalls
{
    /// <summary>Only the reply of a call outlives it, because the rest would survive garbage collections while the transaction commits.</summary>
    readonly List<(CallKey Key, ulong Hash, GrainReply Reply)> _replies = new(1);

    public List<GrainTurnCall> Queued { get; } = new(1);

    public List<(GrainTurnCall Call, TransactionScope Scope)> Running { get; } = new(1);

    /// <summary>Gets the size of the calls and their replies, which are kept for retries.</summary>
    public long Bytes { get; private set; }

    /// <summary>Treats a call as a retry, if its original is known.</summary>
    public bool TryRepeat(GrainTurnCall call, in ReplyTarget asker)
    {
        if (Bytes == 0 || call.Key is not { } key) return false;
        var original = Queued.Concat(Running.Select(running => running.Call))
            .FirstOrDefault(known => known.Key == key && known.Request.Hash == call.Request.Hash);
        var reply = _replies.Find(known => known.Key == key && known.Hash == call.Request.Hash).Reply;
        if (reply is not null) asker.Answer(new CallResponse(reply, null));
        else original?.Repeat(asker, call);
        return reply is not null || original is not null;
    }

    /// <summary>Removes a call whose handler has returned.</summary>
    public TransactionScope Remove(GrainTurnCall call)
    {
        var at = 0;
        while (Running[at].Call != call) at++;
        var scope = Running[at].Scope;
        Running.RemoveAt(at);
        call.Outermost.Parts!.Remove(call);
        return scope;
    }

    public void Record(GrainTurnCall call, GrainReply reply)
    {
        if (call.Key is { } key) _replies.Add((key, call.Request.Hash, reply));
        Bytes += reply.Message.Length;
    }

    public void Add(GrainTurnCall call)
    {
        Queued.Add(call);
        Bytes += TransactionLimits.CallOverheadBytes + call.Request.Call!.Message.Length;
    }
}
