using System.Numerics;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>What a leader knows about its partition's dead-letter queue. The state machine decides whether a letter really fits.</summary>
/// <param name="FreeBytes">The remaining capacity.</param>
readonly record struct DeadLetterCapacity(long FreeBytes);

/// <summary>Tracks the failed attempts of one message or reminder tick, and decides when it becomes a dead letter.</summary>
/// <param name="stored">The attempts that earlier leaders committed, or null.</param>
/// <param name="limits">The time limits.</param>
sealed class DeliveryRetry(DeliveryAttempts? stored, DeliveryLimits limits)
{
    const int MaxReasonLength = GrainLimits.FailureTextLength;

    /// <summary>How far the stored time of the last run may lag.</summary>
    const ulong StoredRunLagMs = 60_000;

    readonly DeliveryAttempts _attempts = stored?.Clone() ?? new DeliveryAttempts();
    ulong _storedRunMs = stored?.LastRunMs ?? 0;
    uint _rejections;
    ulong _unavailableSinceMs;
    long _pauseMs;

    /// <summary>Gets a copy of the attempts so far.</summary>
    public DeliveryAttempts Attempts => _attempts.Clone();

    public ulong FirstFailedMs => _attempts.FirstFailedMs;

    /// <inheritdoc cref="DeliveryAttempts.FailedRuns"/>
    public uint FailedRuns => _attempts.FailedRuns;

    /// <summary>Gets the last failure. It is set by the first <see cref="Record"/>.</summary>
    public Failure Last { get; private set; } = null!;

    /// <summary>Gets the reason to report. It is unspecified while the receiver has only been unavailable for a short time.</summary>
    public DelayReason Reason { get; private set; }

    /// <summary>Gets whether the time limit had passed at the last failure, or no retry can succeed.</summary>
    public bool IsExhausted { get; private set; }

    /// <summary>Gets whether the attempts should be committed now, so that the next leader continues from them.</summary>
    public bool ShouldStore { get; private set; }

    /// <summary>
    /// Gets whether the message counts toward the backlog limit. A receiver whose own sends are rejected by that limit fails as overloaded; counting
    /// it would keep the backlog from ever draining.
    /// </summary>
    public bool IsBacklog => Reason != DelayReason.Unspecified && Last.Code != ErrorCode.Overloaded && Last.Cause != ErrorCode.Overloaded;

    /// <summary>Records a failed attempt.</summary>
    /// <param name="failure">The failure.</param>
    /// <param name="nowMs">The time in milliseconds since 1970.</param>
    public void Record(Failure failure, ulong nowMs)
    {
        Last = failure.Message.Length <= MaxReasonLength ? failure : new Failure(failure) { Message = Truncate(failure.Message) };
        // An earlier leader's clock may have been ahead of this one.
        _attempts.FirstFailedMs = _attempts.Count++ == 0 ? nowMs : Math.Min(_attempts.FirstFailedMs, nowMs);
        _attempts.LastFailedMs = nowMs;
        (IsExhausted, ShouldStore) = (false, false);
        var awaitsDeployment = DeliveryLimits.AwaitsDeployment(failure);
        if (!awaitsDeployment && !DeliveryLimits.IsRefusal(failure))
        {
            _unavailableSinceMs = _unavailableSinceMs == 0 ? nowMs : Math.Min(_unavailableSinceMs, nowMs);
            if (nowMs - _unavailableSinceMs >= (ulong)limits.UnavailableAfterMs) Reason = DelayReason.Unavailable;
            return;
        }

        // The time that a message waits for a deployment does not count against its handler.
        var before = _attempts.FailingSinceMs;
        _attempts.FailingSinceMs = awaitsDeployment ? 0 : before == 0 ? Math.Max(nowMs, 1) : Math.Min(before, Math.Max(nowMs, 1));
        _unavailableSinceMs = 0;
        ShouldStore = BitOperations.IsPow2(++_rejections) || before != _attempts.FailingSinceMs;
        Reason = awaitsDeployment ? DelayReason.AwaitsDeployment : DelayReason.HandlerFails;
        IsExhausted = awaitsDeployment
            ? (long)(nowMs - _attempts.FirstFailedMs) >= limits.DeploymentPatienceMs
            : failure.WouldRepeat || (long)nowMs - (long)_attempts.FailingSinceMs >= limits.PatienceMs;
    }

