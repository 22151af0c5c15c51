using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Workflows;

/// <summary>
/// Runs a workflow's code over its journal. Committed entries go in, and the open operations and the ending come out. It has no I/O, and treats a
/// new entry like a replayed one. Its only clock interrupts code that blocks.
/// Invariant: all continuations have run before the next entry is applied, so the journal's order decides every race.
/// </summary>
sealed partial class Execution
{
    static readonly string ForeignAwait =
        "the code awaits something other than an operation of its WorkflowContext; move that into a step" + RuntimeAsync.Advice;

    /// <summary>No history has room for more operations by default, so only a loop that catches its cancellation begins that many.</summary>
    const int MaxSkipped = 25_000;

    readonly Func<Workflow> _create;
    readonly InstanceState _state;
    readonly ReplayScheduler _scheduler;
    readonly WorkflowContext _context;
    readonly OpenOperations _open = new();
    readonly Dictionary<string, int> _occurrences = new(StringComparer.Ordinal);
    readonly Dictionary<string, bool> _patches = new(StringComparer.Ordinal);
    readonly List<string> _newPatches = [];
    readonly CancellationTokenSource _cancellation = new();
    readonly Waits _waits = new();
    readonly ControlReplay _control;

    /// <summary>The operations that the code has begun since it was last resumed.</summary>
    readonly List<Operation> _begun = [];
    readonly SkippedOperations _skipped = new();
    CapturedData? _captured;
    Task<string>? _main;
    int _operations;
    int _runs;
    int _takenPatches;
    bool _staysCanceled;
    HashSet<string>? _canceledWork;
    Entry? _lastOutcome;
    volatile string? _fault;

    /// <param name="type">The workflow's class.</param>
    /// <param name="create">Creates the workflow.</param>
    /// <param name="id">The ID of the instance.</param>
    /// <param name="state">The instance's state when the replay begins.</param>
    /// <param name="logger">The logger of the workflow's class.</param>
    public Execution(WorkflowType type, Func<Workflow> create, string id, InstanceState state, ILogger logger)
    {
        Type = type;
        _create = create;
        _state = state;
        _scheduler = new ReplayScheduler(() => Stop(ForeignAwait));
        _context = new WorkflowContext(this, id, logger);
        _control = new ControlReplay(NewReplay);
    }

    public WorkflowType Type { get; }

    public Items Items { get; } = new();

    public Polls Polls { get; } = new();

    /// <summary>Gets whether the code has begun an operation again that the cancellation of the instance has canceled.</summary>
    public bool RepeatsCanceledWork { get; private set; }

    public CapturedData Captured => _captured ?? throw new InvalidOperationException("The code has not started.");

    /// <summary>Gets how long the code may run without reaching an await.</summary>
    public TimeSpan MaxBlockingTime { get; init; } = WorkflowOptions.DefaultBlockingTime;

    /// <inheritdoc cref="ActorClusterOptions.StrictWorkflows"/>
    public bool IsStrict { get; init; } = true;

    /// <summary>Gets the action that is called, on another thread, if the code cannot be interrupted.</summary>
    public Action OnStuck { get; init; } = () => { };

    public string RunId => _state.RunId;

    public int Generation => _state.Generation;

    /// <summary>Gets the position of the last applied entry.</summary>
    public int Position { get; private set; }

    public long NowMs { get; private set; }

    public CancellationToken Cancellation => _cancellation.Token;

    /// <summary>Gets whether the caller is workflow code that an earlier execution has run.</summary>
    public bool IsReplaying => _scheduler.IsCurrent && Position <= _state.Processed && !_isReading;

    /// <summary>Gets the operations without an outcome, in the order in which they began.</summary>
    public List<Operation> Open => _open.All;

    /// <summary>Gets the patches that the code has taken, and that the journal does not have yet.</summary>
    public List<string> NewPatches => _newPatches;

    /// <summary>Gets the last entry of this run, or the first entry of the next one. It is null while the code continues.</summary>
    public Entry? Ending { get; private set; }

    /// <summary>Gets why the instance must pause, or null. The code cannot catch this.</summary>
    public string? Fault => _fault;

    /// <summary>Gets the operation of the history that the code does not begin, if that is the <see cref="Fault"/>, and otherwise 0.</summary>
    public int MismatchedOperation { get; private set; }

    /// <summary>Gets how many copies of the workflow's data it holds.</summary>
    public int Copies => _control.HasStarted ? 2 : 1;

