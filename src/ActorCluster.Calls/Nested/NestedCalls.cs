using System.Runtime.InteropServices;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>
/// Records the grain calls and each <see cref="DataRequest"/> of one run of a handler, and what their callees know about earlier runs (guarantee
/// G12). <see cref="CallIds"/> assigns the IDs, and <see cref="RunComparison"/> and <see cref="HandlerRetries"/> decide from this record. This class
/// is thread-safe.
/// </summary>
/// <param name="origin">The fields that all requests of the run share.</param>
/// <param name="chainLength">The number of turns that wait for the handler.</param>
sealed class NestedCalls(NestedRequest origin, int chainLength)
{
    /// <summary>The number of calls of one run that get an ID.</summary>
    public const int MaxCalls = 65_536;

    /// <summary>A retry window that is longer than any record lasts, so that a request without a first reply fails if it writes.</summary>
    const uint NoNewEffect = uint.MaxValue;

    static readonly NestedReport NoReport = new();

    readonly List<NestedCall> _calls = [];

    /// <summary>The last read of each target since it has stored a record.</summary>
    readonly Dictionary<ulong, CarriedRead> _reads = [];

    CallIds _ids = new();

    /// <summary>What the next request follows.</summary>
    ByteString _unrecorded = origin.Follows;
    HashSet<string>? _locks;

    /// <summary>The second calls of the <see cref="CallPairs"/> whose first calls have been replayed.</summary>
    HashSet<ulong>? _openPairs;
    int _writes;
    uint _joinedDepth;
    uint _unidentified;
    bool _hasMetEarlierRun;

    /// <summary>Counts the reported starts of at-most-once handlers, and the calls of such methods that were not rejected.</summary>
    int _atMostOnceEffects;

    /// <summary>The number of awaited calls that are in flight, other than those that wait for a slot.</summary>
    int _active;

    /// <summary>How many calls the run had made at its first setback, or null. All later ones are late calls.</summary>
    int? _firstSetback;
    volatile Failure? _divergence;
    volatile bool _isOvertaken;

    /// <summary>Gets why this run must make no further call and must fail, whatever its handler catches, or null.</summary>
    public Failure? Divergence => _divergence;

    /// <summary>Gets whether the run was stopped before its first request, because another attempt has since changed its record.</summary>
    public bool IsOvertaken => _isOvertaken;

    public bool HasActiveCalls => Volatile.Read(ref _active) > 0;

    /// <summary>Gets the late calls of the earlier runs, of all handlers that serve the same message.</summary>
    public ByteString LateCalls { get; init; } = ByteString.Empty;

    /// <summary>Gets the position in the chain, from 1, of the outermost turn above this one that a callback has changed, or 0.</summary>
    public uint JoinedDepth => Volatile.Read(ref _joinedDepth);

    /// <summary>Gets whether the handler or its kind declares that running twice is harmless, which includes all its calls.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>Gets the ID of the call that the handler serves.</summary>
    public ulong Parent => origin.ParentLow;

    /// <summary>Gets the record of a delivery or of a call with an idempotency key, or null.</summary>
    public IRunRecord? Record { get; init; }

    /// <inheritdoc cref="NestedRequest.RetryWindowMs"/>
    public uint RetryWindowMs => origin.RetryWindowMs;

    /// <summary>Gets the number of calls so far.</summary>
    public int Count => _calls.Count;

    /// <summary>Gets whether this handler, or one that it has called at any depth, may have started although it must run at most once.</summary>
    public bool HasAtMostOnceEffect => Volatile.Read(ref _atMostOnceEffects) > 0;

    /// <summary>Gets whether a read of a key or an item gets an ID. Those reads must leave enough IDs for the writes.</summary>
    public bool IdentifiesReads => _calls.Count < MaxCalls / 2;

    public void NoteAtMostOnce() => Interlocked.Increment(ref _atMostOnceEffects);

    /// <summary>Assigns the next ID to a call, or returns null if the run has made too many.</summary>
    public NestedCall? Begin(GrainTarget target, string method, ByteString message, CallTiming timing, SharedPosition? batch = null)
    {
        var hashes = CallHashes.Of(target, method, message, hasSlot: !IsRepeatable && !timing.IsRepeatable);

        // The handler may throw before it gets a reply.
        if (timing.IsAtMostOnce) NoteAtMostOnce();
        lock (_calls)
        {
            if (_calls.Count == MaxCalls) return null;
            var (request, occurrence, position) = _ids.Assign(origin, hashes, batch);
            request.Follows = _unrecorded;
            _openPairs?.Remove(request.Request);
            var isInsidePair = _openPairs is { Count: > 0 } && request.Slot != 0;
            if (isInsidePair) request.RetryWindowMs = NoNewEffect;
            if (_reads.TryGetValue(hashes.Target, out var read)) read.AddTo(request);
            var call = new NestedCall(this, request, hashes.Content, occurrence, _writes)
            {
                Series = hashes.Series,
                Position = position,
                Batch = batch,
                IsAwaited = !timing.IsOneWay,
                IsRepeatable = IsRepeatable || timing.IsRepeatable,
                IsAtMostOnce = timing.IsAtMostOnce,
                JoinsOthers = HasActiveCalls,
                IsInsidePair = isInsidePair,
            };
            _calls.Add(call);
            _ids.Add(call);
            if (call.IsAwaited) Interlocked.Increment(ref _active);
            return call;
        }
    }

