namespace ActorCluster.Calls;

/// <summary>The session that new requests use, and earlier ones that still have slow requests. The class is pure and not thread-safe.</summary>
/// <param name="window">The maximum span of the sequence numbers in flight in one session.</param>
sealed class SessionLane(int window)
{
    const int MaxStalled = 64;

    /// <summary>Earlier sessions whose windows a few slow requests have stalled. They are reused when those requests end.</summary>
    readonly List<SessionWindow> _stalled = [];

    /// <summary>Gets the session for new requests, or null if one must be opened.</summary>
    public SessionWindow? Current { get; private set; }

    public bool IsOpening { get; private set; }

    public IEnumerable<SessionTarget> TargetsInFlight => _stalled.Append(Current).SelectMany(session => session?.TargetsInFlight ?? []);

    /// <summary>Returns the session for a request, or null if it is full or must be opened.</summary>
    public SessionWindow? FindCapacity()
    {
        ReplaceIfStalled();
        return Current is { HasCapacity: true } ? Current : null;
    }

    /// <summary>Returns true if the caller must open a session, and then call <see cref="EndOpening"/>.</summary>
    public bool TryBeginOpening() => Current is null && !IsOpening && (IsOpening = true);

    /// <param name="sessionId">The new session, or 0 if none was opened.</param>
    public void EndOpening(ulong sessionId)
    {
        IsOpening = false;
        if (sessionId > 0) Current = new SessionWindow(sessionId, window);
    }

    public void Forget(SessionWindow session)
    {
        if (ReferenceEquals(Current, session)) Current = null;
        _stalled.Remove(session);
    }

    /// <summary>A call can run for minutes, and must not block all later requests to its partition for that long.</summary>
    void ReplaceIfStalled()
    {
        if (Current is not { HasCapacity: false } current || 4 * current.InFlight >= window) return;
        var recovered = _stalled.Find(static session => session.HasCapacity);
        if (recovered is not null) _stalled.Remove(recovered);
        if (_stalled.Count == MaxStalled) return;
        _stalled.Add(current);
        Current = recovered;
    }
}
