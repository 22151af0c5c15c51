using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Calls;

/// <summary>
/// The caller's side of a session. It assigns sequence numbers to concurrent requests and tracks the lowest one that is still pending. The class is
/// pure and not thread-safe.
/// Invariant: LowestPending ≤ every sequence number in flight, and newest − LowestPending &lt; window, so a partition never rejects a sequence number
/// for being outside its window.
/// </summary>
/// <param name="sessionId">The session id that the partition assigned.</param>
/// <param name="window">The maximum span of sequence numbers from the lowest pending one to the newest.</param>
sealed class SessionWindow(ulong sessionId, int window = SessionWindow.Largest)
{
    /// <summary>The number of sequence numbers above the lowest pending one for which a partition retains replies.</summary>
    public const int Largest = 4096;

    readonly bool[] _ended = new bool[window];

    /// <summary>The targets of the requests in flight, by sequence number. Few sessions fill their window, so it grows on demand.</summary>
    SessionTarget[] _targets = new SessionTarget[8];

    public ulong SessionId => sessionId;

    /// <summary>Gets the sequence number for the next request.</summary>
    public ulong Next { get; private set; } = 1;

    /// <summary>Gets the lowest pending sequence number. Every lower one has ended.</summary>
    public ulong LowestPending { get; private set; } = 1;

    public bool IsIdle => LowestPending == Next;

    /// <summary>Gets the number of requests that have not ended.</summary>
    internal int InFlight { get; private set; }

    /// <summary>Gets how many sequence numbers of the window are taken.</summary>
    internal int Span => (int)(Next - LowestPending);

    internal bool HasCapacity => Span < _ended.Length;

    /// <summary>Gets or sets whether the partition no longer knows the session.</summary>
    internal bool IsExpired { get; set; }

    /// <summary>Gets the target of each request that has not ended.</summary>
    internal IEnumerable<SessionTarget> TargetsInFlight => _targets.Where(static target => target != default);

    /// <summary>Begins a request in a window that has capacity, and returns its sequence number.</summary>
    internal ulong Begin(SessionTarget target)
    {
        if (Span == _targets.Length)
        {
            var larger = new SessionTarget[2 * _targets.Length];
            for (var pending = LowestPending; pending < Next; pending++) larger[pending % (ulong)larger.Length] = TargetOf(pending);
            _targets = larger;
        }

        if (!TryBegin(out var sequence)) throw new InvalidOperationException($"session {sessionId} has no free sequence number");
        TargetOf(sequence) = target;
        return sequence;
    }

    internal ref SessionTarget TargetOf(ulong sequence) => ref _targets[(int)sequence & (_targets.Length - 1)];

    /// <summary>Begins a request. Returns false if the window is full because the oldest request has been pending for too long.</summary>
    public bool TryBegin(out ulong sequence)
    {
        sequence = Next;
        if (!HasCapacity) return false;
        Next++;
        InFlight++;
        return true;
    }

    /// <summary>
    /// Returns the session reference for an attempt of a request. Its lowest pending number may have advanced since the previous attempt.
    /// </summary>
    public SessionRef Reference(ulong sequence) => new() { SessionId = sessionId, Sequence = sequence, LowestPending = LowestPending };

    /// <summary>Ends a request after its response has arrived or its caller has stopped waiting. Call this once per request.</summary>
    public void End(ulong sequence)
    {
        if (sequence < LowestPending || sequence >= Next || _ended[Slot(sequence)])
            throw new InvalidOperationException(
                $"session {sessionId} cannot end sequence number {sequence}, which is not in flight: [{LowestPending}, {Next})");
        _ended[Slot(sequence)] = true;
        TargetOf(sequence) = default;
        InFlight--;
        while (LowestPending < Next && _ended[Slot(LowestPending)])
        {
            _ended[Slot(LowestPending)] = false;
            LowestPending++;
        }
    }

    int Slot(ulong sequence) => (int)(sequence % (ulong)_ended.Length);
}
