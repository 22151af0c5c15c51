using System.Threading.Tasks.Sources;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// One attempt of a call on this node, from its arrival to its reply. It is the message to the activation, the receiver of the reply, and what the
/// caller awaits, once. No method of the ordinary path suspends, so that path allocates nothing else.
/// </summary>
/// <param name="router">Finds its activation.</param>
/// <param name="question">The call.</param>
/// <param name="from">The calling peer, or null for a call that originates on this node.</param>
sealed class CallAttempt(CallRouter router, LinkMessage question, LinkPeer? from)
    : CheckedCall(question.GrainRequest.Call), IReplyReceiver, IValueTaskSource<GrainReply>, IValueTaskSource<LinkMessage>
{
    static readonly GrainReply Unanswered = new() { Failure = Failures.Unknown(ErrorCode.Internal, "the call threw an exception") };

    ManualResetValueTaskSourceCore<GrainReply> _completion;
    CancellationTokenRegistration _timeout;
    KindCalls? _calls;
    ReadCondition? _condition;
    long _began;
    bool _hasReply;

    public override IReplyReceiver Reply => this;

    /// <summary>A retry may find an earlier reply, and a transaction or a tick has effects beyond its reply.</summary>
    public override CallerProof Proof { get; } =
        question.GrainRequest.Call.IsFirstOrdinaryAttempt ? new(question.Stamp, question.CallerConfirms) : default;

    public CallGrain Request { get; } = question.GrainRequest;

    public LinkPeer? From => from;

    /// <summary>Gets or sets how long the attempt may take.</summary>
    public uint TimeLeftMs { get; set; } = question.TimeLeftMs;

    /// <summary>Gets or sets the records that complete the reply to a handler's call, or null.</summary>
    public NestedRecords? Records { get; set; }

    /// <summary>Gets or sets whether a timeout is reported as overload.</summary>
    public bool IsOverloaded { get; set; }

    /// <summary>Gets or sets its turn among the suspects of <see cref="HostLosses"/>, or null.</summary>
    public CrashPolicy.Claim? Claim { get; set; }

    /// <summary>Gets whether the grain has already moved for this call.</summary>
    public bool HasMoved { get; init; }

    /// <summary>Gets or sets whether it has gone to a guest of this node without passing through the leader.</summary>
    public bool IsDirect { get; set; }

    /// <summary>Gets or sets the member that takes the caller's next calls directly, or null.</summary>
    public string? DirectAddress { get; set; }

    /// <summary>Gets the counters of its kind, or null if it is not counted.</summary>
    public KindCalls? Calls => _calls;

    /// <summary>Gets or sets the activation that has the call.</summary>
    public PID? Activation { get; set; }

    /// <summary>Gets or sets the token that is canceled when the caller stops waiting for this attempt.</summary>
    public CancellationToken Deadline { get; set; }

    /// <summary>Sets whether the caller must not resume on the thread that has the reply.</summary>
    public bool ResumesElsewhere
    {
        set => _completion.RunContinuationsAsynchronously = value;
    }

    public ValueTask<GrainReply> ReplyAsync() => new(this, _completion.Version);

    public ValueTask<LinkMessage> ResponseAsync() => new(this, _completion.Version);

    /// <summary>Counts the attempt and routes it.</summary>
    /// <param name="calls">The counters of its kind, or null if it is not counted.</param>
    /// <param name="cancellation">Cancels a local call of a stateless worker.</param>
    public void Start(KindCalls? calls, CancellationToken cancellation = default)
    {
        if (calls?.Begin(Call) is { } refused)
        {
            Finish(new GrainReply { Failure = refused });
            return;
        }

        _calls = calls;
        _began = router.Time.GetTimestamp();
        Call.TimeLeftMs = TimeLeftMs;
        FinishAfter(router.RouteAsync(this, cancellation));
    }

    /// <summary>Prepares to be sent to <see cref="Activation"/>, whose reply or the deadline then continues the attempt.</summary>
    public void AwaitReply() => _timeout = Deadline.UnsafeRegister(static attempt => ((CallAttempt)attempt!).Expire(), this);

    public void Receive(in CallResponse response)
    {
        if (Interlocked.Exchange(ref _hasReply, true)) return;

        _timeout.Unregister();
        _condition = response.Condition;
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        if (response.Reply.Failure is null) Finish(response.Reply);
        else FinishAfter(router.FollowUpAsync(this, response.Reply));
        SynchronizationContext.SetSynchronizationContext(context);
    }

    /// <summary>Ends the attempt with its final reply.</summary>
    public void Finish(GrainReply reply)
    {
        try
        {
            reply = Conclude(reply);
        }
        catch (Exception e)
        {
            FinishWith(e);
            return;
        }

        _completion.SetResult(reply);
    }

    /// <summary>Frees its place among the suspects. The reply is null if another attempt takes over.</summary>
    public void ReleaseSuspects(GrainReply? reply = null)
    {
        if (Claim is { } claim) router.Losses.Release(claim, reply);
        Claim = null;
    }

    void Expire() => Receive(new CallResponse(MissingReplies.Late(Activation!), null));

    /// <summary>A step without a result has passed the attempt to its activation.</summary>
    void FinishAfter(ValueTask<GrainReply?> step)
    {
        if (!step.IsCompletedSuccessfully) _ = FinishAfterAsync(step);
        else if (step.Result is { } reply) Finish(reply);
    }

    async Task FinishAfterAsync(ValueTask<GrainReply?> step)
    {
        try
        {
            if (await step is { } reply) Finish(reply);
        }
        catch (Exception e)
        {
            FinishWith(e);
        }
    }

    void FinishWith(Exception error)
    {
        Count(Unanswered);
        _completion.SetException(error);
    }

    GrainReply Conclude(GrainReply reply)
    {
        Count(reply);
        if (IsOverloaded && reply.Failure is { Code: ErrorCode.DeadlineExceeded } late)
        {
            var failure = new Failure(late) { Cause = ErrorCode.Overloaded, Message = $"{late.Message}; it is overloaded" };
            reply = new GrainReply(reply) { Failure = failure };
        }

        if (DirectAddress is { } host && reply.Failure is null) reply = new GrainReply(reply) { DirectAddress = host };
        if (Records is { } records) reply = NestedReplies.Complete(records, Call.Nested, reply);
        router.Log.Ended(Request, reply.Failure);
        return reply;
    }

    void Count(GrainReply reply)
    {
        ReleaseSuspects(reply);
        var calls = _calls;
        _calls = null;
        calls?.End(Request, _began, reply);
    }

    GrainReply IValueTaskSource<GrainReply>.GetResult(short token) => _completion.GetResult(token);

    LinkMessage IValueTaskSource<LinkMessage>.GetResult(short token) =>
        new() { GrainReply = _completion.GetResult(token), Condition = _condition?.Bytes ?? ByteString.Empty };

    public ValueTaskSourceStatus GetStatus(short token) => _completion.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);
}
