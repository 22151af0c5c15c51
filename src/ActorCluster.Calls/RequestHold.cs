using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>Keeps the requests of turns that run on uncommitted state in the process until those turns commit. This class is thread-safe.</summary>
/// <param name="onHeld">Is called when a request begins to wait.</param>
/// <param name="resume">Runs the continuation of a request, which may be application code.</param>
sealed class RequestHold(Action onHeld, Action<Action> resume)
{
    readonly Lock _gate = new();
    readonly List<TaskCompletionSource<Failure?>> _waiting = [];
    bool? _isCommitted;

    /// <summary>Gets a hold that rejects all requests.</summary>
    public static RequestHold Rejecting { get; } = new(static () => { }, static _ => { }) { _isCommitted = false };

    /// <summary>Waits until a request may be sent.</summary>
    /// <returns>Null, or the failure that the request gets instead.</returns>
    public Task<Failure?> PassAsync()
    {
        var request = new TaskCompletionSource<Failure?>();
        lock (_gate)
        {
            if (_isCommitted is { } isCommitted) return Task.FromResult(FailureIf(!isCommitted));
            _waiting.Add(request);
        }

        onHeld();
        return request.Task;
    }

    /// <summary>Sends or rejects the requests that wait, and all later ones. Only the first call has an effect.</summary>
    public void Release(bool isCommitted)
    {
        lock (_gate)
        {
            if (_isCommitted is not null) return;
            _isCommitted = isCommitted;
        }

        foreach (var request in _waiting) resume(() => request.SetResult(FailureIf(!isCommitted)));
    }

    static Failure? FailureIf(bool isLost) =>
        isLost ? Failures.NotExecuted(ErrorCode.Refused, "the request was not sent, because its turn is overdue or did not commit") : null;
}
