using ActorCluster.Grains;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;

namespace ActorCluster.Workflows;

/// <summary>
/// Drives the code of one activation, as its background work: it applies committed entries, starts attempts, and commits what results from them.
/// An execution that only waits is dropped with its tasks incomplete, because canceling them would run <c>catch</c> and <c>finally</c> blocks.
/// </summary>
sealed class Runner(WorkflowGrain grain)
{
    const int LongestLingerTicks = 15;

    /// <summary>A longer history costs more to replay, so its execution lingers for one more tick per this many entries.</summary>
    const int EntriesPerLingerTick = 100;

    static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    readonly RunnerTurns _turns = new(grain);
    readonly AsyncEvent _events = new();

    /// <summary>The calls of <see cref="RunAsync"/> that are not handled yet, and how many of them came before the last turn.</summary>
    int _requests;
    int _seenRequests;
    volatile bool _isQueued;
    bool _wasRequested;
    Progress? _newInstance;

    /// <summary>Gets whether the node has no capacity for this runner or its attempts at present.</summary>
    public bool IsQueued => _isQueued;

    /// <summary>
    /// Notes that the current turn will call <see cref="RunAsync"/>. If that turn starts the instance, and no other follows it, the runner can
    /// begin without reading the journal.
    /// </summary>
    public void NoteRequest()
    {
        Volatile.Write(ref _newInstance, _wasRequested ? null : _turns.OpenIfNew());
        _wasRequested = true;
    }

    /// <summary>Runs until the instance has nothing to do. If an earlier call is still running, this one only notifies it.</summary>
    public async Task RunAsync(BackgroundWork work)
    {
        var isRunning = Interlocked.Increment(ref _requests) > 1;
        _events.Set();
        if (isRunning) return;
        try
        {
            var continues = true;
            while (continues) continues = await RunInSlotAsync(work) || Interlocked.Add(ref _requests, -_seenRequests) > 0;
        }
        catch
        {
            Volatile.Write(ref _requests, 0); // The reminder starts the next runner.
            throw;
        }
    }

    /// <returns>Whether the instance needs a new execution.</returns>
    async Task<bool> RunInSlotAsync(BackgroundWork work)
    {
        _seenRequests = Volatile.Read(ref _requests);
        var slots = grain.Host.Runners;
        var waiting = slots.WaitingOf(grain.Name);
        _isQueued = waiting > 0;

        // Beyond this queue, an instance waits for its reminder and needs no memory.
        if (waiting >= grain.Host.Options.MaxRunners) return false;
        using var slot = await slots.AcquireAsync(grain.Name, work.CancellationToken);
        _isQueued = false;
        _events.Reset();
        using var crashes = work.WatchCrashes();
        var progress = Interlocked.Exchange(ref _newInstance, null) ?? await TurnAsync(work, () => _turns.Open(crashes));
        var code = grain.Versions.FirstOrDefault(version => version.Type.Version == progress.State.Version);
        if (progress.Entries.Count == 0 || code is null) return false;
        try
        {
            return await DriveAsync(work, code, progress, crashes);
        }
        catch (Exception e) when (HasLackedMemory(e))
        {
            await TurnAsync(work, _turns.CountShortage);
            throw;
        }
    }

    /// <summary>A failed turn carries only the description of its exception.</summary>
    static bool HasLackedMemory(Exception error) =>
        MemoryShortage.Caused(error) || new WorkflowError(WorkflowError.Of(error)).Contains<OutOfMemoryException>();

