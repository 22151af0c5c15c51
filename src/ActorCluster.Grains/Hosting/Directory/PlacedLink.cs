using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Sends a leader's requests to one activation on another node. A read waits here for its <see cref="EarlyConfirmation"/>,
/// but calls still leave in the order of their arrival. This class is thread-safe.
/// </summary>
/// <param name="placed">The activation, which has its node.</param>
/// <param name="execution">What this node knows about its planned changes, and its clock.</param>
/// <param name="kinds">The kinds of this node, whose messages it can read.</param>
/// <param name="hosts">The nodes that have each kind.</param>
/// <param name="losses">Counts the calls that were in flight when that node was lost.</param>
/// <param name="reportEnd">Is called with the reason when that node does not have the activation, or is unavailable.</param>
sealed class PlacedLink(
    PlacedActivation placed, ExecutionServices execution, GrainKinds kinds, KindHosts hosts, HostLosses losses, Action<string> reportEnd)
{
    /// <summary>How long the first attempt waits if no caller retries. The time doubles, because most handlers are quick and few are slow.</summary>
    const long FirstAttemptMs = 1000;

    /// <summary>How long a planned change waits for the next attempt of a call whose handler may still run.</summary>
    static readonly TimeSpan BetweenAttempts = TimeSpan.FromSeconds(1);

    readonly Activation _activation = placed.Activation;
    readonly Attachment _host = placed.Host ?? throw new ArgumentException("The activation has no node.", nameof(placed));
    readonly string _id = placed.Activation.Address.Id;

    /// <summary>The reads that wait for their confirmation, and the calls behind them. Its lock orders all sends.</summary>
    readonly Queue<Attempt> _unsent = new();

    /// <summary>The calls that planned changes wait for. A slow handler outlasts several attempts. The same lock protects them.</summary>
    readonly Dictionary<CallKey, RunningCall> _running = [];

    public void Forward(GrainCall call, ReplyTarget caller, CheckedCall? routed)
    {
        _activation.Used(execution.NowMs);
        var isRead = hosts.Catalog.Find(_activation.Kind)?.Find(call.MessageType) is { IsReadOnly: true };
        var patience = call.TimeLeftMs > 0 ? TimeSpan.FromMilliseconds(call.TimeLeftMs) : execution.Options.RequestTimeout;
        var endsMs = execution.NowMs + (long)patience.TotalMilliseconds;
        var attempt = new Attempt(call, caller, endsMs, isRead) { IsReady = routed?.Confirmation is null };
        if (routed?.ConfirmedVersion is { } version) attempt.Request.ConfirmedVersion = version;
        lock (_unsent)
        {
            _unsent.Enqueue(attempt);
            SendReady();
        }

        if (routed?.Confirmation is { } confirmation) _ = SendAfterAsync(confirmation, attempt);
    }

    /// <summary>Forwards the request, because only the hosting node knows whether the grain's turns and timers allow it to be unloaded.</summary>
    public async Task RequestUnloadAsync(UnloadGrain unload)
    {
        if (IsOver(await UnloadAsync(unload))) reportEnd("its actor no longer exists");
    }

    /// <summary>Notes that the activation has ended without a report from its node.</summary>
    public void CountLoss() => losses.CountBackground(_host, _activation);

    public async Task<Failure?> UnloadAsync(UnloadGrain unload) =>
        ReplyOf(await AskAsync(new PlacedGrain { Unload = unload }, execution.Options.ActivationTimeout)).Failure;

    /// <summary>After a failure, the activation confirms the read itself, and ends if it was superseded.</summary>
    async Task SendAfterAsync(Task<(ulong Version, Failure? Failure)> confirmation, Attempt read)
    {
        try
        {
            var (version, failure) = await confirmation;
            if (failure is null) read.Request.ConfirmedVersion = version;
        }
        finally
        {
            lock (_unsent)
            {
                read.IsReady = true;
                SendReady();
            }
        }
    }

    TimeSpan TimeLeftOf(Attempt attempt) => TimeSpan.FromMilliseconds(attempt.EndsMs - execution.NowMs);

    void SendReady()
    {
        while (_unsent.TryPeek(out var next) && next.IsReady) _ = SendAsync(_unsent.Dequeue());
    }

    async Task SendAsync(Attempt attempt)
    {
        var call = attempt.Request.Call;
        var patience = TimeLeftOf(attempt);
        losses.Describe(_host, _activation, call);
        GrainReply reply;
        if (patience <= TimeSpan.Zero) reply = new GrainReply { Failure = Replies.NotStarted(_activation, "no majority has confirmed its leader") };
        else if (!attempt.IsRead && !TryBegin(call, attempt)) reply = new GrainReply { Failure = PlannedTransfers.Deferral(_activation) };
        else if (call.IsSentOnceByLeader) reply = await CallInAttemptsAsync(call, patience);
        else reply = ReplyOf(await AskAsync(attempt.Request, patience));

        // The transaction may now hold the grain, and its commit does not pass through the activation's log.
        if (call.Transaction is not null) placed.Collections?.KeepCurrent();
        if (attempt.Running is { } running) End(running, reply.Failure);
        if (reply.Failure is not { } failure || !Failures.IsTransient(failure.Code)) losses.Acquit(_activation, call);
        else if (failure.Outcome == OutcomeKind.Unknown) losses.Count(_host, _activation, call);
        else losses.NoteRejection(_host, _activation, call, failure);
        if (IsOver(reply.Failure)) reportEnd(reply.Failure.Message);
        var needsMessage = !attempt.Caller.HasEnvelope && reply.Failure is null;
        attempt.Caller.Answer(new CallResponse(reply, needsMessage ? kinds.ReadMessage(reply.MessageType, reply.Message) : null));
    }

    /// <summary>Has a planned change of the partition wait for an attempt, and returns false if the call must start after the change.</summary>
    bool TryBegin(GrainCall call, Attempt attempt)
    {
        if (_activation.Survives || call.Transaction is not null || call.IsCancellation() || !call.IsRetriedBySender) return true;
        var key = CallKey.Of(call)!.Value;
        var gate = execution.State.Handovers;
        lock (_unsent)
        {
            // The handler may be running, so its retry must reach it.
            if (_running.TryGetValue(key, out var earlier))
            {
                earlier.Attempts++;
                attempt.Running = earlier;
                return true;
            }

            _running[key] = attempt.Running = new RunningCall(key);
            gate.Enter(attempt.Running, new DrainedCall(_activation.Partition, _activation.Kind, _activation.Identity, call.MessageType));
        }

        var timeoutMs = gate.HasSlowMethods ? hosts.Catalog.Find(_activation.Kind)?.Find(call.MessageType)?.TimeoutMs : null;
        return !PlannedTransfers.Defers(call, timeoutMs > 0 ? TimeSpan.FromMilliseconds((long)timeoutMs) : null, _activation, placed.Log, execution);
    }

    void End(RunningCall call, Failure? failure)
    {
        if (failure is { Code: ErrorCode.DeadlineExceeded, Outcome: OutcomeKind.Unknown })
            execution.After(BetweenAttempts, () => Release(call, hasEnded: false));
        else Release(call, hasEnded: true);
    }

    void Release(RunningCall call, bool hasEnded)
    {
        lock (_unsent)
        {
            if (--call.Attempts > 0 && !hasEnded) return;
            if (_running.GetValueOrDefault(call.Key) == call) _running.Remove(call.Key);
            execution.State.Handovers.Leave(call);
        }
    }

    /// <summary>The leader sends a tick or the start of a transaction only once and waits for minutes, so a lost reply would stall it.</summary>
    async ValueTask<GrainReply> CallInAttemptsAsync(GrainCall call, TimeSpan patience)
    {
        var longestMs = (long)execution.Options.RequestTimeout.TotalMilliseconds;
        var attemptMs = Math.Min(FirstAttemptMs, longestMs);
        var endsMs = execution.NowMs + (long)patience.TotalMilliseconds;
        GrainReply? timedOut = null;
        for (var attempt = call; ;)
        {
            var beganMs = execution.NowMs;
            var wait = TimeSpan.FromMilliseconds(Math.Clamp(endsMs - beganMs, 1, attemptMs));
            var answer = await AskAsync(new PlacedGrain { Call = attempt }, wait);

            // A retry that could not be sent must not hide that the call was running there.
            if (answer.Outcome == LinkOutcome.NotSent && timedOut is not null) return timedOut;
            var reply = ReplyOf(answer);
            var leftMs = endsMs - execution.NowMs;
            var hasTimedOut = reply.Failure is { Code: ErrorCode.DeadlineExceeded, Outcome: OutcomeKind.Unknown }
                && execution.NowMs - beganMs > attemptMs / 2;
            if (!hasTimedOut || leftMs <= 0 || _activation.State == ActivationState.Ended) return reply;
            timedOut = reply;
            attempt = new GrainCall(call) { Repeated = true, PatienceMs = (uint)Math.Min(call.PatienceMs, leftMs) };
            attemptMs = Math.Min(2 * attemptMs, longestMs);
        }
    }

    ValueTask<LinkAnswer> AskAsync(PlacedGrain request, TimeSpan patience)
    {
        request.Id = _id;
        request.IsAdopted = placed.IsAdopted;
        request.IsPlain = placed.IsPlain;
        return _host.AskAsync(request, patience);
    }

    GrainReply ReplyOf(LinkAnswer response)
    {
        var (outcome, answer, why) = response;
        return answer?.PlacedReply?.Reply ?? new GrainReply
        {
            Failure = outcome switch
            {
                LinkOutcome.Answered => answer!.Failure ?? answer.PlacedReply?.Failure,
                LinkOutcome.NotSent => Failures.NotExecuted(ErrorCode.StaleEpoch, $"{_host.Name}, which hosted {_id}, cannot be reached: {why}"),
                _ => Failures.Unknown(ErrorCode.DeadlineExceeded, $"{_host.Name}, which hosts {_id}, did not respond: {why}"),
            },
        };
    }

    /// <summary>Returns whether a failure shows that the other node does not have the activation or is unavailable.</summary>
    static bool IsOver(Failure? failure) => failure is
    {
        Outcome: OutcomeKind.NotExecuted, Code: ErrorCode.StaleEpoch or ErrorCode.NodeStopping
        or ErrorCode.NotAMember or ErrorCode.NotLeader
    };

    sealed class Attempt(GrainCall call, ReplyTarget caller, long endsMs, bool isRead)
    {
        public PlacedGrain Request { get; } = new() { Call = call };

        public ReplyTarget Caller => caller;

        public long EndsMs => endsMs;

        public bool IsRead => isRead;

        public bool IsReady { get; set; }

        public RunningCall? Running { get; set; }
    }

    /// <summary>Stands for all attempts of a call in the <see cref="HandoverGate"/>.</summary>
    sealed class RunningCall(CallKey key)
    {
        public CallKey Key => key;

        /// <summary>Gets or sets how many are in flight, or have just timed out.</summary>
        public int Attempts { get; set; } = 1;
    }
}
