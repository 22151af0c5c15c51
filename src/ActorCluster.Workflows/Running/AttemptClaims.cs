namespace ActorCluster.Workflows;

/// <summary>An attempt as its runner sees it.</summary>
interface IAttempt
{
    /// <summary>Gets the number of the attempt, from 1.</summary>
    int Number { get; }

    /// <summary>Gets the entry that the runner must append. It stays null for a call that succeeds, whose transaction has appended it.</summary>
    Entry? Result { get; }

    /// <summary>Returns whether it will have no result, so that the runner must start it again under the same number.</summary>
    bool IsLost(long nowMs);

    void Cancel();
}

/// <summary>An attempt that an earlier activation started, and that may still run on that activation's node.</summary>
/// <param name="number">The number of the attempt.</param>
/// <param name="nowMs">The present time.</param>
/// <param name="hasHeartbeats">Whether it outlives every move. Any other step does so only if its node shuts down, and then reports promptly.</param>
sealed class RemoteAttempt(int number, long nowMs, bool hasHeartbeats = true) : IAttempt
{
    /// <summary>The attempt counts as lost if it has not reported for this long.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    static readonly TimeSpan FirstReport = TimeSpan.FromMilliseconds(500);

    long _reportedMs = nowMs;
    volatile Entry? _result;
    volatile bool _isCanceled;

    public int Number => number;

    public Entry? Result => _result;

    /// <summary>Gets the first code that has reported, or null.</summary>
    public string? Owner { get; private set; }

    public bool IsCanceled => _isCanceled;

    TimeSpan Patience => hasHeartbeats || Owner is not null ? Lease : FirstReport;

    public bool IsLost(long nowMs) => _result is null && nowMs - Volatile.Read(ref _reportedMs) > Patience.TotalMilliseconds;

    public void Cancel() => _isCanceled = true;

    public bool TryAccept(ReportAttempt report, long nowMs)
    {
        if (report.Attempt != number || (Owner ??= report.Owner) != report.Owner) return false;
        Volatile.Write(ref _reportedMs, nowMs);
        _result ??= report.Result?.Clone();
        return true;
    }
}

/// <summary>
/// Knows which code runs each step of an activation, so that only that code can store a checkpoint or a result. This class is thread-safe.
/// </summary>
sealed class AttemptClaims
{
    readonly Lock _gate = new();

    /// <summary>The attempts, by the position at which their steps were scheduled.</summary>
    readonly Dictionary<int, IAttempt> _attempts = [];
    bool _hasRunner;

    /// <summary>Returns what the reporting code must do.</summary>
    /// <param name="report">The report.</param>
    /// <param name="isInterrupted">Whether this activation has yet to take over from an earlier one.</param>
    /// <param name="nowMs">The time of the turn.</param>
    public AttemptOrders Accept(ReportAttempt report, bool isInterrupted, long nowMs)
    {
        lock (_gate)
        {
            var position = report.Ticket.Position;
            if (isInterrupted && !_hasRunner) _attempts.TryAdd(position, new RemoteAttempt(report.Attempt, nowMs));
            return _attempts.GetValueOrDefault(position) switch
            {
                Attempt local => new AttemptOrders { IsNeeded = local.Owner == report.Owner },
                RemoteAttempt remote => new AttemptOrders { IsNeeded = remote.TryAccept(report, nowMs), IsCanceled = remote.IsCanceled },
                _ => new AttemptOrders(),
            };
        }
    }

    /// <summary>When the first runner has replayed, it gives the steps that may have outlived their activation the time to report.</summary>
    public void Inherit(List<Operation> open, bool wasInterrupted, long nowMs)
    {
        lock (_gate)
        {
            if (_hasRunner) return;
            _hasRunner = true;
            if (!wasInterrupted) return;
            foreach (var step in open.Where(operation => operation is { Kind: OperationKind.Step, Scheduled: not null } && operation.IsActive(nowMs)))
            {
                var reported = _attempts.GetValueOrDefault(step.Scheduled!.Position);
                step.Attempt = reported?.Number == step.AttemptNumber
                    ? reported
                    : new RemoteAttempt(step.AttemptNumber, nowMs, step.CanOutliveActivation);
            }
        }
    }

    /// <summary>Replaces all claims with the attempts of some operations.</summary>
    public void Set(List<Operation> open)
    {
        lock (_gate)
        {
            _attempts.Clear();
            foreach (var operation in open)
            {
                if (operation is { Kind: OperationKind.Step, Scheduled: { } scheduled, Attempt: { } attempt })
                    _attempts[scheduled.Position] = attempt;
            }
        }
    }
}
