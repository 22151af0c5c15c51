using ActorCluster.Membership.Actors;
using ActorCluster.Membership.Storage;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// The leave that a node begins because its process stops. It ends with that process: a node that is started again is meant to stay, so it cancels
/// the leave. The node records the leave in its own data directory.
/// </summary>
sealed class StopLeave(MembershipService service, NodeIdentityStore store, TimeProvider time) : IDisposable
{
    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    readonly CancellationTokenSource _stopping = new();
    Task _canceling = Task.CompletedTask;
    volatile bool _isInherited = store.WasLeavingForStop;

    /// <summary>Gets whether the leave of an earlier process is not canceled yet. If that leave completes first, the node joins again.</summary>
    public bool IsInherited => _isInherited;

    /// <summary>Begins to cancel the leave of an earlier process, if there is one. The membership actor must be running.</summary>
    public void Start()
    {
        if (_isInherited) _canceling = Task.Run(CancelInheritedAsync, CancellationToken.None);
    }

    /// <summary>Records the leave, and then requests it.</summary>
    public async Task BeginAsync(CancellationToken ct)
    {
        await _canceling.WaitAsync(ct).ConfigureAwait(false);
        // A member that is leaving already has an operator's command, which must outlast a restart.
        if (service.Current.Find(service.Uid) is { CommittedState: MemberState.Leaving }) return;
        await Task.Run(() => store.SaveLeavingForStop(isLeaving: true), ct).WaitAsync(ct).ConfigureAwait(false);
        await service.RequestLeaveAsync(new LeaveRequest { Uid = service.Uid.Value, ForStop = true }, ct).ConfigureAwait(false);
    }

    public void Dispose() => _stopping.Cancel();

    async Task CancelInheritedAsync()
    {
        try
        {
            ulong? view;
            while ((view = await TryCancelAsync().ConfigureAwait(false)) is null) await PauseAsync().ConfigureAwait(false);
            // BeginAsync must not mistake the canceled leave for an operator's.
            while (service.Current.View < view) await PauseAsync().ConfigureAwait(false);
            store.SaveLeavingForStop(isLeaving: false);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            service.LogLeaveNotCanceled("the node is stopping");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            service.Fail(e);
        }
    }

    /// <summary>Returns the view in which the leave is canceled, or null if the node has to join again first.</summary>
    async Task<ulong?> TryCancelAsync()
    {
        if (service.Current.Find(service.Uid) is not { CommittedState: not MemberState.Removed }) return null;
        try
        {
            var request = new LeaveRequest { Uid = service.Uid.Value, Stay = true, ForStop = true };
            var view = await service.RequestLeaveAsync(request, _stopping.Token).ConfigureAwait(false);
            _isInherited = false;
            return view;
        }
        catch (MembershipException e)
        {
            service.LogLeaveNotCanceled(e.Message);
            return null;
        }
    }

    Task PauseAsync() => Task.Delay(RetryPause, time, _stopping.Token);
}
