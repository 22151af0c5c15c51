using System.Runtime.InteropServices;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>The holds and the outgoing calls that attempts have on this node. This class is thread-safe.</summary>
/// <param name="node">This node.</param>
/// <param name="abortAt">Aborts an attempt on the node of a grain that it is calling.</param>
sealed class LocalAttempts(NodeContext node, Action<ulong, CallGrain> abortAt)
{
    static readonly TimeSpan SweepEvery = TimeSpan.FromMilliseconds(200);

    readonly Lock _gate = new();
    readonly Dictionary<ulong, Attempt> _attempts = [];
    bool _isSweeping;

    public bool IsAborted(ulong attempt)
    {
        lock (_gate) return _attempts.GetValueOrDefault(attempt)?.AbortedMs is not null;
    }

    public Hold? Find(ulong attempt, ulong hold)
    {
        lock (_gate)
        {
            foreach (var known in CollectionsMarshal.AsSpan(_attempts.GetValueOrDefault(attempt)?.Holds))
                if (known.Id == hold) return known;
            return null;
        }
    }

    /// <summary>Adds a hold, which ends immediately if its attempt was aborted.</summary>
    public void Add(Hold hold)
    {
        lock (_gate)
        {
            var attempt = Open(hold.Context.Attempt);
            attempt.Holds.Add(hold);
            if (attempt.AbortedMs is null) return;
        }

        hold.End(HoldPhase.Open, 0);
    }

    public void Remove(Hold hold)
    {
        lock (_gate)
            if (_attempts.GetValueOrDefault(hold.Context.Attempt)?.Holds.Remove(hold) == true) Trim(hold.Context.Attempt);
    }

    /// <summary>Records an outgoing call, unless its attempt was aborted.</summary>
    public bool TryBeginCall(ulong id, CallGrain call)
    {
        lock (_gate)
        {
            var attempt = Open(id);
            if (attempt.AbortedMs is null) attempt.Calls.Add(call);
            return attempt.AbortedMs is null;
        }
    }

    public void EndCall(ulong id, CallGrain call)
    {
        lock (_gate)
        {
            _attempts[id].Calls.RemoveAll(known => ReferenceEquals(known, call));
            Trim(id);
        }
    }

    /// <summary>Releases an attempt's open holds, and ends the waits of its calls, so that its handlers return.</summary>
    public void Abort(ulong id)
    {
        Hold[] holds;
        CallGrain[] calls;
        lock (_gate)
        {
            var attempt = Open(id);
            (holds, calls) = ([.. attempt.Holds], attempt.AbortedMs is null ? [.. attempt.Calls] : []);
            attempt.AbortedMs ??= node.NowMs;
        }

        foreach (var hold in holds) hold.End(HoldPhase.Open, 0);
        foreach (var call in calls) abortAt(id, call);
    }

    Attempt Open(ulong id)
    {
        if (!_attempts.TryGetValue(id, out var attempt)) _attempts.Add(id, attempt = new Attempt());
        if (!_isSweeping) SweepLater();
        return attempt;
    }

    /// <summary>An abort is remembered for a while, because it can overtake a call.</summary>
    void Trim(ulong id)
    {
        if (_attempts[id] is not { Holds.Count: 0, Calls.Count: 0 } unused) return;
        if (unused.AbortedMs is null || node.NowMs - unused.AbortedMs > TransactionLimits.PatienceMs) _attempts.Remove(id);
    }

    void SweepLater()
    {
        _isSweeping = true;
        // The timer must not keep the context of the handler that happens to start it.
        using var flow = ExecutionContext.SuppressFlow();
        _ = Task.Delay(SweepEvery, node.Time).ContinueWith(
            _ => node.Scheduler.Schedule(Sweep), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    void Sweep()
    {
        Hold[] holds;
        lock (_gate)
        {
            foreach (var id in _attempts.Keys) Trim(id);
            holds = [.. _attempts.Values.SelectMany(attempt => attempt.Holds)];
            _isSweeping = false;
            if (_attempts.Count > 0) SweepLater();
        }

        var nowMs = node.NowMs;
        foreach (var hold in holds)
        {
            if (hold.Phase == HoldPhase.Sealed && nowMs - (hold.SeenSealedMs ??= nowMs) >= TransactionLimits.SealedMs)
                hold.End(HoldPhase.Sealed, null);
            if (nowMs >= hold.ExpiresMs) Abort(hold.Context.Attempt);
            else if (hold.IsStalled(nowMs)) hold.Wake();
        }
    }

    sealed class Attempt
    {
        public List<Hold> Holds { get; } = [];

        public List<CallGrain> Calls { get; } = [];

        public long? AbortedMs { get; set; }
    }
}
