using System.Diagnostics;
using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>The context of the message that a replicated grain is handling. It flows with the handler across every <c>await</c>.</summary>
public sealed class Turn : ICallingTurn
{
    /// <summary>The maximum length of a call chain, that is, the number of nested turns that can wait for a call.</summary>
    public const int MaxChain = GrainLimits.CallChain;

    static readonly IReadOnlyDictionary<string, string> NoHeaders = new Dictionary<string, string>(StringComparer.Ordinal);

    readonly GrainRequest _request;
    readonly GrainTurns _turns;
    readonly ITurnTokens? _tokens;
    volatile UnitOfWork? _work;
    volatile int _confinedTo;
    volatile bool _hasStopped;
    volatile bool _isInterrupted;
    int _blocks;
    int _guids;
    int _untimedRequests;
    volatile bool _hadLateRequest;
    NestedCalls? _nested;
    long _firstMs;

    internal Turn(ulong number, GrainRequest request, GrainTurns turns, ITurnTokens? tokens)
    {
        _request = request;
        _turns = turns;
        Number = number;
        _tokens = tokens;
        Requests = new CallScope(this) { IsForReader = request.Call is { OnlyReads: true } };
    }

    /// <summary>Gets the turn in which the current code runs, or null outside a handler.</summary>
    public static Turn? Current => CallScope.Current?.Owner as Turn;

    /// <summary>
    /// Gets the id of the call, which is the same for all its attempts on any node. Pass it to external systems as an idempotency key.
    /// </summary>
    public string Id => field ??= TurnIds.Of(this, _request, _turns.Partition);

    /// <summary>Gets the time at which the turn, or the current segment of a reentrant method, began, by the leader's clock.</summary>
    public DateTimeOffset Now
    {
        get;
        internal set
        {
            field = value;
            if (_firstMs == 0) _firstMs = value.ToUnixTimeMilliseconds();
        }
    }

    /// <summary>
    /// Gets the time at which the client made the call, the message was sent, or the reminder was due. A call from a handler has the time of that
    /// handler. Unlike <see cref="Now"/>, it is the same if the handler runs again, so use it for the arguments of grain calls.
    /// </summary>
    /// <remarks>
    /// It comes from the caller's clock, so it must not decide whether something has expired. If the caller sends no time, it is the time at which
    /// this run began.
    /// </remarks>
    public DateTimeOffset RequestedAt => DateTimeOffset.FromUnixTimeMilliseconds(TurnIds.RequestedMsOf(_request.Call) ?? _firstMs);

    /// <summary>Gets a token that is canceled when the caller cancels the call, when its deadline passes, or when the activation ends.</summary>
    public CancellationToken Deadline => _tokens?.Signal ?? default;

    /// <summary>
    /// Like <see cref="Deadline"/>, but the caller's cancellation does not affect it. Calls without a token of their own end with it, so
    /// that a handler that ignores cancellation is not stopped halfway.
    /// </summary>
    internal CancellationToken Expired => _tokens?.Expired ?? default;

    /// <summary>The requests that the handler has made through the runtime.</summary>
    internal CallScope Requests { get; }

    /// <summary>Gets the calling grain, or null if the caller is not a grain.</summary>
    public GrainRef? Caller => _request.Call?.Caller;

    /// <summary>
    /// Gets whether the call comes, directly or through other grains, from a caller whose token has the reader role. The handler and its filters
    /// can then call only read-only methods, and cannot write keys or tables, send requests to actors, or start timers.
    /// </summary>
    public bool IsForReader => Requests.IsForReader;

    /// <summary>Gets the headers that the caller's outgoing filters set (see <see cref="OutgoingGrainCall.Headers"/>).</summary>
    public IReadOnlyDictionary<string, string> Headers => _request.Call?.Headers ?? NoHeaders;

    /// <summary>How long the caller waits for this attempt before it sends the next one, or zero if it does not specify that.</summary>
    internal TimeSpan AttemptTime => TimeSpan.FromMilliseconds(_request.Call?.TimeLeftMs ?? 0);

