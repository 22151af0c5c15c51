using System.Runtime.InteropServices;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Calls;

/// <summary>
/// Gives each request of one run of a handler the ID and the slot that every other run computes too. It is a mutable struct, so that it costs no
/// allocation. The lock of <see cref="NestedCalls"/> guards it.
/// </summary>
struct CallIds()
{
    /// <summary>Counts the requests of each content, and those of each series.</summary>
    readonly Dictionary<ulong, EqualRequests> _equal = [];

    /// <summary>The calls by their IDs. It exists from the first rejection on.</summary>
    Dictionary<ulong, NestedCall>? _byId;

    /// <summary>The IDs of an earlier run that calls in another spelling have taken.</summary>
    HashSet<ulong>? _adopted;

    /// <summary>Returns the next ID, the number of earlier equal requests, and the number of earlier requests in the series.</summary>
    public (NestedRequest Request, uint Occurrence, uint Position) Assign(NestedRequest origin, CallHashes hashes, SharedPosition? batch)
    {
        var position = TakePosition(hashes.Series, batch);
        var equal = Take(hashes.Content);
        while (_adopted?.Contains(CallHashes.Combine(hashes.Content, equal.Count)) == true) equal = Take(hashes.Content);
        var request = new NestedRequest
        {
            ParentHigh = origin.ParentHigh,
            ParentLow = origin.ParentLow,
            Request = CallHashes.Combine(hashes.Content, equal.Count),
            Target = hashes.Target,
            Method = (uint)hashes.Method,
            Run = origin.Run,
            Rejections = equal.Rejections,
            KeepMs = origin.KeepMs,
            IsRetry = origin.IsRetry,
            IsOfDelivery = origin.IsOfDelivery,
        };
        if (hashes.Values is { } values)
        {
            request.Slot = CallHashes.Combine(origin.Slot, hashes.Series + position.Count);
            request.Values = values;
            request.RetryWindowMs = origin.RetryWindowMs;
            request.Ancestors = origin.Ancestors;
            request.ReusesSlot = origin.ReusesSlot || position.Rejections > 0;
        }

        return (request, equal.Count, position.Count);
    }

    /// <summary>Notes the call that has got the last ID.</summary>
    public void Add(NestedCall call) => _byId?[call.Request.Request] = call;

    /// <summary>A retry of a rejected call takes its ID and its position, because another run may need more or fewer attempts.</summary>
    public void Release(NestedCall call)
    {
        Release(call.Content, call.Occurrence);
        if (call.Batch is null || --call.Batch.Parts == 0) Release(call.Series, call.Position);
    }

    /// <summary>
    /// Gives a call another slot or ID, because a call of an earlier run has its slot. That succeeds if this run makes the same calls in another
    /// order or spelling.
    /// </summary>
    public bool TryReassign(NestedCall call, ulong earlierId, ulong earlierValues, List<NestedCall> calls)
    {
        // The retry of a rejected call has the same ID, and replaces it.
        _byId ??= calls.GroupBy(made => made.Request.Request).ToDictionary(equal => equal.Key, equal => equal.Last());
        if (_byId.TryGetValue(earlierId, out var owner))
        {
            // The owner gets its reply by its ID, so its own slot is free. If that has been tried, the call takes one that no position has.
            return call.TryMoveTo(owner.FirstSlot) || call.TryMoveTo(CallHashes.Combine(call.FirstSlot, call.Request.Request));
        }

        if (earlierValues != call.Request.Values || _adopted?.Contains(call.Request.Request) == true) return false;
        _byId.Remove(call.Request.Request);
        _byId.Add(earlierId, call);
        (_adopted ??= []).Add(earlierId);
        call.Request = new NestedRequest(call.Request) { Request = earlierId };
        return true;
    }

    EqualRequests TakePosition(ulong series, SharedPosition? batch)
    {
        if (batch is null) return Take(series);
        if (batch.Parts++ == 0) batch.Position = Take(series);
        return batch.Position;
    }

    /// <summary>Counts a request, and returns the count before it.</summary>
    EqualRequests Take(ulong hash)
    {
        ref var equal = ref CollectionsMarshal.GetValueRefOrAddDefault(_equal, hash, out _);
        var before = equal;
        equal.Count++;
        return before;
    }

    void Release(ulong hash, uint number)
    {
        ref var equal = ref CollectionsMarshal.GetValueRefOrNullRef(_equal, hash);
        if (equal.Count == number + 1) equal = new EqualRequests { Count = number, Rejections = equal.Rejections + 1 };
    }
}
