using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Execution;

/// <summary>The decision about an arriving call.</summary>
enum Admission
{
    /// <summary>It runs now, as the writer or as a read.</summary>
    Start,

    /// <summary>The writing turn waits for it, so it runs within that turn.</summary>
    Nest,

    /// <summary>Its segments run between the turns of other calls.</summary>
    Interleave,

    Wait,

    /// <summary>It is rejected, because it may have run within a turn that has ended, or that turn's activation was replaced.</summary>
    TurnEnded,

    /// <summary>It is rejected, because the activation is at its capacity.</summary>
    Full,

    /// <summary>It is rejected, because it would expire in the queue of an overloaded grain.</summary>
    TooLate,
}

/// <summary>
/// Decides when the calls of an activation may run, and recognizes their retries.
/// Invariant: at most one batch that may change the grain is running or committing.
/// </summary>
/// <param name="grain">The grain.</param>
/// <param name="capacity">The maximum number of waiting calls, of concurrent reads, and of reentrant calls.</param>
sealed class TurnScheduler(ReplicatedGrain grain, int capacity)
{
    // Each is null or default while it would be empty, so an idle grain has none of them.
    LinkedList<Waiter>? _waiting;
    EndedParts? _endedParts;
    CallMap<CallKey, ByKey> _known;
    CallMap<NestedKey, ByNestedKey> _nested;
    CallMap<ulong, BySlot> _slots;
    CallMap<ulong, ByTurn> _reads;

    public int Capacity => capacity;

    /// <summary>Gets the batch that has the writer's place.</summary>
    public Batch? Writer { get; private set; }

    /// <summary>Gets the reentrant calls in progress, or null if there are none.</summary>
    public InterleavedCalls? Interleaved { get; private set; }

    /// <summary>Gets the measurements of a slow queue, which end when the grain has caught up, or null.</summary>
    public QueuePace? Pace { get; private set; }

    public bool HasReads => _reads.Count > 0;

    public int Waiting => _waiting?.Count ?? 0;

    /// <summary>Gets what waits for the writer's place, oldest first.</summary>
    public IEnumerable<Waiter> Queue => _waiting ?? Enumerable.Empty<Waiter>();

    public Waiter? Next => _waiting?.First?.Value;

    public bool IsIdle => Writer is null && _waiting is null && _reads.Count == 0 && Interleaved is null;

    /// <summary>Gets the calls within the writing turn, or null if callbacks cannot join it.</summary>
    public CallStack? Stack => Writer is { KeepsTurn: true } open ? open.Stack ??= new(open.Calls.FirstOrDefault(), grain.Options) : null;

    /// <summary>Gets all calls that run or wait.</summary>
    public IEnumerable<Invocation> Calls => (Writer?.Calls ?? [])
        .Concat(Writer?.Stack?.Members.Concat(Writer.Stack.Waiting) ?? [])
        .Concat(_reads.Calls)
        .Union(Interleaved?.Calls ?? [])
        .Concat(Queue.OfType<Invocation>());

    /// <summary>Returns the accepted call that has a key, or null.</summary>
    public Invocation? Find(CallKey? key) => key is { } known ? _known.Find(known) : null;

    /// <summary>Returns the accepted call that another run of the calling handler has made instead of a call, or null.</summary>
    public Invocation? FindOtherRun(Invocation call) =>
        call.Nested is { } request && _nested.Find(ByNestedKey.KeyOf(call)) is { } other && other.Nested?.Run != request.Run ? other : null;

    /// <summary>Returns the accepted call that has the slot of a call, but other values, or null.</summary>
    public Invocation? FindRival(Invocation call) =>
        _slots.Find(BySlot.KeyOf(call)) is { } other && ByNestedKey.KeyOf(other) != ByNestedKey.KeyOf(call) ? other : null;

    /// <summary>Returns the running read or reentrant call that has a turn number, or null.</summary>
    public Invocation? FindConcurrent(ulong turn) => _reads.Find(turn) ?? Interleaved?.Find(turn);

    /// <summary>Returns the number of the innermost turn of this activation in a call's chain, or null.</summary>
    public ulong? ParentOf(Invocation call) => OwnTurnIn(call) is { } turn && Epoch.From(turn.Epoch) == grain.FirstEpoch ? turn.Turn : null;

