using ActorCluster.Protocol;

namespace ActorCluster.Grains.Effects;

/// <summary>Windows and pauses of what a leader delivers, for each partition that it leads.</summary>
sealed record DeliveryLimits
{
    /// <summary>Most messages on their way to one partition.</summary>
    public int MaxUnderWayPerPartition { get; init; } = 512;

    /// <summary>Most messages on their way, and most ticks.</summary>
    public int MaxUnderWay { get; init; } = 2048;

    /// <summary>An entry that says what was settled takes nothing more in beyond that.</summary>
    public int EntryBytes { get; init; } = 256 * 1024;

    /// <summary>First pause after a failure; doubles up to <see cref="MaxPauseMs"/>.</summary>
    public long MinPauseMs { get; init; } = 20;

    public long MaxPauseMs { get; init; } = 5_000;

    /// <summary>For so long a message is tried again although its receiver refuses it.</summary>
    public long PatienceMs { get; init; } = 60_000;

    /// <summary>
    /// Whether it is the receiver's own answer, which another node or another time may not change. Otherwise the receiver, or what it calls, was not
    /// reached or is busy.
    /// </summary>
    public static bool IsRefusal(Failure failure) => !Failures.IsTransient(failure.Cause) && failure.Code
        is ErrorCode.GrainFailed
        or ErrorCode.ActivationFailed
        or ErrorCode.UnknownKind
        or ErrorCode.InvalidArgument
        or ErrorCode.KeyTooLong
        or ErrorCode.ValueTooLarge
        or ErrorCode.PreconditionFailed
        or ErrorCode.Refused
        or ErrorCode.Internal;
}
