using ActorCluster.Keyspace;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Model;

/// <summary>The windows, pauses and size limits that a leader applies to the deliveries of each partition that it leads.</summary>
sealed record DeliveryLimits
{
    /// <summary>The approximate memory that a leader needs for a delayed message or reminder, in addition to its arguments.</summary>
    public const int OverheadBytes = 512;

    /// <summary>The maximum number and size of the messages in one request. A larger message travels alone.</summary>
    public const int BatchMessages = 256, BatchBytes = 128 * 1024;

    /// <summary>Delayed deliveries are retried at most once per this many milliseconds on average, however many there are.</summary>
    const int RetrySpacingMs = 2;

    /// <summary>The maximum number of messages in flight to one partition.</summary>
    public int MaxDeliveriesInFlightPerPartition { get; init; } = 512;

    /// <summary>The maximum number of messages in flight, and separately of reminder ticks.</summary>
    public int MaxDeliveriesInFlight { get; init; } = 2048;

    /// <summary>A progress entry ends with the item that exceeds this size.</summary>
    public int EntryBytes { get; init; } = 256 * 1024;

    /// <summary>The first pause after a failure. It doubles up to <see cref="MaxPauseMs"/>.</summary>
    public long MinPauseMs { get; init; } = 20;

    public long MaxPauseMs { get; init; } = 5_000;

    /// <summary>How long a failing handler is retried before its message becomes a dead letter.</summary>
    public long PatienceMs { get; init; } = 60_000;

    /// <summary>How long a message waits for a deployment before it becomes a dead letter.</summary>
    public long DeploymentPatienceMs { get; init; } = long.MaxValue;

    /// <summary>How long a receiver must be unreachable or overloaded before the delay is reported.</summary>
    public long UnavailableAfterMs { get; init; } = 30_000;

    /// <summary>The capacity of the dead-letter queue.</summary>
    public long MaxDeadLetterBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The size of the delayed messages for one kind at which new messages for that kind are rejected.</summary>
    public long MaxBacklogBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>A failing message is renumbered when this many later messages of its channel have been delivered.</summary>
    public long RenumberAfter { get; init; } = (long)SessionTable.ChannelWindow / 4;

    /// <summary>Returns the pause that follows a pause, given how many deliveries are being retried.</summary>
    public long PauseAfter(long pauseMs, int retrying) =>
        Math.Clamp(pauseMs * 2, Math.Max(MinPauseMs, (long)retrying * RetrySpacingMs), Math.Max(MaxPauseMs, (long)retrying * RetrySpacingMs));

    /// <summary>
    /// Returns whether the receiver's code, or the code of a grain that it calls, lacks something that a later deployment may bring.
    /// </summary>
    public static bool AwaitsDeployment(Failure failure) =>
        failure.AwaitsDeployment || failure.Code == ErrorCode.UnknownKind || failure.Cause == ErrorCode.UnknownKind;

    /// <summary>
    /// Returns whether the receiver itself failed or rejected the message, whatever the outcome says about the calls that its handler made. Otherwise
    /// the receiver, or something that it calls, was unreachable or busy.
    /// </summary>
    public static bool IsRefusal(Failure failure) => !Failures.IsTransient(failure.Cause) && failure.Code
        is ErrorCode.GrainFailed
        or ErrorCode.ActivationFailed
        or ErrorCode.InvalidArgument
        or ErrorCode.KeyTooLong
        or ErrorCode.ValueTooLarge
        or ErrorCode.PreconditionFailed
        or ErrorCode.Refused
        or ErrorCode.Internal;
}