    /// <summary>The current turn, for code that only a handler reaches.</summary>
    internal static Turn Required => Current ?? throw new InvalidOperationException("This code must run in a grain's handler.");

    internal ReplicatedGrain Grain => _turns.Grain;

    internal GrainRequest Request => _request;

    /// <summary>The number of the call within its activation.</summary>
    internal ulong Number { get; }

    /// <inheritdoc cref="ICallingTurn.Timeout"/>
    internal TimeSpan Timeout { get; set; }

    /// <summary>Whether the handler runs or is suspended. Code that outlives it makes calls like code outside any turn.</summary>
    internal bool IsRunning => !_hasStopped;

    /// <summary>The exception for the rest of a reentrant call that was stopped at an await, or null if it was not.</summary>
    internal Exception? Interruption => _isInterrupted
        ? new OperationCanceledException($"The reentrant call of {_request.Handler.Key} was interrupted, so it cannot use the grain.")
        : null;

    /// <summary>The error of code that the handler has started and that has used the grain outside its turns. It fails the call.</summary>
    internal Exception? Misuse { get; set; }

    /// <summary>Whether other calls can run while the handler awaits.</summary>
    internal bool IsInterleaved { get; set; }

    /// <summary>Whether the call only reads, and writing turns can commit while it runs.</summary>
    internal bool RunsConcurrently { get; set; }

    /// <summary>Whether the handler has requested that the activation end after this call.</summary>
    internal bool EndsActivation { get; set; }

    /// <summary>The commits of other turns that the reply of a read depends on, or null.</summary>
    internal HashSet<Task>? AwaitedCommits { get; private set; }

    internal bool RunsBlock => Volatile.Read(ref _blocks) > 0;

    /// <summary>The work that the current code may use, or null if there is none.</summary>
    internal UnitOfWork? Work
    {
        get
        {
            var work = _work;
            var isOnOtherThread = _confinedTo != 0 && _confinedTo != Environment.CurrentManagedThreadId;
            return work is null || work.IsSealed || isOnOtherThread ? null : work;
        }
    }

    /// <summary>Whether the handler has waited for a key or a table since its deadline. Such a request has a timeout of its own.</summary>
    internal bool WaitsForCluster => _hadLateRequest || Volatile.Read(ref _untimedRequests) > 0;

    /// <summary>The grain calls that the handler has made, or null if it has made none that a later run could make again.</summary>
    internal NestedCalls? Nested => _nested;

    /// <summary>The same, but also for a handler that has made no call, if an earlier run has made late calls.</summary>
    internal NestedCalls? ComparedCalls => _nested ?? (_request.Call is { LateCalls.IsEmpty: false } ? BeginNestedCalls() : null);

    /// <summary>The call as call chains name it.</summary>
    internal TurnRef Reference => new() { Kind = Grain.Kind, Identity = Grain.Identity, Epoch = Grain.FirstEpoch.ToMessage(), Turn = Number };

    bool ICallingTurn.IsRunning => IsRunning;

    GrainRef ICallingTurn.Grain => new() { Kind = Grain.Kind, Identity = Grain.Identity };

    TurnRef[] ICallingTurn.Chain => field ??= _request.Call is { } call ? [.. call.Chain.AsSpan(), Reference] : [Reference];

    CancellationToken ICallingTurn.Expired => Expired;

    TimeSpan ICallingTurn.Timeout => Timeout;

    uint ICallingTurn.AwaitedMs => _tokens?.AwaitedMs ?? 0;

    NestedCalls? ICallingTurn.Nested => _nested ?? BeginNestedCalls();

    /// <summary>
    /// Returns a new GUID, which is the same if the handler runs again. Use it instead of <see cref="Guid.NewGuid"/> for the
    /// arguments of grain calls, so that they take effect once. It can be predicted, so it must not serve as a secret.
    /// </summary>
    public Guid NewGuid() => TurnIds.GuidOf(this, Interlocked.Increment(ref _guids));

    Task ICallingTurn.SliceEndedAsync() => GrainContext.SliceEndedAsync();

    void ICallingTurn.NoteOverload() => _turns.Activation?.AwaitsOverloaded = true;

