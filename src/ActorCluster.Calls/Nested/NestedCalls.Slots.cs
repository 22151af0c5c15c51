using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Calls;

// Handles a call whose slot another call has. Either this run makes the same calls in another order or spelling, or it must not continue.
sealed partial class NestedCalls
{
    /// <summary>How long an idle run gets to make the call that has a slot, because a parallel branch may await something else first.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(20);

    /// <summary>The calls by their IDs. It exists from the first rejection on.</summary>
    Dictionary<ulong, NestedCall>? _byId;

    /// <summary>The IDs of an earlier run that calls in another spelling have taken.</summary>
    HashSet<ulong>? _adopted;

    /// <summary>The number of awaited calls that are in flight, other than those that wait for a slot.</summary>
    int _active;
    volatile Failure? _divergence;

    /// <summary>Gets why this run must make no further call and must fail, whatever its handler catches, or null.</summary>
    public Failure? Divergence => _divergence;

    /// <summary>Gets whether the cluster's capability level lets callees compare the runs.</summary>
    public bool HasSlots => origin.Slot != 0;

    /// <summary>Gives a rejected call another slot or ID, and returns false if it must not be sent again.</summary>
    internal async Task<bool> TryReassignAsync(NestedCall call, Failure rejection, TimeProvider time, CancellationToken ct)
    {
        if (CallPath.InsteadOf(call.Request, rejection.EarlierCall) is not { } earlier) return false;
        if (call.IsAwaited) Interlocked.Decrement(ref _active);
        try
        {
            var idle = TimeSpan.Zero;
            while (idle < Patience && _divergence is null && !ct.IsCancellationRequested)
            {
                if (TryReassign(call, earlier.Request, earlier.Values)) return true;
                await Task.Delay(CheckEvery, time, CancellationToken.None).ConfigureAwait(false);
                idle = Volatile.Read(ref _active) > 0 ? TimeSpan.Zero : idle + CheckEvery;
            }

            return false;
        }
        finally
        {
            if (call.IsAwaited) Interlocked.Increment(ref _active);
        }
    }

    /// <summary>Stops the run because of a rejected call, and returns the reply that its handler sees.</summary>
    internal GrainReply Diverge(NestedCall call, string name, Failure rejection)
    {
        var failure = new Failure(rejection) { Outcome = OutcomeKind.Unknown };

        // The failure of a handler further down already names the call.
        if (CallPath.IsRejection(rejection)) failure.Message = $"{name} {rejection.Message}";
        if (call.IsAwaited) _divergence ??= failure;
        return new GrainReply { Failure = failure };
    }

    bool TryReassign(NestedCall call, ulong earlierId, ulong earlierValues)
    {
        lock (_calls)
        {
            // The retry of a rejected call has the same ID, and replaces it.
            _byId ??= _calls.GroupBy(made => made.Request.Request).ToDictionary(equal => equal.Key, equal => equal.Last());
            if (_byId.TryGetValue(earlierId, out var owner))
            {
                // The owner gets its reply by its ID, so its own slot is free. If that has been tried, the call takes one that no position has.
                return call.TryMoveTo(owner.FirstSlot) || call.TryMoveTo(Combine(call.FirstSlot, call.Request.Request));
            }

            if (earlierValues != call.Request.Values || _adopted?.Contains(call.Request.Request) == true) return false;
            _byId.Remove(call.Request.Request);
            _byId.Add(earlierId, call);
            (_adopted ??= []).Add(earlierId);
            call.Request = new NestedRequest(call.Request) { Request = earlierId };
            return true;
        }
    }
}
