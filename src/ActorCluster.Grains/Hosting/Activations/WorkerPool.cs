using System.Runtime.InteropServices;
using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// The stateless workers of one kind on this node. A worker is an ordinary activation of one identity, and gets one call at a time. At the limit, the
/// worker that has been idle for longest is replaced by one for the identity that needs it.
/// </summary>
sealed class WorkerPool(string kind, NodeContext node, GrainKinds kinds, ExecutionServices execution, GrainInstanceFactory factory) : IActor
{
    readonly GrainKindOptions _options = kinds.OptionsOf(kind);
    readonly List<Worker> _workers = [];
    readonly LinkedList<Call> _waiting = [];
    readonly Dictionary<(string Identity, CallKey? Key), Call> _known = [];
    readonly Dictionary<uint, WorkerLog> _logs = [];

    /// <summary>Makes the turn IDs of this pool's workers distinct from those of every other current or past pool in the cluster.</summary>
    readonly ulong _id = node.State.Self.Value ^ (ulong)node.Time.GetUtcNow().Ticks;

    ulong _created;
    int _reportedWorkers;
    ITimer? _sweep;

    /// <summary>The measurements of a slow queue, which end when that is empty.</summary>
    QueuePace? _pace;

    /// <summary>Gets the action that receives each change of the number of workers.</summary>
    public required Action<int> CountChanged { get; init; }

    /// <summary>One attempt of a call.</summary>
    public sealed class Call(string identity, GrainCall envelope, CancellationToken cancellation) : IIgnoreDeadLetterLogging
    {
        public string Identity => identity;

        public GrainCall Envelope => envelope;

        public CancellationToken Cancellation => cancellation;

        public TaskCompletionSource<GrainReply> Reply { get; } = new();

        public (string, CallKey?) Key => (identity, CallKey.Of(envelope));

        public long ExpiresMs { get; set; }

        public long ArrivedMs { get; set; }

        public long StartedMs { get; set; }

        /// <summary>Gets or sets when its caller stops waiting at the latest, or null if that is not known.</summary>
        public long? AbandonedMs { get; set; }

        public bool IsBackground => CallOrigins.Of(envelope).IsBackground();

        public bool IsCanceled => ExpiresMs == 0 || cancellation.IsCancellationRequested;

