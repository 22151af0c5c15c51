using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows;

/// <summary>
/// Runs a workflow's code over its journal. Committed entries go in, and the open operations and the ending come out. It has no I/O and no clock,
/// and treats a new entry like a replayed one.
/// Invariant: all continuations have run before the next entry is applied, so the journal's order decides every race.
/// </summary>
sealed class Execution
{
    const string ForeignAwait = "the code awaits something other than an operation of its WorkflowContext; move that into a step";

    readonly Func<Workflow> _create;
    readonly InstanceState _state;
    readonly ReplayScheduler _scheduler;
    readonly WorkflowContext _context;
    readonly SortedList<int, Operation> _open = [];
    readonly Dictionary<string, int> _occurrences = new(StringComparer.Ordinal);
    readonly Dictionary<string, bool> _patches = new(StringComparer.Ordinal);
    readonly List<string> _newPatches = [];
    readonly CancellationTokenSource _cancellation = new();
    Task<string>? _main;
    int _operations;
    string _lastOutcome = "start";
    volatile string? _fault;

    /// <param name="create">Creates the workflow.</param>
    /// <param name="id">The ID of the instance.</param>
    /// <param name="state">The instance's state when the replay begins.</param>
    /// <param name="logger">The logger of the workflow's class.</param>
    public Execution(Func<Workflow> create, string id, InstanceState state, ILogger logger)
    {
        _create = create;
        _state = state;
        _scheduler = new ReplayScheduler(() => Stop(ForeignAwait));
        _context = new WorkflowContext(this, id, logger);
    }

    public string RunId => _state.RunId;

    public int Generation => _state.Generation;

    /// <summary>Gets the position of the last applied entry.</summary>
    public int Position { get; private set; }

    public long NowMs { get; private set; }

    public CancellationToken Cancellation => _cancellation.Token;

    /// <summary>Gets whether the caller is workflow code that an earlier execution has run.</summary>
    public bool IsReplaying => _scheduler.IsCurrent && Position <= _state.Processed;

    /// <summary>Gets the operations without an outcome, in the order in which they began.</summary>
    public IEnumerable<Operation> Open => _open.Values;

    /// <summary>Gets the patches that the code has taken, and that the journal does not have yet.</summary>
    public IReadOnlyList<string> NewPatches => _newPatches;

    /// <summary>Gets the last entry of this run, or the first entry of the next one. It is null while the code continues.</summary>
    public Entry? Ending { get; private set; }

    /// <summary>Gets why the instance must pause, or null. The code cannot catch this.</summary>
    public string? Fault => _fault;

    public bool HasStopped => Ending is not null || Fault is not null;

    public void Apply(Entry entry)
    {
        Position = entry.Position;
        if (Fault is not null || _state.Discards(entry)) return;
        if (entry.Type == EntryType.Scheduled) Match(entry);
        else if (entry.Type == EntryType.Patched) _newPatches.Remove(entry.Name);
        else if (Ending is not null) return;
        else if (entry.Type == EntryType.Started) Run(entry, () => Start(entry));
        else if (entry.Type == EntryType.CancelRequested) Run(entry, Cancel);
        else if (entry.Operation > 0) ApplyToOperation(entry);
    }

    /// <summary>Opens an operation, and returns the task of its result.</summary>
    public Task<T> Begin<T>(Operation operation, Func<Entry, T> read, CancellationToken? cancellation)
    {
        CheckAccess();
        var token = cancellation.GetValueOrDefault();
        if (token.IsCancellationRequested) return Task.FromCanceled<T>(token);

        var result = new TaskCompletionSource<T>();
        var registration = token.UnsafeRegister(_ => Cancel(operation), null);
        operation.Number = ++_operations;
        operation.Occurrence = _occurrences[operation.Name] = _occurrences.GetValueOrDefault(operation.Name) + 1;
        operation.IsShielded = cancellation is { CanBeCanceled: false };
        operation.Complete = outcome =>
        {
            registration.Unregister();
            var isCanceled = outcome.Type == EntryType.OperationCanceled || operation is { Kind: OperationKind.Child, IsCanceled: true };
            if (isCanceled) result.SetCanceled(token.IsCancellationRequested ? token : Cancellation);
            else if (outcome.Type == EntryType.OperationFailed) result.SetException(new WorkflowOperationException(outcome));
            else result.SetResult(read(outcome));
        };
        _open.Add(operation.Number, operation);
        return result.Task;
    }