    /// <summary>Notes what the last attempt means for the next one, which is the same call unless its handler may start over.</summary>
    /// <param name="isInherited">Whether an earlier leader may have attempted the delivery.</param>
    public void NoteRun(bool isInherited)
    {
        var before = (_attempts.FailedRuns, _attempts.LateCalls, _attempts.HasEffects);
        if (Last is { StartsOver: true, Outcome: OutcomeKind.Unknown })
        {
            _attempts.FailedRuns++;
            (_attempts.LateCalls, _attempts.HasEffects, _attempts.LastRunMs) = (ByteString.Empty, false, 0);
        }
        else
        {
            // A delivery that was waiting for a deployment has hardly run just before its leader was lost.
            var wasWaiting = stored is { Count: > 0, FailingSinceMs: 0 };
            var mayHaveRun = Last.Outcome == OutcomeKind.Unknown || (isInherited && !wasWaiting);
            if (Last.HasRemadeCalls || (mayHaveRun && _attempts.LastRunMs == 0)) _attempts.LastRunMs = _attempts.LastFailedMs;
            if (!Last.LateCalls.IsEmpty) _attempts.LateCalls = Last.LateCalls;
            _attempts.HasEffects |= Last is { ContinuesRun: true, HasRemadeCalls: true };

            // The parts of a divided batch would repeat those effects, even if this attempt has not reached them.
            if (_attempts.HasEffects) Last = new Failure(Last) { ContinuesRun = true };
        }

        ShouldStore |= before != (_attempts.FailedRuns, _attempts.LateCalls, _attempts.HasEffects);
        ShouldStore |= _attempts.LastRunMs > 0 && (_storedRunMs == 0 || _attempts.LastRunMs > _storedRunMs + StoredRunLagMs);
        if (ShouldStore) _storedRunMs = _attempts.LastRunMs;
    }

    /// <summary>Keeps the ID under which a message may have run, because a new sequence number must not make it a new call.</summary>
    public void KeepFirstAttempt(ulong sessionId, ulong sequence)
    {
        if (_attempts.FirstAttempt is not null) return;
        _attempts.FirstAttempt = new SessionRef { SessionId = sessionId, Sequence = sequence };
        ShouldStore = true;
    }

    /// <summary>Records that a tick cannot be attempted, because this machine lacks its time zone. Such a tick never becomes a dead letter.</summary>
    public void RecordMissingTimeZone(string error, ulong nowMs)
    {
        (Last, Reason) = (Failures.NotExecuted(ErrorCode.InvalidArgument, error), DelayReason.TimeZoneMissing);
        if (_attempts.FirstFailedMs == 0) _attempts.FirstFailedMs = nowMs;
    }

    /// <summary>Returns whether a dead letter of this size can be stored now. If not, <see cref="Reason"/> says why.</summary>
    public bool FitsInto(DeadLetterCapacity queue, long letterBytes)
    {
        if (letterBytes <= queue.FreeBytes) return true;
        Reason = DelayReason.QueueFull;
        return false;
    }

    /// <summary>Returns the pause before the next attempt.</summary>
    /// <param name="retrying">How many deliveries of the partition are delayed.</param>
    public long NextPauseMs(int retrying) => _pauseMs = limits.PauseAfter(_pauseMs, Reason == DelayReason.Unspecified ? 0 : retrying);

    static string Truncate(string text) => text[..(char.IsHighSurrogate(text[MaxReasonLength - 1]) ? MaxReasonLength - 1 : MaxReasonLength)] + "…";
}