    /// <summary>Returns whether a call within the writing turn waits for a call, directly or through other grains.</summary>
    public bool IsCallback(Invocation call) => ParentOf(call) is { } parent && Stack?.IsRunning(parent) == true;

    public Admission Decide(Invocation call)
    {
        // The writing turn waits for its callback, so queuing that would deadlock.
        if (IsCallback(call)) return Admission.Nest;
        // No session records a call within a turn, so its retry could take effect twice.
        return MayHaveRunInEndedTurn(call) ? Admission.TurnEnded : DecideOwnTurn(call);
    }

    /// <summary>Decides about a call that does not join a turn.</summary>
    public Admission DecideOwnTurn(Invocation call)
    {
        // A reentrant call needs the writer's place only for each of its segments.
        if (call.Mode == CallMode.Interleaved) return Admission.Interleave;
        // A read has its own copy of the committed data, so it can run concurrently with the writer.
        if (call.Mode == CallMode.Read && !MustWait(call)) return _reads.Count < capacity ? Admission.Start : Admission.Full;
        // A call must not overtake those that wait, even if the writer's place is free.
        if (Writer is null && _waiting is null) return Admission.Start;
        // With DropOldest, the dispatcher frees a place after it has queued the call.
        if (grain.Options.WhenFull == WhenFull.DropOldest) return Admission.Wait;
        if (Waiting >= capacity) return Admission.Full;
        // A read waits only for the current turn.
        return call.Mode != CallMode.Read && Pace?.RejectsArrival(call, Waiting) == true ? Admission.TooLate : Admission.Wait;
    }

    /// <summary>Returns whether a first attempt would run immediately, on the committed data and outside any other turn.</summary>
    public bool StartsAlone(GrainCall call, CallMode mode) =>
        OwnTurnIn(call) is null && (mode == CallMode.Read ? Writer is not { BlocksReads: true } : Writer is null && _waiting is null);

    /// <summary>Returns whether the oldest call must be rejected, because it would use the time of later calls and probably still expire.</summary>
    public bool IsTooLate(Invocation next, long nowMs)
    {
        if (Waiting == 1 || next.Mode == CallMode.Read || nowMs - next.ArrivedMs < QueuePace.SlowWaitMs) return false;
        Pace ??= new();
        return Describe(next, nowMs) is { } oldest && Pace.RejectsNext(oldest, Describe(_waiting?.Last?.Value, nowMs), nowMs);
    }

    /// <summary>Lets retries and cancellations find a call.</summary>
    public void Remember(Invocation call)
    {
        if (call.Key is not null) _known.Set(call);
        if (call.Nested is not { } request || call.Handler.IsReadOnly) return;
        _nested.Set(call);
        if (request.Slot != 0) _slots.Set(call);
    }

    public void Enqueue(Waiter waiter, bool atFront = false)
    {
        Dequeue(waiter);
        _waiting ??= [];
        waiter.Position = atFront ? _waiting.AddFirst(waiter) : _waiting.AddLast(waiter);
    }

    /// <summary>Takes a waiter out of whichever queue it is in.</summary>
    public void Dequeue(Waiter waiter)
    {
        waiter.Position?.List?.Remove(waiter.Position);
        waiter.Position = null;
        if (_waiting?.Count == 0) _waiting = null;
    }

    public void BeginInterleaving(Invocation call) => (Interleaved ??= new()).Add(call);

    public void Begin(Batch batch)
    {
        Raft.Invariant.Check(batch.IsRead || Writer is null, $"{grain.Kind}/{grain.Identity}: one writer at a time");
        if (batch.IsRead) _reads.Set(batch.Calls[0]);
        else Writer = batch;
    }

    /// <summary>Frees the writer's place, because its batch was committed or discarded.</summary>
    public void End(Batch writer)
    {
        Writer = null;
        if (_waiting is null) Pace = null;
        if (writer.BlocksReads && _waiting is not null) PutReadsFirst();
        if (writer.Stack is null) return;
        foreach (var nested in writer.Stack.Members.Where(nested => nested.HasReplied))
        {
            var mayHaveChanged = nested.HasStarted && !nested.Handler.IsReadOnly && writer.Kind != BatchKind.Transaction;
            if (mayHaveChanged && ParentOf(nested) is { } parent) (_endedParts ??= new()).Add(parent, nested.Key);
            Forget(nested);
        }
    }

