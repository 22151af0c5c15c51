using System.Diagnostics.CodeAnalysis;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>The progress of a <see cref="Hold"/>.</summary>
enum HoldPhase
{
    /// <summary>Its calls wait for the grain or run. It can be aborted at any time.</summary>
    Open,

    /// <summary>Its turn may be in the log, so only the result of an entry ends it.</summary>
    Sealed,

    Ended,
}

/// <summary>
/// One attempt's claim on an activation. It exists only in memory, and keeps transactions from invalidating each other. The activation's actor and
/// the commit protocol race for its phase, so it is thread-safe.
/// </summary>
/// <param name="id">A random number.</param>
/// <param name="context">The context of its first call.</param>
/// <param name="expiresMs">The transaction's deadline.</param>
/// <param name="owner">The holds of its activation.</param>
sealed class Hold(ulong id, TransactionContext context, long expiresMs, ActivationHolds owner)
{
    volatile HoldPhase _phase;
    volatile TaskCompletionSource<CommitReply>? _sealing;
    bool _hasSealReply;
    int _calls;
    int _unanswered;
    long _usedMs;

    public ulong Id => id;

    public TransactionContext Context => context;

    public HoldPhase Phase => _phase;

    /// <summary>Gets the version of its committed changes after it has ended: 0 if nothing was committed, or null if that is unknown.</summary>
    public ulong? Version { get; private set; }

    /// <summary>Gets the calls that wait until it has the grain. Only the actor uses them.</summary>
    public List<Invocation> Queued { get; } = new(1);

    /// <summary>Gets the size of its calls and their replies, which are kept for retries.</summary>
    public long Bytes { get; private set; }

    /// <summary>Gets whether all its calls have replied.</summary>
    public bool IsIdle => _unanswered == 0;

    /// <summary>Gets or sets the turn that its calls join, or null while it waits for the grain.</summary>
    public Batch? Turn { get; set; }

    /// <summary>Gets or sets whether it searches for cycles through the plain calls that it blocks.</summary>
    public bool IsWatched { get; set; }

    /// <summary>Gets or sets when the periodic check first found it sealed.</summary>
    public long? SeenSealedMs { get; set; }

    public long ExpiresMs => expiresMs;

    /// <summary>Returns whether no call has arrived or ended for as long as the attempt may keep others waiting.</summary>
    public bool IsStalled(long nowMs) => nowMs - Volatile.Read(ref _usedMs) >= context.PatienceMs;

    /// <summary>Counts a call, unless the hold is no longer open.</summary>
    public bool TryBeginCall(long nowMs, int bytes)
    {
        lock (this)
        {
            if (_phase != HoldPhase.Open) return false;
            _calls++;
            _unanswered++;
            _usedMs = nowMs;
            Bytes += TransactionLimits.CallOverheadBytes + bytes;
            return true;
        }
    }

    public void EndCall(long nowMs, int replyBytes)
    {
        lock (this)
        {
            _unanswered--;
            _usedMs = nowMs;
            Bytes += replyBytes;
        }

        if (_phase == HoldPhase.Ended) Wake();
    }

    /// <summary>Ends its calls and returns its turn. This succeeds at most once, and only if it ran exactly the reported calls.</summary>
    public bool TrySeal(SealHold seal, [NotNullWhen(true)] out Task<CommitReply>? turn)
    {
        turn = null;
        lock (this)
        {
            if (_phase != HoldPhase.Open || Turn is null || _unanswered > 0 || _calls != seal.Participant.Calls) return false;
            _sealing = new();
            _phase = HoldPhase.Sealed;
        }

        owner.Seal(this, Turn, mayCommit: seal.Participant.MayWrite && !seal.Discards);
        turn = _sealing.Task;
        return true;
    }

    /// <summary>Completes the task of <see cref="TrySeal"/>, unless it is complete. A hold without a turn ends.</summary>
    public void CompleteSeal(CommitReply reply)
    {
        if (_sealing is null || Interlocked.Exchange(ref _hasSealReply, true)) return;
        if (reply.Turn is null) End(HoldPhase.Sealed, 0);
        _sealing.CompleteWithoutContext(reply);
    }

    /// <summary>Ends the hold if it has a given phase.</summary>
    public void End(HoldPhase from, ulong? version)
    {
        lock (this)
        {
            if (_phase != from) return;
            (Version, _phase) = (version, HoldPhase.Ended);
        }

        Wake();
    }

    /// <summary>Makes the actor check its holds.</summary>
    public void Wake() => owner.Wake();
}