    void ICallingTurn.CountUntimedRequest(int change)
    {
        if (Expired.IsCancellationRequested) _hadLateRequest = true;
        Interlocked.Add(ref _untimedRequests, change);
    }

    IBlockChanges ICallingTurn.BeginBlock() => new BlockContext(this);

    /// <summary>Holds the reply of a read until another turn has committed what it shows. The caller holds the <see cref="WorkLock"/>.</summary>
    internal void ReplyAfter(Task commit) => (AwaitedCommits ??= []).Add(commit);

    /// <inheritdoc cref="ITurnTokens.NoteBlocked"/>
    internal void NoteBlocked() => _tokens?.NoteBlocked();

    internal void CountBlocks(int change) => Interlocked.Add(ref _blocks, change);

    /// <summary>Gives the handler its work. Work that may end with the current slice is confined to the current thread.</summary>
    internal void Bind(UnitOfWork? work, bool isConfined = false)
    {
        _confinedTo = isConfined ? Environment.CurrentManagedThreadId : 0;
        _work = work;
    }

    /// <summary>Starts a handler. All application handlers start here. The task also carries what the handler throws synchronously.</summary>
    internal async ValueTask<object?> InvokeAsync(GrainHandler handler, object argument, Activity? trace = null)
    {
        // Async-local changes stay inside an async method, so the turn is current in the handler but not in the caller.
        Enter(this);
        _work?.Receive(argument);
        if (trace is not null) Activity.Current = trace;
        return handler.RunAsync is { } run ? await run(argument, handler.IgnoresToken ? default : Deadline) : handler.Run?.Invoke(argument);
    }

    /// <summary>Notes that the handler has returned. This is safe from any thread.</summary>
    internal void Stop() => _hasStopped = true;

    /// <summary>Keeps the rest of a reentrant method from making requests. This is safe from any thread.</summary>
    internal void Interrupt()
    {
        _isInterrupted = _hasStopped = true;
        Requests.Hold = RequestHold.Rejecting;
    }

    NestedCalls? BeginNestedCalls()
    {
        if (TurnIds.OriginOfCalls(this) is not { } origin) return null;
        var call = _request.Call!;
        var isRepeatable = _request.Handler.Traits.IsRepeatable || (Grain.Options.AllowRepeatedCalls ?? Grain.Scope.AllowsRepeatedCalls);
        var known = call.KeyedRun?.LateCalls ?? Grain.FailedRuns.LateCallsOf(origin.ParentLow);
        var calls = new NestedCalls(origin, call.Chain.Count)
        {
            LateCalls = known is null ? call.LateCalls : ByteString.CopyFrom([.. known, .. call.LateCalls]),
            IsRepeatable = isRepeatable,
            Record = isRepeatable ? null : RecordOf(call, origin),
        };
        Interlocked.CompareExchange(ref _nested, calls, null);
        return _nested;
    }

    IRunRecord? RecordOf(GrainCall call, NestedRequest origin)
    {
        if (Grain.Client is not { Caller: var caller }) return null;
        if (_request.Origin == CallOrigin.KeyedCall) return new KeyedRunRecord(Grain, caller, call.Session, TurnIds.KeyedRunOf(this, call, origin));

        // The calls of a stateless worker do not pass a partition's leader, which would find the record.
        var isDelivery = _request.Origin.IsDelivery() && Grain.Form != GrainForm.Worker;
        return isDelivery ? new FailedDeliveryRecord(Grain.Kind, Grain.Identity, call, caller) : null;
    }

    /// <summary>Makes a turn the current one until the scope is disposed.</summary>
    internal static Scope Enter(Turn? turn) => EnterScope(turn?.Requests);

    /// <summary>Makes the scope of a turn or of its transaction block the current one, until the result is disposed.</summary>
    internal static Scope EnterScope(CallScope? requests)
    {
        var scope = new Scope(CallScope.Current);
        CallScope.Current = requests;
        return scope;
    }

    internal readonly struct Scope(CallScope? before) : IDisposable
    {
        public void Dispose() => CallScope.Current = before;
    }
}
