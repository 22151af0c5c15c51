using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;

namespace ActorCluster.Grains;

/// <summary>The decision about an arriving message.</summary>
enum Admission
{
    /// <summary>The message starts the next turn.</summary>
    Start,

    /// <summary>A running turn waits for the message, so it runs immediately as part of that turn.</summary>
    Join,

    /// <summary>The message is read-only, so it runs immediately on the committed state.</summary>
    Read,

    /// <summary>The message calls a reentrant method, whose segments run between the turns of other messages.</summary>
    Interleave,

    /// <summary>The message was queued and runs when its turn comes.</summary>
    Wait,

    /// <summary>The message was queued, and the oldest queued message was dropped to make room.</summary>
    Displace,

    /// <summary>The message is a retry of an accepted call and gets the same reply.</summary>
    Repeat,

    /// <summary>Rejected: it may have run within a turn that has ended, or that turn's activation was replaced.</summary>
    TurnEnded,

    /// <summary>Rejected: the activation is at capacity.</summary>
    Full,
}

/// <summary>
/// Decides when each message of an activation may run. The class is pure.
/// Invariant: at most one turn, or one batch of turns, that may change the state is running or committing.
/// </summary>
/// <param name="kind">The grain's kind.</param>
/// <param name="identity">The grain's identity.</param>
/// <param name="epoch">The activation's epoch.</param>
/// <param name="capacity">The maximum number of waiting messages, and of concurrent reads.</param>
/// <param name="whenFull">What happens to a message that would have to wait when the queue is full.</param>
sealed class TurnOrder(string kind, string identity, Epoch epoch, int capacity, WhenFull whenFull = WhenFull.Reject)
{
    // Each is null while it would be empty: an idle grain has none of them.
    LinkedList<AcceptedCall>? _waiting;
    EndedParts? _endedParts;
    List<AcceptedCall>? _batch;

    CallMap<ulong, ByTurn> _turns;
    CallMap<CallKey, ByKey> _known;

    /// <summary>The turn that may change the state, or the first turn of a batch, until it has committed.</summary>
    public AcceptedCall? Writer { get; private set; }

    /// <summary>Whether a log entry of the activation may have been applied without the activation knowing it yet.</summary>
    public bool MayBeCommitting => _batch is not null || Writer is { HasStarted: true };

    /// <summary>How many messages wait for their turn.</summary>
    public int Waiting => _waiting?.Count ?? 0;

    /// <summary>The messages that wait for their turn, oldest first.</summary>
    public IEnumerable<AcceptedCall> Queued => _waiting ?? [];

    /// <summary>Whether nothing runs and nothing waits.</summary>
    public bool IsIdle => _turns.Count == 0 && _waiting is null && _batch is null;

    /// <summary>The message that has waited longest, if no further one may wait.</summary>
    public AcceptedCall? OldestWhenFull => Waiting >= capacity ? _waiting!.First!.Value : null;

    /// <summary>All calls that have a turn, with the calls that joined them.</summary>
    public IEnumerable<AcceptedCall> InTurn => _turns.Calls.SelectMany(turn => turn.Parts?.Prepend(turn) ?? [turn]).Concat(_batch ?? []);

    /// <summary>The maximum number of waiting messages.</summary>
    public int Capacity => capacity;

    /// <summary>Returns whether a running turn waits for a call, directly or through other grains.</summary>
    public bool IsWaitingFor(AcceptedCall running, AcceptedCall call) => running.Turn is { HasEnded: false } turn
        && call.Request.Call!.Chain.LastOrDefault(IsMine) is { } waits && waits.Turn == turn.Number && Epoch.From(waits.Epoch) == epoch;

    /// <summary>Returns whether a call results from a call that this grain has made.</summary>
    public bool IsInChainOf(AcceptedCall call) => call.Request.Call?.Chain.Any(IsMine) == true;

    /// <summary>Returns the accepted call with a key, or null.</summary>
    public AcceptedCall? Find(CallKey key) => _known.Find(key);

    /// <summary>Decides what happens to a call.</summary>
    /// <param name="call">The call.</param>
    /// <param name="other">The call that it joins (the outermost of that turn), retries or displaces.</param>
    public Admission Admit(AcceptedCall call, out AcceptedCall? other)
    {
        other = call.Key is { } key ? Find(key) : null;
        if (other?.Request.Hash == call.Request.Hash) return Admission.Repeat;
        if (call.Request.Call?.Chain is { Count: > 0 } chain && chain.LastOrDefault(IsMine) is { } waits)
        {
            if (Epoch.From(waits.Epoch) != epoch) return Admission.TurnEnded;
            other = _turns.Find(waits.Turn);
            if (other is { Turn.HasEnded: false })
            {
                Remember(call);
                return Admission.Join;
            }

            // The turn did not await the call that leads here, so this one is an ordinary call.
            if (_endedParts?.MayContain(waits.Turn, call.Key) == true) return Admission.TurnEnded;
        }

        if (call.Interleaves) return Admission.Interleave;
        if (call.Handler.IsReadOnly && !HoldsBack(call))
            return _turns.Count - (Writer is null || _batch is not null ? 0 : 1) >= capacity ? Admission.Full : Admission.Read;

        if (Writer is null && _waiting is null) return Admission.Start;
        if (Waiting >= capacity && whenFull == WhenFull.Reject) return Admission.Full;
        Remember(call);
        call.Position = (_waiting ??= []).AddLast(call);
        if (Waiting <= capacity) return Admission.Wait;
        Remove(other = _waiting.First!.Value);
        return Admission.Displace;
    }