    /// <summary>Notes that the run uses a key as a lock, so that none of its writes to that key are recorded.</summary>
    public void NoteLock(string key)
    {
        lock (_calls) (_locks ??= new(StringComparer.Ordinal)).Add(key);
    }

    public bool HasLock(string key)
    {
        lock (_calls) return _locks?.Contains(key) == true;
    }

    /// <summary>Returns what a request without an ID must carry, such as the pull of a stream, or null if no earlier run can have made it.</summary>
    public NestedRequest? GuardUnidentified() => origin.RetryWindowMs == 0 || IsRepeatable ? null : new NestedRequest
    {
        ParentHigh = origin.ParentHigh,
        ParentLow = origin.Run,
        Request = Interlocked.Increment(ref _unidentified),
        Run = origin.Run,
        RetryWindowMs = NoNewEffect,
    };

    /// <summary>Waits until a request may be sent, and returns null, or the failure that it gets instead.</summary>
    public async ValueTask<Failure?> PassAsync()
    {
        if (Record is null || await Record.BeginAsync().ConfigureAwait(false) is not { } failure) return null;
        if (failure.Code != ErrorCode.Conflict) return new Failure(failure) { Outcome = OutcomeKind.NotExecuted };
        _isOvertaken = true;
        return _divergence ??= Failures.Unknown(ErrorCode.GrainFailed, $"{failure.Message} meanwhile. Retry with the same key");
    }

    /// <summary>Notes the failure of a request that has no ID.</summary>
    public void NoteFailure(Failure failure)
    {
        if (!HandlerRetries.IsSetback(failure)) return;
        lock (_calls) _firstSetback ??= _calls.Count;
    }

    /// <summary>Adds to the failure of the handler what its retry must know.</summary>
    public void Describe(Failure ofHandler)
    {
        lock (_calls)
        {
            ofHandler.LateCalls = ListLateCalls();
            ofHandler.ContinuesRun = _firstSetback is not null;
            ofHandler.HasRemadeCalls = _calls.Exists(HandlerRetries.MayHaveEffect) && CheckLateCalls() is null;
        }
    }

    /// <summary>Returns what a retry is compared with, if the run ends now without a record.</summary>
    public ByteString ListLateCalls()
    {
        lock (_calls)
        {
            var firstLateCall = HandlerRetries.FirstLateCall(_calls, _firstSetback, hasCaller: chainLength > 0, LateCalls);
            var lateCalls = HandlerRetries.LateCallsOf(_calls, firstLateCall, origin.ParentLow, LateCalls, listsMore: !IsRepeatable);
            return lateCalls.Aggregate(ByteString.Empty, (list, late) => late.AppendTo(list));
        }
    }

    /// <summary>Returns whether a call from a position on has or may have had an effect that is not declared to be repeatable.</summary>
    public bool HasUnrepeatableEffect(int from = 0)
    {
        lock (_calls) return HandlerRetries.HasUnrepeatableEffect(_calls.Skip(from));
    }

    /// <inheritdoc cref="RunComparison.CheckLateCalls"/>
    public string? CheckLateCalls()
    {
        if (LateCalls.IsEmpty) return null;
        lock (_calls)
        {
            // A run without any effect relies on nothing that could have been undone.
            var mayRelyOnEffect = chainLength > 0 || _calls.Exists(HandlerRetries.MayHaveEffect);
            return mayRelyOnEffect ? RunComparison.CheckLateCalls(_calls, origin.ParentLow, LateCalls) : null;
        }
    }

    /// <summary>Compares this run with the earlier ones, or returns null if there is no sign of any.</summary>
    public RunComparison? CompareRuns()
    {
        if (_isOvertaken) return null;
        if (_divergence is { } divergence) return RunComparison.OfDivergence(divergence, origin.Ancestors);
        lock (_calls) return _hasMetEarlierRun || origin.IsRetry ? RunComparison.Of(_calls, mayRepeat: IsRepeatable) : null;
    }

