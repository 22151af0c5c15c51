using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Grains.Reentrancy;

/// <summary>
/// A call that runs in segments. It is the synchronization context of its method, so each continuation becomes a segment of this call.
/// A running <see cref="SegmentBatch"/> owns it, and otherwise the actor does.
/// </summary>
sealed class ReentrantCall(GrainTurnCall call, SegmentQueue queue) : GrainContext, ISegmentedCall
{
    static readonly TurnResult Returned = new(null, null, ByteString.Empty, null);

    TurnWork? _work;
    volatile TurnResult? _result;
    volatile bool _isInterrupted;
    int _blocks;

    public GrainTurnCall Call => call;

    public TurnWork? CurrentWork => Current == this ? _work : null;

    public bool HasEnded => _result is not null || _isInterrupted;

    public bool IsInterrupted => _isInterrupted;

    /// <summary>Gets the hold on the call's requests, which follows the batch of its latest segment.</summary>
    public RequestHold Hold { get; } = RequestHold.Rejecting();

    /// <summary>Gets whether the method has returned or thrown.</summary>
    public bool HasReturned { get; private set; }

    /// <summary>Gets the result of the last segment, which counts only if its batch commits.</summary>
    public TurnResult? Result => _result;

    /// <summary>Gets or sets whether a segment has changed something, possibly in the batch that has yet to commit.</summary>
    public bool HasChanged { get; set; }

    /// <summary>Gets or sets whether a change has committed, and with it the record that keeps a retry from running.</summary>
    public bool HasCommitted { get; set; }

    /// <summary>Gets or sets whether the last segment deletes the state. An earlier deletion would end the activation, and so the call.</summary>
    public bool DeletesState { get; set; }

    /// <summary>Gets or sets the <see cref="PinnedState.Generation"/> into which the method may hold references, if any.</summary>
    public int? Generation { get; set; }

    public CarriedValues? Values { get; set; }

    /// <summary>Gets whether the method is running a transaction block. Any thread may read it.</summary>
    public bool RunsBlock => Volatile.Read(ref _blocks) > 0;

    /// <summary>Returns a transaction block that sets <see cref="RunsBlock"/> while it runs.</summary>
    public Func<Task<T>> TrackBlock<T>(Func<Task<T>> block) => async () =>
    {
        Interlocked.Increment(ref _blocks);
        try
        {
            return await block();
        }
        finally
        {
            Interlocked.Decrement(ref _blocks);
        }
    };

    public override void Post(SendOrPostCallback d, object? state) => queue.Add(new Segment(this, d, state));

    /// <summary>Queues the first segment.</summary>
    public void Start() => Post(static self => _ = ((ReentrantCall)self!).RunAsync(), this);

    /// <summary>Makes this the current context, in which the method sees a segment's work, until the scope is disposed.</summary>
    public Scope Enter(TurnWork? work)
    {
        var scope = new Scope(this, Current);
        _work = work;
        SetSynchronizationContext(this);
        return scope;
    }

    public void End(TurnResult result)
    {
        _result = result;
        if (!HasReturned) Interrupt();
    }

    /// <summary>Keeps the rest of the method from changing the grain or making requests. This is safe from any thread.</summary>
    public void Interrupt()
    {
        _isInterrupted = true;
        Hold.Follow(null);
    }

    /// <summary>Returns a failure as the caller must see it.</summary>
    public Failure Report(Failure failure) => HasChanged ? ReentrancyRules.AfterCommit(failure) : failure;

    async Task RunAsync()
    {
        if (!call.TryMove(CallPhase.Queued, CallPhase.Running)) return;
        try
        {
            call.Returned = (await ActivationContext.Run(call.Handler, call.Request.Argument, call.Turn!, call.Trace), null);
        }
        catch (Exception e)
        {
            call.Returned = (null, e);
        }

        HasReturned = true;
        call.TryMove(CallPhase.Running, CallPhase.Returned);
        // An activation that has ended waits for this before it disposes the grain's services.
        call.Complete(Returned);
    }

    public readonly struct Scope(ReentrantCall call, SynchronizationContext? before) : IDisposable
    {
        public void Dispose()
        {
            call._work = null;
            SetSynchronizationContext(before);
        }
    }
}