    async Task<bool> DriveAsync(BackgroundWork work, HostedWorkflow code, Progress progress, ICrashWatch crashes)
    {
        using var attempts = new Attempts(grain, work, code, started: progress.Entries[0], _events.Set);
        var replays = new Replays(code, grain.Host.ReplaysAfterEveryOperation, progress.State.Entries);
        var execution = NewExecution(work, code, attempts, progress.State);
        var quietTicks = 0;
        while (progress.State.Generation == execution.Generation)
        {
            if (progress.State.Recoveries == 0) crashes.NoteProgress();
            if (attempts.MustUnload(execution, progress))
            {
                WorkflowTelemetry.CountDeferred(grain.Name);
                return false; // The reminder starts the next runner.
            }

            var mustReplay = replays.AreNeededFor(progress, execution) || attempts.NeedNewScope(progress);
            foreach (var entry in mustReplay ? [] : progress.Entries) execution.Apply(entry);
            grain.Host.Telemetry.ReportDoubts(grain.Name, grain.Identity, execution);
            if (mustReplay || execution.MustBeReplayed)
            {
                attempts.TakeFrom(execution);
                execution = NewExecution(work, code, attempts, progress.State);
                progress = await TurnAsync(work, () => _turns.Advance(execution));
                continue;
            }

            var isUpToDate = execution.Position == progress.State.Entries && !execution.HasStopped;
            if (isUpToDate) attempts.Update(execution, progress);
            isUpToDate &= !execution.HasStopped;
            if (isUpToDate && progress.Update is { } update) execution.Validate(update);
            else if (isUpToDate && !attempts.AwaitsScope && (progress.Entries.Count == 0 || OnlyAwaitsAttempts(execution, progress.State)))
            {
                var isIdle = progress.State.RunnerEpoch.Length == 0;
                var lingerTicks = Math.Min(LongestLingerTicks, 1 + (execution.Position / EntriesPerLingerTick));
                if (isIdle && (quietTicks >= lingerTicks || grain.Host.Runners.Waiting > 0)) return false;
                _isQueued = attempts.AreQueued;
                var timeout = !isIdle && OnlyAwaitsAttempts(execution, progress.State) ? 2 * WorkflowGrain.Heartbeat : Tick;
                quietTicks = await _events.WaitAsync(timeout, work.Time, work.CancellationToken) ? 0 : quietTicks + 1;
            }

            _isQueued = attempts.AreQueued;
            progress = await TurnAsync(work, () => _turns.Advance(execution));
        }

        return progress.State.Status == Status.Running;
    }

    Execution NewExecution(BackgroundWork work, HostedWorkflow code, Attempts attempts, InstanceState state)
    {
        Execution? execution = null;
        return execution = new Execution(code.Type, attempts.CreateWorkflow, grain.Identity, state, code.Logger)
        {
            MaxBlockingTime = grain.Host.Options.MaxBlockingTime,
            IsStrict = grain.Host.IsStrict,
            OnStuck = () => _ = AbandonAsync(work, execution!, attempts),
        };
    }

    /// <summary>Pauses the instance in place of a runner whose thread is lost. Only a new activation has another runner.</summary>
    async Task AbandonAsync(BackgroundWork work, Execution execution, Attempts attempts)
    {
        try
        {
            await TurnAsync(work, () =>
            {
                grain.DeactivateOnIdle();
                return _turns.Advance(execution);
            });
        }
        catch (Exception e) when (e is RequestFailedException or OperationCanceledException)
        {
            grain.Host.Telemetry.CleanupFailed(grain.Name, e);
        }

        attempts.ReleaseWatches();
    }

    /// <summary>Such an execution needs no turn until an attempt reports its end, a request arrives, or the reminder wakes the runner.</summary>
    static bool OnlyAwaitsAttempts(Execution execution, InstanceState state) =>
        !state.IsCancelPending
        && execution.NewPatches.Count == 0
        && state.OfferedSignal == state.LastSignal
        && (execution.CustomStatus ?? state.CustomStatus) == state.CustomStatus
        && (execution.BusinessKey ?? state.BusinessKey) == state.BusinessKey
        && execution.Open.All(operation => operation is { Attempt: Attempt { Result: null }, IsCanceled: false });

    /// <summary>Retries a turn for as long as the activation lives, so that a full node does not make steps run again.</summary>
    async Task<Progress> TurnAsync(BackgroundWork work, Func<Progress> turn)
    {
        while (true)
        {
            _events.Reset();
            _seenRequests = Volatile.Read(ref _requests);
            try
            {
                return await work.RunTurnAsync(turn);
            }
            catch (RequestFailedException e) when (e.IsTransient)
            {
                await Task.Delay(Tick, work.Time, work.CancellationToken);
            }
        }
    }
}
