namespace ActorCluster.Workflows;

/// <summary>The application's code in a step or a call.</summary>
/// <param name="Code">The delegate that the application has passed.</param>
/// <param name="RunAsync">Runs one attempt.</param>
/// <param name="Result">The declared type of the result, or null if it has none.</param>
/// <param name="Options">The retry policy and the timeout.</param>
sealed record OperationBody(Delegate Code, Func<StepContext, IGrainCaller, Task<object?>> RunAsync, Type? Result, StepOptions Options);

/// <summary>An operation that the code has begun, and that has no outcome yet.</summary>
sealed class Operation(OperationKind kind, string name)
{
    public OperationKind Kind => kind;

    public string Name { get; } = WorkflowLimits.CheckedName(name);

    public OperationBody? Body { get; init; }

    /// <summary>Gets the length of a delay, or the timeout of a wait.</summary>
    public TimeSpan Timeout { get; init; } = System.Threading.Timeout.InfiniteTimeSpan;

    /// <summary>Gets the time at which a delay or a wait ends, if the code has given that instead of a length.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Gets the types that a wait accepts, by name.</summary>
    public IReadOnlyDictionary<string, Type>? Signals { get; init; }

    public Child? Child { get; init; }

    /// <summary>Gets the key of the signal that a wait accepts, or the ID of an update.</summary>
    public string Key { get; init; } = "";

    public Func<bool>? Condition { get; init; }

    /// <summary>Gets the input of a child, before it was serialized.</summary>
    public object? Argument { get; init; }

    /// <summary>Gets the input of a child.</summary>
    public string Input { get; init; } = "";

    public int Number { get; set; }

    /// <summary>Gets or sets which operation with this name it is. Unlike its number, that stays the same when a patch adds others.</summary>
    public int Occurrence { get; set; }

    /// <summary>Gets or sets the action that resumes the code with an outcome.</summary>
    public Action<Entry>? Complete { get; set; }

    /// <summary>Gets or sets its first entry, or null while the journal does not know it.</summary>
    public Entry? Scheduled { get; set; }

    /// <summary>Gets or sets the entry of its last failed attempt, or null.</summary>
    public Entry? Retry { get; set; }

    /// <summary>Gets or sets the attempt that runs, or whose result has yet to be recorded.</summary>
    public IAttempt? Attempt { get; set; }

    /// <summary>Gets or sets the watch of the last attempt that has used the variables of this execution.</summary>
    public CaptureWatch? Watch { get; set; }

    public bool IsShielded { get; set; }

    public bool IsCanceled { get; set; }

    public bool IsCancelSent { get; set; }

    /// <summary>Gets or sets whether a retry has discarded its failure, and the journal has yet to open it again.</summary>
    public bool NeedsRetry { get; set; }

    public Captures Captures { get; set; } = Captures.None;

    /// <summary>Gets the workflow's variables that a step or a call uses.</summary>
    public IReadOnlyList<Variable> Variables => Captures.Variables;

    public ulong ItemHash { get; set; }

    /// <summary>Gets or sets whether it has other values than the journal, which must know them before an attempt uses them.</summary>
    public bool HasUnrecordedItem { get; set; }

    /// <summary>Gets or sets whether an operator has allowed its next attempt to use other values, despite the strict setting.</summary>
    public bool MayUseOtherItem { get; set; }

    /// <summary>Gets or sets how often the code had been resumed when it began the operation.</summary>
    public int BegunInRun { get; set; }

    public bool WasAwaited { get; set; }

    /// <summary>Gets or sets whether the code has stopped awaiting this wait, so that it would not notice a signal.</summary>
    public bool HasLostRace { get; set; }

    public bool IsSatisfied { get; set; }

    /// <summary>Gets or sets the running handler of an update.</summary>
    public Task<string>? Handler { get; set; }

    /// <summary>Gets or sets whether that handler has returned in an earlier run of the code.</summary>
    public bool HasReturned { get; set; }

    /// <summary>Gets how many of its limits have admitted the next attempt.</summary>
    public int Permits { get; private set; }

    public bool AwaitsPermit { get; private set; }

    /// <summary>Gets the limit that must admit the next attempt, or null.</summary>
    public LimitRule? NextLimit => Body?.Options.Rules.ElementAtOrDefault(Permits);

    public int AttemptNumber => (Retry?.Attempt ?? 0) + 1;

    /// <summary>Gets whether its attempt continues when the instance moves. Without heartbeats, nothing would notice that it hangs.</summary>
    public bool CanOutliveActivation => Scheduled is not null && Body?.Options.HeartbeatTimeout is not null;

    /// <summary>Returns whether an attempt runs or should run.</summary>
    public bool IsActive(long nowMs) => Attempt is not null || (IsDue(nowMs) && NextLimit is null);

    /// <summary>Returns whether nothing but a limit delays its next attempt.</summary>
    public bool IsDue(long nowMs) => Body is not null && !NeedsRetry && (Retry is null || Retry.DueMs <= nowMs);

    /// <summary>Applies an entry that is neither its first nor its last.</summary>
    public void Apply(Entry entry)
    {
        switch (entry.Type)
        {
            case EntryType.AttemptFailed or EntryType.Retried:
                Retry = entry.Type == EntryType.AttemptFailed ? entry : null;
                Attempt = null;
                NeedsRetry = false;
                MayUseOtherItem = false;
                LosePermits();
                break;
            case EntryType.CancelSent:
                IsCancelSent = true;
                break;
            case EntryType.PermitRequested:
                AwaitsPermit = true;
                break;
            case EntryType.PermitGranted:
                AwaitsPermit = false;
                Permits++;
                break;
        }
    }

    public void LosePermits()
    {
        Permits = 0;
        AwaitsPermit = false;
    }

    /// <summary>Returns whether a successful attempt has changed variables, and the code has not declared that it needs no such change.</summary>
    public bool NeedsChangesOf(Entry outcome) =>
        outcome.Type == EntryType.OperationCompleted && outcome.Changed.Count + outcome.Changes.Count > 0 && Body?.Options.DiscardsChanges != true;

    /// <summary>Returns when a delay or a wait ends, or null if no time ends the operation.</summary>
    public long? DeadlineMs(long nowMs)
    {
        if (Scheduled is { } recorded) return recorded.DueMs > 0 ? recorded.DueMs : null;
        if (Until is { } until) return Math.Max(1, until.ToUnixTimeMilliseconds());
        if (Timeout == System.Threading.Timeout.InfiniteTimeSpan) return null;
        return Math.Clamp(nowMs + (long)Math.Ceiling(Timeout.TotalMilliseconds), nowMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
    }

    public Entry NewEntry(EntryType type) => new() { Type = type, Operation = Number, Kind = Kind, Name = Name, Key = Key };

    public override string ToString() => NewEntry(EntryType.Scheduled).Describe();
}