    /// <summary>Returns what the handler's own caller must know about the calls so far.</summary>
    /// <param name="isRecorded">Whether the handler has committed a change, so that its caller's retry does not run it again.</param>
    public NestedReport Summarize(bool isRecorded)
    {
        var summary = new NestedReport();
        lock (_calls)
        {
            summary.Wrote = _writes > 0;
            summary.JoinedDepth = _joinedDepth;
            summary.IsAtMostOnce = HasAtMostOnceEffect;
            if (_hasMetEarlierRun) RunComparison.ReportReplays(_calls, summary);
            if (!isRecorded && !IsRepeatable && _calls.Exists(HandlerRetries.MayHaveEffect)) summary.LateCalls = ListLateCalls();
            return summary;
        }
    }

    /// <summary>Stops counting a call as active while it waits for a slot.</summary>
    internal void Suspend(NestedCall call)
    {
        if (call.IsAwaited) Interlocked.Decrement(ref _active);
    }

    internal void Resume(NestedCall call)
    {
        if (call.IsAwaited) Interlocked.Increment(ref _active);
    }

    /// <inheritdoc cref="CallIds.TryReassign"/>
    internal bool TryReassign(NestedCall call, ulong earlierId, ulong earlierValues)
    {
        lock (_calls) return _ids.TryReassign(call, earlierId, earlierValues, _calls);
    }

    /// <summary>Stops the run because of a rejected call, and returns the reply that its handler sees.</summary>
    internal GrainReply Diverge(NestedCall call, string name, Failure rejection)
    {
        var failure = new Failure(rejection) { Outcome = OutcomeKind.Unknown };

        // The failure of a handler further down already names the call.
        if (CallPath.IsRejection(rejection)) failure.Message = $"{name} {rejection.Message}";
        if (call.IsInsidePair && rejection.EarlierCall.IsEmpty)
        {
            failure.Message = $"{name} was rejected, because a failed run may have undone a call before it, as a refund or the release of a lock "
                + "does. Compensate without throwing, or put [Repeatable] on the handler's method if it may start over";
        }

        if (call.IsAwaited) _divergence ??= failure;
        return new GrainReply { Failure = failure };
    }

    /// <summary>Takes the reply to a call.</summary>
    internal void End(NestedCall call, GrainReply reply)
    {
        if (!call.IsAwaited) return;
        Interlocked.Decrement(ref _active);
        var report = reply.Nested ?? NoReport;
        if (report.IsAtMostOnce) NoteAtMostOnce();
        lock (_calls)
        {
            call.Report = report;
            call.Failure = reply.Failure;
            call.WroteNothing = reply.WroteNothing;
            var isSetback = reply.Failure is not null && HandlerRetries.IsSetback(reply.Failure);
            if (isSetback) _firstSetback ??= _calls.Count;
            if (report.Wrote) call.WriteNumber = _writes++;
            if (report.WasReplayed && !LateCalls.IsEmpty && _calls[^1] == call)
                (_openPairs ??= []).UnionWith(CallPairs.SecondCallsOf(call, LateCalls));
            _hasMetEarlierRun |= report.WasReplayed || report.EarlierMethods.Count > 0;
            if (report.JoinedDepth > 0 && report.JoinedDepth <= chainLength && (_joinedDepth == 0 || report.JoinedDepth < _joinedDepth))
                _joinedDepth = report.JoinedDepth;
            if (reply.Failure?.Outcome == OutcomeKind.NotExecuted) Release(call);
            if (report.IsRecorded) _reads.Remove(call.Request.Target);
            else if (!call.WritesData && IsRead(reply) && reply.Message.Length <= CarriedRead.MaxBytes) Carry(call.Request, reply);

            // A call that has changed a waiting turn is known to run again, so it does not count as one that had no effect.
            if (report is not { IsRecorded: false, JoinedDepth: 0 }) return;

            // The next call of a parallel branch does not follow this one, which a retry is expected to complete.
            if (isSetback && (call.JoinsOthers || _calls[^1] != call)) return;
            call.Listing = call.ListingWith(reply);
            if (PackedNumbers.Count(_unrecorded) <= RunComparison.MaxFollows) _unrecorded = PackedNumbers.Append(_unrecorded, call.Listing.Value);
        }
    }

    /// <summary>A reply that follows a lost attempt never claims to have written nothing, so the callee's report decides then.</summary>
    static bool IsRead(GrainReply reply) =>
        reply.Failure is null && (reply.WroteNothing || reply.Nested is null or { Wrote: false, JoinedDepth: 0 });

    void Carry(NestedRequest request, GrainReply reply)
    {
        ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_reads, request.Target, out _);
        last = new CarriedRead(request.Request, reply.MessageType, reply.Message, last);
    }

    void Release(NestedCall call)
    {
        _ids.Release(call);
        if (call.IsAtMostOnce) Interlocked.Decrement(ref _atMostOnceEffects);
    }
}
