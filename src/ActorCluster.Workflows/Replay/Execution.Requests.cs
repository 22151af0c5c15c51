using System.Runtime.ExceptionServices;

namespace ActorCluster.Workflows;

// Serves queries and updates.
sealed partial class Execution
{
    const string CanceledUpdate = "The instance was canceled before the update's handler had finished. What the handler has done is not undone.";

    /// <summary>Whether a query or a validator runs, which the journal does not record.</summary>
    bool _isReading;
    bool _hasValidatorChanges;
    int _runningUpdates;

    /// <summary>The last run of the code in which the cancellation of the instance has ended or skipped an operation.</summary>
    int _canceledRun;

    public Handlers Queries => field ??= new Handlers("query");

    public Handlers Updates => field ??= new Handlers("update");

    /// <summary>Gets or sets the JSON of the status that the code has set, or null.</summary>
    public string? CustomStatus { get; set; }

    /// <summary>Gets or sets the key that the code has set, or null.</summary>
    public string? BusinessKey { get; set; }

    public Verdict? Verdict { get; private set; }

    /// <summary>
    /// Gets the updates that need an outcome before the run ends. An unfinished one gets none if a retry or a restart can continue its handler.
    /// </summary>
    public IEnumerable<Operation> EndingUpdates =>
        Open.Where(operation => operation.Handler is { } handler && (handler.IsCompleted || Ending?.Type == EntryType.Started));

    /// <summary>Returns the result of a query, or throws what its handler throws.</summary>
    public string Query(SignalWorkflow query)
    {
        var handler = Queries.Get(query.Name);
        var (value, _) = handler.Read(query, "query");
        return Read(() => handler.RunAsync(value).GetAwaiter().GetResult());
    }

    /// <summary>Sets <see cref="Verdict"/>.</summary>
    public void Validate(UpdateWorkflow request)
    {
        try
        {
            if (_runningUpdates == WorkflowLimits.PendingUpdates)
                throw new InvalidOperationException($"The workflow already runs {_runningUpdates} updates, which is the limit.");
            var handler = Updates.Get(request.Update.Name);
            var (value, json) = handler.Read(request.Update, "update");
            if (handler.Validate is { } validate) RunValidator(validate, value, request.Update.TimeMs);
            var accepted = new Operation(OperationKind.Update, SignalTypes.NameOf(handler.Request)) { Number = _operations + 1, Key = request.Id };
            Verdict = new Verdict(request.Id, Position, new Entry(accepted.NewEntry(EntryType.Scheduled)) { Value = json }, Rejection: null);
        }
        catch (Exception e)
        {
            Verdict = new Verdict(request.Id, Position, Accepted: null, WorkflowError.Of(e));
        }
    }

    /// <summary>The validator sees the time at which the update has arrived.</summary>
    void RunValidator(Action<object> validate, object update, long arrivedMs)
    {
        var (changes, beforeMs) = (Captured.Watch(operation: null, Captured.Data.CapturesOf(validate)), NowMs);
        NowMs = Math.Max(NowMs, arrivedMs);
        try
        {
            Read(() =>
            {
                validate(update);
                return "";
            });
        }
        finally
        {
            NowMs = beforeMs;
            _hasValidatorChanges |= Captured.ChangesOf(changes).Length > 0;
            Captured.End(changes);
        }
    }

    /// <summary>An update is an operation that the journal begins, and that the code completes.</summary>
    void StartUpdate(Entry scheduled)
    {
        if (scheduled.Operation != ++_operations)
        {
            Stop($"operation {scheduled.Operation} of the history is the {scheduled.Describe()}, but the code has begun {_operations - 1} before it");
            return;
        }

        var handler = Updates.Get(scheduled.Name);
        var update = new Operation(OperationKind.Update, scheduled.Name) { Number = _operations, Key = scheduled.Key, IsShielded = true };
        update.Scheduled = scheduled;
        _open.Add(update);
        _runningUpdates++;
        update.Handler = handler.RunAsync(Payload.Of(handler.Request).Read(scheduled.Value)!);
    }

    /// <summary>Otherwise the caller would get a failure for an update that every replay applies.</summary>
    void ThrowIfUpdateLackedMemory()
    {
        foreach (var operation in Open)
        {
            if (operation.Handler?.Exception?.InnerException is { } error && MemoryShortage.Caused(error)) ExceptionDispatchInfo.Throw(error);
        }
    }

    void NoteCancellation()
    {
        if (_staysCanceled) _canceledRun = _runs;
    }

    /// <summary>A handler that the cancellation makes return, as after a race, could report an approval that has not happened.</summary>
    void FailCanceledUpdates()
    {
        foreach (var update in Open.Where(operation => operation is { Handler.IsCompletedSuccessfully: true, HasReturned: false }))
        {
            update.HasReturned = true;
            if (_canceledRun == _runs) update.Handler = Task.FromException<string>(new OperationCanceledException(CanceledUpdate));
        }
    }

    string Read(Func<string> code)
    {
        var result = "";
        _isReading = true;
        try
        {
            using var watch = Watch();
            _scheduler.Run(() => result = code());
            return result;
        }
        finally
        {
            _isReading = false;
        }
    }
}
