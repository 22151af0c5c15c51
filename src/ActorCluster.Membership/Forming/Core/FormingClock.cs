namespace ActorCluster.Membership;

/// <summary>Tracks the current time for a <see cref="FormingNode"/>, and when the node started discovery.</summary>
sealed class FormingClock(FormingTiming timing)
{
    long? _began;

    public long Now { get; private set; }

    /// <summary>Gets or sets the wall clock, which only dates a new cluster.</summary>
    public long UnixMs { get; set; }

    /// <summary>Gets a value that indicates whether a node that can form a cluster alone has given members enough time to contact it.</summary>
    public bool HasListened => timing.FormsAtOnce || HasLookedAround;

    /// <summary>Gets a value that indicates whether discovery has run long enough to stop waiting for seeds that have not responded.</summary>
    public bool HasLookedAround => _began is { } began && Now - began >= timing.LookMs;

    public bool IsInContact(long heardAt) => Now - heardAt <= timing.ContactMs;

    public void Tick(long nowMs)
    {
        Now = nowMs;
        _began ??= nowMs;
    }

    /// <summary>Advances the clock for an input other than a tick. The input's timestamp may precede the last tick.</summary>
    public void Advance(long nowMs) => Now = Math.Max(Now, nowMs);
}