        /// <summary>Rejects the call together with its retries. If it is the caller's first attempt, nothing of it can have run elsewhere.</summary>
        public void Fail(ErrorCode code, string message) =>
            Reply.CompleteWithoutContext(new() { Failure = Failures.NotExecuted(code, message), ForAllAttempts = !envelope.Repeated });
    }

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                StartSweeps(context.System.Root, context.Self);
                break;
            case Call call:
                Accept(context, call);
                break;
            case Replied replied:
                Finish(replied.Worker, replied.Call, replied.Reply);
                break;
            case ActivationEnded ended:
                _workers.RemoveAll(worker => worker.Activation == ended.Activation);
                break;
            case Passivate passivate:
                foreach (var pid in _workers.Select(worker => worker.Activation.Pid).OfType<PID>()) context.Send(pid, passivate);
                break;
            case Stopping:
                return StopAsync(context);
        }

        Assign(context);
        if (_workers.Count != _reportedWorkers) CountChanged(_workers.Count - _reportedWorkers);
        _reportedWorkers = _workers.Count;
        return Task.CompletedTask;
    }

    void StartSweeps(IRootContext root, PID self)
    {
        var idle = _options.IdleOr(node.Options.Idle);
        var period = TimeSpan.FromMilliseconds(Math.Clamp(idle.TotalMilliseconds / 4, 50, 60_000));
        using var flow = ExecutionContext.SuppressFlow();
        _sweep = node.Time.CreateTimer(_ => root.Send(self, new Passivate((long)idle.TotalMilliseconds, "idle")), null, period, period);
    }

    void Accept(IContext context, Call call)
    {
        var envelope = call.Envelope;
        var maxWaiting = _options.MaxWaiting ?? node.Options.MaxWaiting;
        var original = _known.GetValueOrDefault(call.Key);
        if (original?.Envelope.OnlyReads != envelope.OnlyReads) original = null;
        call.ArrivedMs = node.NowMs;
        call.ExpiresMs = call.IsBackground ? long.MaxValue : call.ArrivedMs + (long)node.CallTimeouts.Of(envelope).TotalMilliseconds;
        call.AbandonedMs = call.IsBackground ? null : call.ArrivedMs + CallTimeouts.StatedMsOf(envelope);

        if (envelope.IsCancellation())
        {
            if (original is not null) SetDeadline(context, original, envelope, expiresMs: 0);
            call.Reply.CompleteWithoutContext(new GrainReply());
        }
        else if (original?.Envelope.MessageType == envelope.MessageType && original.Envelope.Message.Equals(envelope.Message))
        {
            SetDeadline(context, original, envelope, Math.Max(original.ExpiresMs, call.ExpiresMs));
            OnReply(original.Reply, reply => call.Reply.CompleteWithoutContext(reply));
        }
        else if (_waiting.Count >= maxWaiting)
        {
            call.Fail(
                ErrorCode.Overloaded,
                $"the queue limit ({maxWaiting} calls) for the {_options.Workers} workers of kind '{kind}' is reached; " +
                "retry later or raise MaxWaiting");
        }
        else
        {
            if (envelope.Session is not null) _known.TryAdd(call.Key, call);
            _waiting.AddLast(call);
        }
    }

    /// <summary>Applies a retry or a cancellation to a call that waits or runs.</summary>
    void SetDeadline(IContext context, Call call, GrainCall cause, long expiresMs)
    {
        call.ExpiresMs = expiresMs;
        if (_workers.Find(worker => worker.Call == call)?.Activation.Pid is { } pid)
            context.Send(pid, new ForwardedCall(cause) { OnlyAttaches = true });
    }

    void Assign(IContext context)
    {
        while (_waiting.First?.Value is { } call)
        {
            var hasExpired = call.ExpiresMs <= node.NowMs || call.Cancellation.IsCancellationRequested;
            var mayStart = !hasExpired && !IsTooLate(call);
            if (mayStart && !TryAssign(context, call)) return;
            _waiting.RemoveFirst();
            if (mayStart) continue;
            _known.Remove(call.Key);
            if (hasExpired) call.Fail(ErrorCode.DeadlineExceeded, $"all {_options.Workers} workers of kind '{kind}' were busy until the deadline");
            else call.Fail(ErrorCode.Overloaded, $"the workers of kind '{kind}' cannot finish the call in time; retry later or raise Workers");
        }

        // Under overload, a rejection can empty the queue while all workers are still busy.
        if (_workers.Count < _options.Workers || _workers.Exists(worker => worker.Call is null)) _pace = null;
    }

    /// <inheritdoc cref="TurnScheduler.IsTooLate"/>
    bool IsTooLate(Call call)
    {
        var nowMs = node.NowMs;
        if (_waiting.Count == 1 || nowMs - call.ArrivedMs < QueuePace.SlowWaitMs || Describe(call, nowMs) is not { } oldest) return false;
        return (_pace ??= new()).RejectsNext(oldest, Describe(_waiting.Last!.Value, nowMs), nowMs);
    }

    static QueuedCall? Describe(Call call, long nowMs) =>
        call.IsBackground ? null : new(call.Envelope.MessageType, nowMs - call.ArrivedMs, call.AbandonedMs - nowMs);

    bool TryAssign(IContext context, Call call)
    {
        if (_workers.Find(worker => worker.Call is null && worker.Activation.Identity == call.Identity) is { Activation.Pid: { } pid } idle)
        {
            Forward(context, idle, pid, call);
            return true;
        }

        if (_workers.Count >= _options.Workers)
        {
            var oldest = _workers.Where(worker => worker.Call is null).MinBy(worker => worker.Activation.LastUsedMs);
            if (oldest?.Activation.Pid is not { } replaced) return false;
            _workers.Remove(oldest);
            context.Send(replaced, new Retire(DeactivationReason.Idle, "another identity needs its place"));
        }

        Create(context, call);
        return true;
    }

    void Create(IContext context, Call call)
    {
        var root = node.State.Map?.Find(call.Identity).Root ?? 0;
        var activation = new Activation(kind, call.Identity, root, new Epoch(0, _id, ++_created), node.NowMs);
        var worker = new Worker(activation) { Call = call };
        _workers.Add(worker);
        context.ReenterAfter(factory.MakeAsync(activation, StoredGrain.New, root), async making =>
        {
            var (turns, failure) = await making;
            if (turns is null)
            {
                context.Send(context.Self, new Replied(worker, call, new GrainReply { Failure = failure }));
                return;
            }

            activation.Pid = factory.Spawn(context, activation, turns, LogOf(root));
            Forward(context, worker, activation.Pid, call);
        });
    }

    void Forward(IContext context, Worker worker, PID pid, Call call)
    {
        worker.Call = call;
        call.StartedMs = node.NowMs;

        // The worker's own calls must know how much of the time is left.
        if (call.AbandonedMs is { } abandonedMs) call.Envelope.AwaitedMs = (uint)Math.Max(1, abandonedMs - call.StartedMs);
        var root = context.System.Root;
        var self = context.Self;
        var reply = new TaskCompletionSource<GrainReply>();
        OnReply(reply, result => root.Send(self, new Replied(worker, call, result)));
        context.Send(pid, new ForwardedCall(call.Envelope, ReplyTarget.ReceiverOf(reply)) { Cancellation = call.Cancellation });
    }

    void Finish(Worker worker, Call call, GrainReply reply)
    {
        worker.Call = null;
        var hadEnded = reply.Failure is { Code: ErrorCode.StaleEpoch, Outcome: OutcomeKind.NotExecuted };
        if (hadEnded || worker.Activation.Pid is null) _workers.Remove(worker);
        if (hadEnded)
        {
            _waiting.AddFirst(call);
            return;
        }

        var nowMs = node.NowMs;
        if (!call.IsBackground) _pace?.NoteTimeLeft(nowMs - call.ArrivedMs, call.AbandonedMs - nowMs, nowMs);

        // A call that fails may name any method, and says little about the time of the others.
        if (reply.Failure is null || call.IsCanceled)
            _pace?.NoteTurn(call.Envelope.MessageType, call.StartedMs - call.ArrivedMs, nowMs - call.StartedMs, call.IsCanceled, nowMs);
        _known.Remove(call.Key);
        call.Reply.CompleteWithoutContext(reply);
    }

    WorkerLog LogOf(uint partition) => CollectionsMarshal.GetValueRefOrAddDefault(_logs, partition, out _) ??= new();

    async Task StopAsync(IContext context)
    {
        const string Reason = "the node is stopping";
        _sweep?.Dispose();
        foreach (var call in _waiting) call.Fail(ErrorCode.NodeStopping, Reason);
        _waiting.Clear();
        foreach (var worker in _workers)
        {
            worker.Activation.Reason = DeactivationReason.NodeStopping;
            worker.Call?.Reply.CompleteWithoutContext(new GrainReply { Failure = Failures.Unknown(ErrorCode.NodeStopping, Reason) });
        }

        var stops = _workers.Select(worker => worker.Activation.Pid).OfType<PID>().Select(context.System.Root.StopAsync);
        await execution.PendingDeactivations.EndedAsync(stops, node.Options.ActivationTimeout, node.Time);
    }

    static void OnReply(TaskCompletionSource<GrainReply> reply, Action<GrainReply> action) => _ = reply.Task.ContinueWith(
        done => action(done.Result), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    sealed class Worker(Activation activation)
    {
        public Activation Activation => activation;

        public Call? Call { get; set; }
    }

    sealed record Replied(Worker Worker, Call Call, GrainReply Reply) : IIgnoreDeadLetterLogging;
}
