namespace ActorCluster.Calls;

/// <summary>
/// Records whether the requests that a grain's handler makes through the runtime may have written something. The scope flows with the
/// handler through every <c>await</c>. It is safe to use from any thread.
/// </summary>
/// <param name="owner">The turn that the scope belongs to, or the reference of the grain whose background work runs.</param>
sealed class CallScope(object owner)
{
    static readonly AsyncLocal<CallScope?> Ambient = new();

    int _inFlight;
    volatile bool _wrote;

    /// <summary>The scope of the code that runs now; null outside of handlers.</summary>
    public static CallScope? Current
    {
        get => Ambient.Value is { } scope ? scope.Forward ?? scope : null;
        set => Ambient.Value = value;
    }

    public object Owner => owner;

    /// <summary>The scope that stands in for this one. An iterator captures its scope once, but continues in later turns.</summary>
    public CallScope? Forward { get; set; }

    /// <summary>The transaction that the code belongs to, or null. It is set before the code starts.</summary>
    public ITransactionScope? Transaction { get; set; }

    /// <summary>The scope of the handler that runs this transaction block, or null.</summary>
    public CallScope? Outer { get; init; }

    /// <summary>Whether the code serves a caller that may only read, so that <see cref="ReaderRequests"/> applies to all its requests.</summary>
    public bool IsForReader { get; init; }

    /// <summary>The hold on the requests of a turn that has seen uncommitted data, or null.</summary>
    public RequestHold? Hold
    {
        get => field ?? Outer?.Hold;
        set;
    }

    /// <summary>Whether a request that may write has not ended yet.</summary>
    public bool HasRequestsInFlight => Volatile.Read(ref _inFlight) > 0;

    /// <summary>Whether a request has written, or may have, or still may.</summary>
    public bool MayHaveWritten => HasRequestsInFlight || _wrote;

    /// <summary>
    /// Takes the current scope away from the rest of the calling async method: connections and sessions that a request opens outlive the turn.
    /// </summary>
    public static CallScope? Leave()
    {
        var scope = Current;
        if (scope is not null) Current = null;
        return scope;
    }

    /// <summary>Notes the start of a request that may write.</summary>
    public void BeginRequest() => Interlocked.Increment(ref _inFlight);

    /// <summary>Notes something that takes effect even if the turn fails.</summary>
    public void NoteWrite() => _wrote = true;

    /// <summary>Notes the end of a request.</summary>
    public void EndRequest(bool mayHaveWritten)
    {
        if (mayHaveWritten) _wrote = true;
        Interlocked.Decrement(ref _inFlight);
    }
}
