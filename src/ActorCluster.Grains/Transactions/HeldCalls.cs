using ActorCluster.Grains.Actors;

namespace ActorCluster.Grains.Transactions;

/// <summary>The calls that one attempt has made to an activation. Only the actor uses it.</summary>
sealed class HeldCalls
{
    readonly List<GrainTurnCall> _all = new(1);

    public List<GrainTurnCall> Queued { get; } = new(1);

    public List<(GrainTurnCall Call, TransactionScope Scope)> Running { get; } = new(1);

    /// <summary>Gets or sets the size of the calls and their replies, which are kept for retries.</summary>
    public long Bytes { get; set; }

    /// <summary>Returns the call that another one retries, or null.</summary>
    public GrainTurnCall? OriginalOf(GrainTurnCall call) =>
        _all.Count == 0 || call.Key is null ? null : _all.Find(known => known.Request.Hash == call.Request.Hash && known.Key == call.Key);

    public void Add(GrainTurnCall call)
    {
        _all.Add(call);
        Queued.Add(call);
        Bytes += TransactionLimits.CallOverheadBytes + call.Request.Call!.Message.Length;
    }
}