    /// <summary>Gives an admitted call its turn.</summary>
    /// <param name="call">The call.</param>
    /// <param name="turn">Its turn. A call that joins another one has that one's turn number.</param>
    /// <param name="outermost">The call that it joins, if any.</param>
    public void Begin(AcceptedCall call, Turn turn, AcceptedCall? outermost = null)
    {
        call.Begin(turn, outermost);
        if (outermost is not null) return;
        Remember(call);
        _turns.Set(call);
        if (call.Handler.IsReadOnly) return;
        Invariant.Check(Writer is null, $"{kind}/{identity}: one turn at a time");
        Writer = call;
    }

    /// <summary>Ends a turn whose changes were committed or discarded.</summary>
    public void End(AcceptedCall outermost)
    {
        var turn = outermost.Turn!;
        _turns.Remove(outermost);
        if (Writer == outermost) Writer = null;
        turn.Work.HasEnded = true;
        Forget(outermost);
        if (outermost.IsExclusive) PutReadsFirst();
        if (outermost.Parts is null) return;
        foreach (var part in outermost.Parts)
        {
            if (part.Request.Call?.Transaction is not null) continue; // The transaction's hold recognizes its retries.
            if (part.HasStarted && !part.Handler.IsReadOnly) (_endedParts ??= new EndedParts()).Add(turn.Number, part.Key);
            Forget(part);
        }
    }

    /// <summary>Takes the message that has waited longest, if its turn has come.</summary>
    public AcceptedCall? Next()
    {
        if (Writer is not null || _waiting?.First!.Value is not { } next) return null;
        Remove(next);
        return next;
    }

    /// <summary>Takes the messages that have waited longest as a batch, if their turn has come and at least two of them qualify.</summary>
    /// <param name="atMost">The maximum number of messages.</param>
    /// <param name="qualifies">Returns whether a message may run in a batch. The batch ends before the first one that may not.</param>
    public IReadOnlyList<AcceptedCall>? BeginBatch(int atMost, Func<AcceptedCall, bool> qualifies)
    {
        if (Writer is not null || _waiting?.Take(atMost).TakeWhile(qualifies).ToList() is not { Count: > 1 } batch) return null;
        foreach (var call in batch) Dequeue(call);
        (_batch, Writer) = (batch, batch[0]);
        return batch;
    }

    /// <summary>Ends the batch.</summary>
    /// <param name="mustWait">Returns whether a call has no result yet. Those calls return to the front of the queue, in their order.</param>
    public void EndBatch(Func<AcceptedCall, bool> mustWait)
    {
        for (var i = _batch!.Count - 1; i >= 0; i--)
        {
            var call = _batch[i];
            call.Turn?.Work.HasEnded = true;
            if (mustWait(call))
            {
                call.Reset();
                call.Position = (_waiting ??= []).AddFirst(call);
            }
            else
            {
                Forget(call);
            }
        }

        (_batch, Writer) = (null, null);
    }

    /// <summary>Takes a call out of the queue.</summary>
    /// <returns>False when it does not wait.</returns>
    public bool Remove(AcceptedCall call)
    {
        if (call.Position is null) return false;
        Dequeue(call);
        Forget(call);
        return true;
    }

    /// <summary>Ends all turns and empties the queue, because the activation ends.</summary>
    /// <returns>All calls that it held.</returns>
    public IReadOnlyList<AcceptedCall> EndAll()
    {
        AcceptedCall[] all = [.. InTurn, .. _waiting ?? []];
        foreach (var call in all)
        {
            call.Position = null;
            call.Turn?.Work.HasEnded = true;
        }

        (_waiting, _turns, _known, _batch, Writer) = (null, default, default, null, null);
        return all;
    }

    void Dequeue(AcceptedCall call)
    {
        _waiting!.Remove(call.Position!);
        if (_waiting.Count == 0) _waiting = null;
        call.Position = null;
    }

    /// <summary>A read waits for the activation's first turn. Plain Proto.Actor messages with synchronous handlers keep their order.</summary>
    bool HoldsBack(AcceptedCall read) =>
        Writer is { IsExclusive: true }
            || (read.Request.Call is null && (IsPlainAndSynchronous(Writer) || IsPlainAndSynchronous(_waiting?.Last!.Value)));

    static bool IsPlainAndSynchronous(AcceptedCall? call) => call is { Request.Call: null, Handler.Run: not null };

    /// <summary>The reads that waited for the activation's first turn do not wait for the turns after it.</summary>
    void PutReadsFirst()
    {
        foreach (var read in _waiting?.Where(call => call.Handler.IsReadOnly && call.Request.Call is not null).Reverse().ToArray() ?? [])
        {
            _waiting!.Remove(read.Position!);
            _waiting.AddFirst(read.Position!);
        }
    }

    /// <summary>Lets retries and cancellations find a call.</summary>
    public void Remember(AcceptedCall call)
    {
        if (call.Key is not null) _known.Set(call);
    }

    public void Forget(AcceptedCall call)
    {
        if (call.Key is not null) _known.Remove(call);
    }

    bool IsMine(TurnRef turn) => turn.Kind == kind && turn.Identity == identity;

    readonly struct ByTurn : ICallIndex<ulong>
    {
        public static ulong KeyOf(AcceptedCall call) => call.Turn!.Number;
    }

    readonly struct ByKey : ICallIndex<CallKey>
    {
        public static CallKey KeyOf(AcceptedCall call) => call.Key!.Value;
    }
}