    /// <summary>Gets whether a cancellation that arrives now must also cancel the later operations.</summary>
    public bool WillStayCanceled { get; private set; }

    public bool HasStopped => Ending is not null || Fault is not null;

    /// <summary>Gets whether its next entries could depend on a change by a step or a validator, which a replay would not see.</summary>
    public bool MustBeReplayed => Fault is null && (_hasValidatorChanges || _captured?.HasChanged == true);

    /// <summary>Returns the open operation with a number, or null.</summary>
    public Operation? Find(int operation) => _open.Find(operation);

    /// <summary>Applies the next entry. It throws after a <see cref="MemoryShortage"/>, and the execution must then be dropped.</summary>
    public void Apply(Entry entry)
    {
        Position = entry.Position;
        if (Fault is not null) return;
        _control.Add(entry);
        if (!_state.Discards(entry)) Polls.Note(entry, Find(entry.Operation));
        if (entry.Type is EntryType.WorkflowPaused or EntryType.Ended)
        {
            foreach (var operation in Open) operation.LosePermits();
        }

        // Only an operator ends a pause that names a step. That consent lasts until the next interruption.
        if (entry is { Type: EntryType.WorkflowPaused, Kind: OperationKind.Step } or { Type: EntryType.Recovered, Operation: 0 })
        {
            foreach (var operation in Open) operation.MayUseOtherItem = entry.Type == EntryType.WorkflowPaused;
            if (entry.Type == EntryType.WorkflowPaused) Items.ConfirmOrder();
        }

        if (_state.Discards(entry)) Skip(entry);
        else if (entry is { Type: EntryType.Scheduled, Kind: not OperationKind.Update }) Match(entry);
        else if (entry.Type == EntryType.Patched) _newPatches.Remove(entry.Name);
        else if (Ending is not null) CloseAfterEnding(entry);
        else if (entry.Type == EntryType.Started) Run(entry, () => Start(entry));
        else if (entry.Type == EntryType.Scheduled) Run(entry, () => StartUpdate(entry));
        else if (entry.Type == EntryType.CancelRequested) Run(entry, () => Cancel(entry));
        else if (entry.Operation > 0 && entry.Type != EntryType.Abandoned) ApplyToOperation(entry);
    }

    /// <summary>Opens an operation, and returns the task of its result.</summary>
    public Task<T> Begin<T>(Operation operation, Func<Entry, T> read, CancellationToken? cancellation)
    {
        CheckAccess();
        var token = cancellation.GetValueOrDefault();
        if (token.IsCancellationRequested) return token == Cancellation ? Skip<T>(operation) : Task.FromCanceled<T>(token);
        operation.IsShielded = cancellation is { CanBeCanceled: false };
        if (_staysCanceled && !operation.IsShielded) return Skip<T>(operation);
        RepeatsCanceledWork |= !operation.IsShielded && _canceledWork?.Contains(operation.Name) == true;

        var result = new TaskCompletionSource<T>();
        var registration = token.UnsafeRegister(_ => Cancel(operation), null);
        operation.Number = ++_operations;
        operation.BegunInRun = _runs;
        operation.Occurrence = _occurrences[operation.Name] = _occurrences.GetValueOrDefault(operation.Name) + 1;
        operation.Complete = outcome =>
        {
            registration.Unregister();
            var isCanceled = outcome.Type == EntryType.OperationCanceled || operation is { Kind: OperationKind.Child, IsCanceled: true };
            if (isCanceled && !operation.IsShielded) NoteCancellation();
            if (isCanceled) result.SetCanceled(token.IsCancellationRequested ? token : Cancellation);
            else if (outcome.Type == EntryType.OperationFailed) result.SetException(new WorkflowOperationException(outcome));
            else result.SetResult(read(outcome));
        };
        _open.Add(operation);
        if (operation.Kind is OperationKind.Signal or OperationKind.Condition) _waits.Add(operation, result.Task);
        else if (operation.Kind != OperationKind.Delay) _begun.Add(operation);
        return result.Task;
    }

    public bool IsPatched(string name)
    {
        CheckAccess();
        if (_patches.TryGetValue(name, out var isPatched)) return isPatched;
        var isRecorded = _state.Patches.Contains(name);
        var hasPassed = (IsReplaying || Position <= _state.UnrecordedUntil) && !IsAtDiscardedMismatch();
        if (!isRecorded && !hasPassed) _newPatches.Add(name);
        if ((isRecorded || !hasPassed) && ++_takenPatches > WorkflowLimits.Patches)
            Stop($"the code has more than {WorkflowLimits.Patches} patches; add a version instead");
        return _patches[name] = isRecorded || !hasPassed;
    }