    /// <summary>Removes a call that has replied. No session records a call within a turn, so that is remembered until the turn ends.</summary>
    /// <returns>Whether the call ran within the writing turn.</returns>
    public bool Remove(Invocation call)
    {
        Dequeue(call);
        if (Writer is null && _waiting is null) Pace = null;
        var isNested = Writer?.Stack?.End(call) == true;
        if (!isNested || !call.HasStarted) Forget(call);
        if (call.Mode == CallMode.Read && call.IsPrepared) _reads.Remove(call);
        if (call.Segments is not null) Interleaved?.Remove(call);
        if (Interleaved?.Calls.Count == 0) Interleaved = null;
        return isNested;
    }

    void Forget(Invocation call)
    {
        if (call.Key is not null) _known.Remove(call);
        if (call.Nested is null) return;
        _nested.Remove(call);
        _slots.Remove(call);
    }

    TurnRef? OwnTurnIn(Invocation call) => OwnTurnIn(call.Request.Call);

    /// <summary>Several workers can have the same identity, so a call is never a callback to one of them.</summary>
    TurnRef? OwnTurnIn(GrainCall? call)
    {
        if (grain.Form == GrainForm.Worker || call?.Chain is not { } chain) return null;
        for (var i = chain.Count - 1; i >= 0; i--)
            if (chain[i].Identity == grain.Identity && chain[i].Kind == grain.Kind) return chain[i];
        return null;
    }

    bool MayHaveRunInEndedTurn(Invocation call)
    {
        // If its chain has a turn of an earlier activation, this one cannot know what has run there.
        if (ParentOf(call) is not { } parent) return OwnTurnIn(call) is not null;
        if (_endedParts is null) return false;
        // The list is bounded. A turn that it has dropped counts as ended, unless it is known to run.
        return _endedParts.Contains(parent, call.Key) || (_endedParts.HasForgotten(parent) && FindConcurrent(parent) is null);
    }

    bool MustWait(Invocation read)
    {
        // The grain is being activated, or the read could miss a transaction that its caller knows to be committed.
        if (Writer is { BlocksReads: true }) return true;
        // Only plain Proto.Actor messages with synchronous handlers keep their order.
        if (read.Request.Call is not null) return false;
        return IsPlainAndSynchronous(Writer?.Calls.FirstOrDefault()) || IsPlainAndSynchronous(_waiting?.Last?.Value);
    }

    static QueuedCall? Describe(Waiter? waiter, long nowMs) =>
        waiter is Invocation { HasWaitingCaller: true } call ? new(call.Method, nowMs - call.ArrivedMs, call.RemainingMs(nowMs)) : null;

    static bool IsPlainAndSynchronous(Waiter? waiter) => waiter is Invocation { Request.Call: null, Handler.Run: not null };

    /// <summary>The reads that waited for one turn do not wait for the turns after it.</summary>
    void PutReadsFirst()
    {
        var reads = Queue.OfType<Invocation>().Where(call => call.Mode == CallMode.Read && call.Request.Call is not null);
        foreach (var read in reads.Reverse().ToList()) Enqueue(read, atFront: true);
    }

    readonly struct ByTurn : ICallIndex<ulong>
    {
        public static ulong KeyOf(Invocation call) => call.Turn.Number;
    }

    readonly struct ByNestedKey : ICallIndex<NestedKey>
    {
        public static NestedKey KeyOf(Invocation call) => call.Nested is { } request ? NestedKey.OfRequest(request) : default;
    }

    readonly struct BySlot : ICallIndex<ulong>
    {
        public static ulong KeyOf(Invocation call) => call.Nested?.Slot ?? 0;
    }

    readonly struct ByKey : ICallIndex<CallKey>
    {
        public static CallKey KeyOf(Invocation call) => call.Key.GetValueOrDefault();
    }
}
