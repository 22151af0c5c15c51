namespace ActorCluster.Grains.Reentrancy;

/// <summary>A reentrant call as its <see cref="Turn"/> sees it. Any thread may use it.</summary>
interface ISegmentedCall
{
    /// <summary>Gets the work of the segment that runs on this thread, or null.</summary>
    TurnWork? CurrentWork { get; }

    /// <summary>Gets whether the call can commit nothing more.</summary>
    bool HasEnded { get; }

    /// <summary>Gets whether the call ended before its method returned.</summary>
    bool IsInterrupted { get; }
}
