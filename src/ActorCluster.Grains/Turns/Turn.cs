using ActorCluster.Calls;
using ActorCluster.Grains.Reentrancy;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains;

/// <summary>The context of the message that a replicated grain is handling. It flows with the handler across every <c>await</c>.</summary>
public sealed class Turn
{
    /// <summary>The maximum length of a call chain, that is, the number of nested turns that can wait for a call.</summary>
    public const int MaxChain = GrainLimits.CallChain;

    /// <summary>Numbers reentrant calls above all turns, so that <see cref="EndedParts"/> never takes one for a turn that it has forgotten.</summary>
    const ulong ReentrantNumbers = 1UL << 62;

    static readonly IReadOnlyDictionary<string, string> NoHeaders = new Dictionary<string, string>(StringComparer.Ordinal);

    readonly GrainRequest _request;
    readonly GrainTurns _turns;
    readonly TurnWork _work;
    ISegmentedCall? _segments;
    string? _id;

    internal Turn(TurnWork work, ulong number, GrainRequest request, GrainTurns turns, DateTimeOffset now, CancellationToken deadline)
    {
        (_work, Number, _request, _turns, Now, Deadline) = (work, number, request, turns, now, deadline);
        Expired = deadline;
        Requests = new CallScope(this);
    }

    /// <summary>Gets the turn in which the current code runs, or null outside a handler.</summary>
    public static Turn? Current => CallScope.Current?.Owner as Turn;

    /// <summary>
    /// Gets the id of the call, which is the same for all its attempts on any node. Pass it to external systems as an idempotency key.
    /// </summary>
    public string Id => _id ??= _turns.IdOf(this, _request);

    /// <summary>Gets the time at which the turn, or the current segment of a reentrant method, began, by the leader's clock.</summary>
    public DateTimeOffset Now { get; internal set; }

    /// <summary>Gets a token that is canceled when the caller cancels the call, when its deadline passes, or when the activation ends.</summary>
    public CancellationToken Deadline { get; }

    /// <summary>
    /// Like <see cref="Deadline"/>, but the caller's cancellation does not affect it. Calls without a token of their own end with it, so
    /// that a handler that ignores cancellation is not stopped halfway.
    /// </summary>
    internal CancellationToken Expired { get; set; }

    /// <summary>The requests that the handler has made through the runtime.</summary>
    internal CallScope Requests { get; }

    /// <summary>Gets the calling grain, or null if the caller is not a grain.</summary>
    public GrainRef? Caller => _request.Call?.Caller;

    /// <summary>Gets the headers that the caller's outgoing filters set (see <see cref="OutgoingGrainCall.Headers"/>).</summary>
    public IReadOnlyDictionary<string, string> Headers => _request.Call?.Headers ?? NoHeaders;

    /// <summary>How long the caller waits for this attempt before it sends the next one, or zero if it does not specify that.</summary>
    internal TimeSpan AttemptTime => TimeSpan.FromMilliseconds(_request.Call?.TimeLeftMs ?? 0);

    /// <summary>Whether the current code can no longer change anything as a part of the turn.</summary>
    internal bool HasEnded => Work.HasEnded;

    /// <summary>Whether the handler runs or is suspended. Code that outlives it makes calls like code outside any turn.</summary>
    internal bool IsRunning => !(_segments?.HasEnded ?? _work.HasEnded);

    internal bool RunsInSegments => _segments is not null;

    /// <summary>The grain that runs the turn.</summary>
    internal GrainRef Self => new() { Kind = Work.Grain.Kind, Identity = Work.Grain.Identity };

    /// <summary>The number of the turn within its activation. Reentrant calls from the turn's own chain have the same number.</summary>
    internal ulong Number { get; private set; }

    /// <summary>The changes of the turn, including those of all reentrant calls from its own chain, or those of the current segment.</summary>
    internal TurnWork Work => _segments?.CurrentWork ?? _work;

    /// <summary>The turns that wait for a call that this turn makes, outermost first.</summary>
    internal TurnRef[] Chain => _request.Call is { } call ? [.. call.Chain.AsSpan(), Reference] : [Reference];

    /// <summary>The turn as call chains name it.</summary>
    internal TurnRef Reference =>
        new() { Kind = _work.Grain.Kind, Identity = _work.Grain.Identity, Epoch = _work.Grain.Epoch.ToMessage(), Turn = Number };

    /// <summary>Makes this the turn of a reentrant call, whose code can use the grain only from within a segment.</summary>
    internal void RunInSegments(ISegmentedCall call)
    {
        (_segments, Number, _work.Basis) = (call, Number | ReentrantNumbers, GrainBasis.Empty);
        _work.Seal();
    }

    /// <exception cref="OperationCanceledException">The turn belongs to a reentrant call that was stopped at an await.</exception>
    internal void ThrowIfInterrupted()
    {
        if (_segments is { IsInterrupted: true } && Actors.ExceptionObservers.WouldCatch())
            throw new OperationCanceledException($"The reentrant call of {_work.Method} was interrupted, so it can no longer use the grain.");
    }

    /// <summary>Makes a turn the current one until the scope is disposed.</summary>
    internal static Scope Enter(Turn? turn)
    {
        var scope = new Scope(CallScope.Current);
        CallScope.Current = turn?.Requests;
        return scope;
    }

    internal readonly struct Scope(CallScope? before) : IDisposable
    {
        public void Dispose() => CallScope.Current = before;
    }
}
