using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using Proto;

namespace ActorCluster.Grains.Execution;

/// <summary>What a batch consists of, which determines how its log entry records its calls.</summary>
enum BatchKind
{
    /// <summary>One turn, which begins from committed data.</summary>
    Single,

    /// <summary>Whole calls, up to the first one that suspends.</summary>
    Group,

    /// <summary>Segments of reentrant calls.</summary>
    Segments,

    /// <summary>One turn that all calls of a transaction join. The transaction commits it.</summary>
    Transaction,
}

/// <summary>
/// Turns that run one after the other and share one commit or confirmation. It passes from the actor to the runner and the commit pipeline, and
/// returns to the actor as a message.
/// Invariant: nothing that depends on one of its turns leaves the activation before the whole batch has committed.
/// </summary>
sealed class Batch(BatchKind kind, IReadOnlyList<Invocation> calls, GrainTurns turns) : IIgnoreDeadLetterLogging
{
    readonly GrainBasis _committed = turns.Grain.Committed;
    readonly TurnBatch? _combined = kind is BatchKind.Group or BatchKind.Segments ? new(turns.Grain.Committed) : null;
    List<RequestHold>? _gates;
    bool _hasOpenedGates;
    LazyTask<CommitReport> _report;
    volatile Phase _phase;

    enum Phase
    {
        Running,

        /// <summary>Its log entry may be in flight.</summary>
        Committing,

        Discarded,
    }

    public BatchKind Kind => kind;

    public IReadOnlyList<Invocation> Calls => calls;

    /// <summary>Gets its call if it is a single turn, or null.</summary>
    public Invocation? Single => kind == BatchKind.Single ? calls[0] : null;

    /// <summary>Gets the version of the state that it began from.</summary>
    public ulong Seen { get; } = turns.Version;

    /// <summary>Gets whether it runs concurrently with other batches, instead of having the writer's place.</summary>
    public bool IsRead { get; } = calls is [{ Mode: CallMode.Read }];

    /// <summary>Gets or sets whether reads must wait: the grain is being activated, or its transaction may have been acknowledged.</summary>
    public bool BlocksReads { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Gets or sets whether its turn lasts across awaits, so that callbacks join it.</summary>
    public bool KeepsTurn { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = calls is [{ Mode: CallMode.Turn }];

    /// <summary>Gets or sets the calls within its turn. Only the actor uses it.</summary>
    public CallStack? Stack { get; set; }

    /// <summary>Gets or sets the call whose turn is open.</summary>
    public Invocation? Current { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Gets or sets when it began to wait for a thread, or null if the threads were keeping up.</summary>
    public long? PostedMs { get; set; }

    /// <summary>Gets or sets the work of the latest turn.</summary>
    public UnitOfWork? Work { get; set; }

    /// <summary>Gets the call that has ended a group by suspending. Its turn stays open, and is not a part of the group's commit.</summary>
    public Invocation? Suspended { get; private set; }

    /// <summary>Gets or sets the batch that has taken over that turn. Only the runner uses it.</summary>
    public Batch? Successor { get; set; }

    /// <summary>Gets or sets the number of calls within the open turn whose handlers are running.</summary>
    public int NestedHandlers { get; set; }

    /// <summary>Gets or sets how many of its calls the runner has reached. The others wait again.</summary>
    public int Reached { get; set; }

    /// <summary>Gets the data that its next turn begins from.</summary>
    public GrainBasis Basis => _combined?.Basis ?? _committed;

    /// <summary>Gets the changes of all its turns.</summary>
    public TurnResult Changes { get; private set; } = TurnResult.Nothing;

    public bool HasCapacity => _combined is { IsFull: false, Count: < GrainLimits.TurnsPerBatch } && !KeepsTurn;

    public bool IsDiscarded => _phase == Phase.Discarded;

    public bool IsFaulted => _report.IsFaulted;

    /// <summary>Gets the result of its commit. The actor thus rethrows a broken invariant, and its supervisor ends the activation.</summary>
    public CommitReport Report => _report.Value;

    /// <summary>Describes what the batch is doing, for the calls that wait for it.</summary>
    public string Describe()
    {
        if (Stack?.Innermost is { Phase: CallPhase.Running } innermost) return $"{innermost.Method} to return";
        if (kind == BatchKind.Transaction) return BlocksReads ? "a transaction to commit" : "a transaction that holds the grain";
        return _phase == Phase.Committing ? $"the commit of {calls[0].Method}" : $"{(Current ?? calls[0]).Method} to return";
    }

    public void Add(TurnResult turn)
    {
        if (_combined is null) Changes = turn;
        else _combined.Add(turn);
    }

    public void Suspend()
    {
        Suspended = Current;
        Current = null;
        Reached--;
    }

    /// <summary>Returns the batch in which the suspended call continues after the group has ended, or null.</summary>
    public Batch? SplitOff(GrainTurns grain) => Suspended is null ? null : new(BatchKind.Single, [Suspended], grain) { Work = Work, Reached = 1 };

    public bool TryBeginCommit()
    {
        Changes = _combined?.Combined ?? Changes;
        return TryMove(Phase.Committing);
    }

    /// <summary>Keeps the batch from being proposed, and returns false if its entry may be in flight. This is safe from any thread.</summary>
    public bool TryDiscard()
    {
        if (TryMove(Phase.Discarded)) OpenGates(isCommitted: false);
        return IsDiscarded;
    }

    public bool TrySetReport(CommitReport? report, Exception? brokenInvariant = null) => _report.TrySet(report, brokenInvariant);

    public Task ReportedAsync() => _report.AsTask();

    /// <summary>Returns a hold for the requests of its turns, which <see cref="OpenGates"/> releases.</summary>
    public RequestHold AddGate(RequestHold gate)
    {
        lock (this)
        {
            if (_hasOpenedGates) return RequestHold.Rejecting;
            (_gates ??= []).Add(gate);
            return gate;
        }
    }

    /// <summary>Sends or rejects the requests that wait for the commit. This is safe from any thread.</summary>
    public void OpenGates(bool isCommitted)
    {
        lock (this) _hasOpenedGates = true;
        for (var i = 0; i < _gates?.Count; i++) _gates[i].Release(isCommitted);
    }

    bool TryMove(Phase to) => Interlocked.CompareExchange(ref _phase, to, Phase.Running) == Phase.Running;
}