    public bool IsPatched(string name)
    {
        CheckAccess();
        if (_patches.TryGetValue(name, out var isPatched)) return isPatched;
        if (_patches.Count == WorkflowLimits.Patches) Stop($"the code has more than {WorkflowLimits.Patches} patches; add a version instead");
        var isRecorded = _state.Patches.Contains(name);
        if (!isRecorded && !IsReplaying) _newPatches.Add(name);
        return _patches[name] = isRecorded || !IsReplaying;
    }

    public void ContinueAsNew(string input)
    {
        CheckAccess();
        Ending ??= new Entry { Type = EntryType.Started, Value = input };
    }

    /// <exception cref="InvalidOperationException">The caller is not workflow code. The instance pauses even if that is caught.</exception>
    public void CheckAccess()
    {
        if (_scheduler.IsCurrent) return;
        Stop("the WorkflowContext is used inside a step, in Task.Run or after ConfigureAwait(false)");
        throw new InvalidOperationException(Fault);
    }

    void Start(Entry started)
    {
        var workflow = _create();
        _main = workflow.InvokeAsync(_context, WorkflowType.Of(workflow.GetType()).Input.Read(started.Value));
    }

    void Match(Entry scheduled)
    {
        var operation = _open.GetValueOrDefault(scheduled.Operation);
        if (operation?.Kind == scheduled.Kind && operation.Name == scheduled.Name)
        {
            operation.Scheduled = scheduled;
            operation.IsShielded = scheduled.IsShielded;
            return;
        }

        var actual = operation is not null ? $"begins the {operation}" : Ending is null ? "does not begin it" : "has ended";
        Stop($"operation {scheduled.Operation} of the history is the {scheduled.Describe()}, but the code {actual}");
    }

    void ApplyToOperation(Entry entry)
    {
        if (!_open.TryGetValue(entry.Operation, out var operation))
        {
            Stop($"the history continues the {entry.Describe()}, which is not open");
        }
        else if (entry.IsOutcome)
        {
            _open.Remove(operation.Number);
            _lastOutcome = entry.Describe();
            Run(entry, () => operation.Complete?.Invoke(entry));
        }
        else if (entry.Type == EntryType.AttemptFailed)
        {
            operation.Retry = entry;
            operation.Attempt = null;
        }
        else if (entry.Type == EntryType.CancelSent)
        {
            operation.IsCancelSent = true;
        }
    }

    void Cancel()
    {
        foreach (var operation in Open.Where(operation => !operation.IsShielded)) operation.IsCanceled = true;
        _cancellation.Cancel();
    }

    void Cancel(Operation operation)
    {
        if (_scheduler.IsCurrent) operation.IsCanceled = true;
        else Stop($"a timer or another thread has canceled the {operation}; call Cancel in the workflow's own code");
    }

    void Run(Entry cause, Action code)
    {
        NowMs = Math.Max(NowMs, cause.TimeMs);
        try
        {
            _scheduler.Run(code);
        }
        catch (Exception e)
        {
            // A constructor or a deserializer has thrown. The exceptions of the code itself are in its task.
            Stop($"the code cannot continue: {e.GetType().Name}: {e.Message}");
        }

        if (_main is { IsCompleted: true } main) Ending ??= EndingOf(main);
        if (Ending is null && _open.Count == 0) Stop(ForeignAwait);
    }

    Entry EndingOf(Task<string> main)
    {
        try
        {
            return new Entry { Type = EntryType.Ended, Status = Status.Completed, Value = main.GetAwaiter().GetResult() };
        }
        catch (OperationCanceledException) when (_cancellation.IsCancellationRequested)
        {
            return new Entry { Type = EntryType.Ended, Status = Status.Canceled };
        }
        catch (Exception e)
        {
            var hasContinued = Position <= _state.Processed && _state.Status != Status.Failed;
            if (hasContinued) Stop($"the history continues, but the code throws {e.GetType().Name}: {e.Message}");
            return new Entry { Type = EntryType.Ended, Status = Status.Failed, Error = WorkflowError.Of(e) };
        }
    }

    /// <summary>Any thread may call this method.</summary>
    void Stop(string problem) => _fault ??= $"At position {Position}, after the {_lastOutcome}: {problem}";
}