    /// <summary>Returns false if a cancellation is in effect, which a new run would forget.</summary>
    public bool TryContinueAsNew(string input)
    {
        CheckAccess();
        if (_staysCanceled) return false;
        Ending ??= new Entry { Type = EntryType.Started, Value = input };
        return true;
    }

    /// <exception cref="InvalidOperationException">The caller is not workflow code. The instance pauses even if that is caught.</exception>
    public void CheckAccess()
    {
        if (_scheduler.IsCurrent && _isReading) throw new InvalidOperationException("A query or a validator cannot use the WorkflowContext.");
        if (_scheduler.IsCurrent) return;
        Stop("the WorkflowContext is used inside a step, in Task.Run or after ConfigureAwait(false)");
        throw new InvalidOperationException(Fault);
    }

    /// <summary>
    /// Returns whether the next operation replaces one that the code did not match, and that a restart has just discarded. The history then shows
    /// that the instance was not in the old branch of a patch here. Later replays follow what the first run after the restart has recorded.
    /// </summary>
    bool IsAtDiscardedMismatch() =>
        _state.Restarts is [.., { FollowsMismatch: true } restart] && restart.Operation == _operations + 1 && _state.Processed <= restart.To;

    void Start(Entry started)
    {
        var workflow = _create();
        _captured = new CapturedData(new WorkflowData(workflow, _create), _control);
        WillStayCanceled = Type.StaysCanceled ?? started.StaysCanceled;
        _main = workflow.InvokeAsync(_context, Type.Input.Read(started.Value), RejectResult);
    }

    /// <summary>An instance that has failed for this reason must still replay. A parent can catch the failure of a result's size.</summary>
    void RejectResult(Exception error)
    {
        var fails = _state.Status == Status.Failed || (_state.Parent is not null && !IsStrict && WorkflowLimits.IsTooLarge(error));
        if (!fails) Stop($"the workflow has returned a result that cannot be stored. {error.Message}");
    }

    /// <summary>Such an operation ends without an await, so a loop that catches its exception would keep the thread forever.</summary>
    Task<T> Skip<T>(Operation operation)
    {
        _skipped.Add(operation);
        NoteCancellation();
        if (_skipped.Count > MaxSkipped) Stop($"the code keeps beginning the {operation} after its cancellation; let that exception end the loop");
        return Fault is null ? Task.FromCanceled<T>(Cancellation) : new TaskCompletionSource<T>().Task;
    }

    void Skip(Entry discarded)
    {
        if (_state.IsRetriedFailure(discarded) && Find(discarded.Operation) is { } failed) failed.NeedsRetry = true;
    }

    void Match(Entry scheduled)
    {
        var operation = Find(scheduled.Operation);
        if (operation?.Kind != scheduled.Kind || operation.Name != scheduled.Name || operation.Key != scheduled.Key)
        {
            var actual = operation is not null ? $"begins the {operation}" : Ending is null ? "does not begin it" : "has ended";
            MismatchedOperation = scheduled.Operation;
            Stop($"operation {scheduled.Operation} of the history is the {scheduled.Describe()}, but the code {actual}");
            return;
        }

        operation.Scheduled = scheduled;
        operation.IsShielded = scheduled.IsShielded;
        CompareItem(operation, scheduled);
    }

    void CompareItem(Operation operation, Entry recorded)
    {
        if (Items.Compare(operation, recorded, Captured.Data.Foreign) is { } difference) Stop(difference);
    }

    void CloseAfterEnding(Entry entry)
    {
        if (entry.IsOutcome) _open.Remove(entry.Operation);
    }

    void ApplyToOperation(Entry entry)
    {
        if (Find(entry.Operation) is not { } operation) Stop($"the history continues the {entry.Describe()}, which is not open");
        else if (entry.IsOutcome) Complete(operation, entry);
        else if (entry.Type == EntryType.Recovered) CompareItem(operation, entry);
        else operation.Apply(entry);
    }

    void Complete(Operation operation, Entry outcome)
    {
        _open.Remove(operation.Number);
        if (operation.Kind == OperationKind.Update)
        {
            _runningUpdates--;
            return;
        }

        _lastOutcome = outcome;

        // The outcome of a call can arrive before its attempt has ended.
        if (operation.Watch is { } watch) Captured.End(watch);
        if (operation.NeedsChangesOf(outcome)) CompleteWithChanges(operation, outcome);
        else Run(outcome, () => operation.Complete?.Invoke(outcome));
    }

