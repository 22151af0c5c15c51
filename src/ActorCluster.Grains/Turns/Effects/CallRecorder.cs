using System.Runtime.ExceptionServices;
using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Records the typed calls that a delegate makes instead of executing them, so that they can be sent or scheduled. The recorder is also the
/// delegate's synchronization context: an async action is an <c>async void</c> method, and only its context learns whether it ran to its end.
/// </summary>
sealed class CallRecorder(ReplicatedGrain sender) : SynchronizationContext, ICallRecorder
{
    readonly List<RecordedCall> _calls = [];
    int _runningLambdas;
    bool _hasPendingReply;
    bool _isClosed;
    ExceptionDispatchInfo? _thrown;

    /// <summary>Adapts a delegate that returns no task.</summary>
    public static Func<IGrainCaller, Task> WithoutTask(Action<IGrainCaller> call) => caller =>
    {
        call(caller);
        return Task.CompletedTask;
    };

    /// <summary>Returns the calls that a delegate makes, in order.</summary>
    /// <exception cref="ArgumentException">It makes no call, or awaits anything but a call without a result.</exception>
    public static IReadOnlyList<RecordedCall> AllOf(ReplicatedGrain grain, Func<IGrainCaller, Task> call)
    {
        var recorder = new CallRecorder(grain);
        var before = Current;
        Task? task;
        SetSynchronizationContext(recorder);
        try
        {
            task = call(recorder);
        }
        finally
        {
            SetSynchronizationContext(before);
            lock (recorder) recorder._isClosed = true;
        }

        recorder._thrown?.Throw();
        // The task is null after a conditional call, as in Send(to => friend?.Notify()).
        if (task is { IsCompleted: true }) task.GetAwaiter().GetResult();
        var isUnfinished = recorder._runningLambdas > 0 || task is { IsCompleted: false };
        if (isUnfinished && !recorder._hasPendingReply)
            throw new ArgumentException(
                "The lambda awaits something other than a grain call. Await it before the lambda, and make only grain calls inside.", nameof(call));
        if (recorder._calls.Count == 0) throw new ArgumentException("The lambda calls no grain through its parameter.", nameof(call));
        if (recorder._runningLambdas > 0 || IsSuspendedMethod(task))
        {
            throw new ArgumentException(
                $"The lambda awaits the result of {recorder._calls[^1].Call.MessageType}, which never arrives, so the code after that await would "
                    + "not run. Make the calls without awaiting them, or await them outside the lambda, in a transaction.",
                nameof(call));
        }

        return recorder._calls;
    }

    /// <summary>Returns the one call that a grain is to get from itself.</summary>
    /// <exception cref="ArgumentException">The delegate makes several calls, or calls another grain.</exception>
    public static GrainCall OfItself(ReplicatedGrain grain, Func<IGrainCaller, Task> call)
    {
        if (AllOf(grain, call) is not [var sent]) throw new ArgumentException("A reminder or a timer makes exactly one call.", nameof(call));
        if (sent.IdempotencyKey.Length > 0)
            throw new ArgumentException("A reminder or a timer takes no idempotency key, because each tick is a call of its own.", nameof(call));
        return GrainKindName.Names(grain, sent.Kind) && sent.Identity == grain.Identity
            ? sent.Call
            : throw new ArgumentException(
                $"{grain.Kind}/{grain.Identity} can set reminders and timers only for itself, not for {sent.Kind}/{sent.Identity}",
                nameof(call));
    }

    public IGrainCaller Once(string idempotencyKey) => new WithKey(this, idempotencyKey);

    /// <summary>A call without a result completes immediately. A result never arrives, so code that awaits one does not continue.</summary>
    public Task<TReply> CallAsync<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default) =>
        Record(method, kind, identity, message, idempotencyKey: "");

    Task<TReply> Record<TMessage, TReply>(GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, string idempotencyKey)
    {
        if (method.GenericContract is { } contract && sender.Client?.Caller.Contracts is { } contracts)
        {
            // A message in the outbox does not name its type arguments, so its receiver cannot check them.
            if (contracts.Check(kind, contract) is { } conflict) throw new InvalidOperationException(conflict);
            contracts.Remember(kind, contract);
        }

        var bytes = method.Message.Write(message);
        // A stored call must stay valid when its method later stops returning a value.
        if (message is not IMessage or Empty) bytes = CallSignature.WithoutReply(bytes);
        // All attempts have the stored bytes, unless another caller uses the same key.
        if (method.Message.Method is not null && idempotencyKey.Length == 0) bytes = JsonEscapes.Unescape(bytes);
        lock (this)
        {
            if (_isClosed)
                throw new InvalidOperationException("The caller of Send, Remind or StartTimer cannot be used after its lambda has returned.");
            _calls.Add(new RecordedCall(kind, identity, new GrainCall { MessageType = method.Name, Message = bytes }, idempotencyKey));
        }

        if (typeof(TReply) == typeof(Empty)) return Task.FromResult((TReply)(object)new Empty());
        _hasPendingReply = true;
        return new TaskCompletionSource<TReply>().Task;
    }

    /// <summary>Returns whether a task belongs to an async method. That of a call or of <c>Task.WhenAll</c> has no code left to run.</summary>
    static bool IsSuspendedMethod(Task? task) => task is { IsCompleted: false } && RuntimeInternals.IsTaskOfMethod(task.GetType());

    public override void OperationStarted() => Interlocked.Increment(ref _runningLambdas);

    public override void OperationCompleted() => Interlocked.Decrement(ref _runningLambdas);

    /// <summary>An async lambda posts its exception here. A continuation is never run, because its lambda is rejected.</summary>
    public override void Post(SendOrPostCallback d, object? state) => _thrown ??= state as ExceptionDispatchInfo;

    public sealed record RecordedCall(string Kind, string Identity, GrainCall Call, string IdempotencyKey);

    sealed class WithKey(CallRecorder recorder, string key) : ICallRecorder
    {
        public IGrainCaller Once(string idempotencyKey) => recorder.Once(idempotencyKey);

        public Task<TReply> CallAsync<TMessage, TReply>(
            GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default) =>
            recorder.Record(method, kind, identity, message, key);
    }
}