    void Cancel(Entry request)
    {
        _staysCanceled = request.StaysCanceled;
        foreach (var operation in Open.Where(operation => !operation.IsShielded)) operation.IsCanceled = true;
        _canceledWork = [.. Open.Where(open => open.IsCanceled && open.Kind != OperationKind.Delay).Select(open => open.Name)];
        NoteCancellation();
        _cancellation.Cancel();
    }

    void Cancel(Operation operation)
    {
        if (_scheduler.IsCurrent) operation.IsCanceled = true;
        else Stop($"a timer or another thread has canceled the {operation}; call Cancel in the workflow's own code");
    }

    void Run(Entry cause, Action code)
    {
        RunCode(cause, code);
        EndRun();
    }

    void RunCode(Entry cause, Action code)
    {
        NowMs = Math.Max(NowMs, cause.TimeMs);
        Items.NoteVisible(cause);
        _runs++;
        _captured?.Suspend();
        try
        {
            using var watch = Watch();
            _scheduler.Run(code);
            if (_waits.HasOpen) _scheduler.Run(_waits.Check);
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            // A constructor, a deserializer or a condition has thrown. The exceptions of the code itself are in its task.
            Stop($"the code cannot continue: {e.GetType().Name}: {e.Message}");
        }
    }

    void EndRun()
    {
        if (_runningUpdates > 0) ThrowIfUpdateLackedMemory();
        if (_runningUpdates > 0) FailCanceledUpdates();
        if (_captured is { } captured) IdentifyBegun(captured);
        if (_main is { IsCompleted: true } main) Ending ??= _skipped.AddTo(EndingOf(main));
        if (Ending is { Type: EntryType.Started } || _main is { IsCompletedSuccessfully: true }) CheckUnstarted();
        _begun.Clear();
        if (Ending is null && Open.Count == _runningUpdates) Stop(ForeignAwait);
    }

    Execution NewReplay() =>
        new(Type, _create, _context.Id, _state, NullLogger.Instance) { MaxBlockingTime = MaxBlockingTime, IsStrict = IsStrict, OnStuck = OnStuck };

    BlockingWatch Watch() => new(MaxBlockingTime, StopBlocked, OnStuck);

    void StopBlocked() => Stop(
        $"the code has blocked its thread for {MaxBlockingTime}. Await operations instead of using Result or Wait, and move slow work into a step");

    /// <summary>It runs after the code has reached its awaits, so it sees the values that the operations will see.</summary>
    void IdentifyBegun(CapturedData captured)
    {
        captured.Resume();
        foreach (var operation in _begun)
        {
            if (operation.Body is { } body) operation.Captures = captured.Data.CapturesOf(body.Code);
            if (Items.Identify(operation, captured.Data.Foreign) is { } problem) Stop(problem);
            if (Position > _state.Processed && _replaced?.Check(operation) is { } outdated) Stop(outdated);
        }
    }

    /// <summary>Work that the code begins just before it returns would never start. The caller of an unfinished update gets an error.</summary>
    void CheckUnstarted()
    {
        if (Position <= _state.Processed || _runningUpdates > 0 || _begun.Find(operation => !operation.IsCanceled) is not { } unstarted) return;
        Stop($"the code ends without awaiting the {unstarted}, which would never start. Await it, or cancel its token");
    }

    Entry EndingOf(Task<string> main)
    {
        try
        {
            var result = main.GetAwaiter().GetResult();

            // The result could claim work that has not run. An instance that release 0.7.0 or earlier has completed must still replay.
            if (_staysCanceled && _state.Status != Status.Completed) return new() { Type = EntryType.Ended, Status = Status.Canceled };
            return new Entry { Type = EntryType.Ended, Status = Status.Completed, Value = result };
        }
        catch (OperationCanceledException) when (_cancellation.IsCancellationRequested)
        {
            return new Entry { Type = EntryType.Ended, Status = Status.Canceled };
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            var hasContinued = Position <= _state.Processed && _state.Status != Status.Failed;
            if (hasContinued) Stop($"the history continues, but the code throws {e.GetType().Name}: {e.Message}");
            return new Entry { Type = EntryType.Ended, Status = Status.Failed, Error = WorkflowError.Of(e) };
        }
    }

    /// <summary>Any thread may call this method.</summary>
    void Stop(string problem) => _fault ??= $"At position {Position}, after the {_lastOutcome?.Describe() ?? "start"}: {problem}";
}
