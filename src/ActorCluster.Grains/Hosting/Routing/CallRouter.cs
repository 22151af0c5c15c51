using System.Runtime.CompilerServices;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Proto;
using Proto.Cluster;
using Failure = ActorCluster.Protocol.Failure;
using Activation = ActorCluster.Grains.Model.Activation;

namespace ActorCluster.Grains.Hosting;

/// <summary>Passes the attempts of calls to their activations or workers, and handles replies that call for another step. Thread-safe.</summary>
sealed class CallRouter(
    ActorSystem system, NodeContext node, CallLog log, KindHosts hosts, DirectoryIndex directory, HostLosses losses, GrainFinder finder,
    ReplicatedIdentityLookup lookup, GrainMover mover, LocalWorkers workers, GuestIndex guests)
{
    readonly RequestDispatcher _dispatcher = new(node.State, node.Deadlines);
    readonly RemoteWorkers _remoteWorkers = new(hosts);
    readonly ConditionalWeakTable<Attachment, DirectCallQueue> _directCalls = [];

    public TimeProvider Time => node.Time;

    public CallLog Log => log;

    public HostLosses Losses => losses;

    /// <summary>Gets or sets the node's transactions. They call grains, so they are created later, but before any request is served.</summary>
    public ITransactionHost Transactions { get => field ?? throw new InvalidOperationException("The node has not started."); set; }

    /// <summary>Returns the final reply, or null if the attempt has gone to an activation, which will reply to it.</summary>
    public async ValueTask<GrainReply?> RouteAsync(CallAttempt attempt, CancellationToken cancellation)
    {
        var request = attempt.Request;
        if (hosts.OptionsOf(request.Kind).IsWorker) return await CallWorkerAsync(attempt, cancellation);

        // A handler may run for longer than the request timeout, so only the caller's deadline applies.
        attempt.Deadline = _dispatcher.Deadline(TimeSpan.FromMilliseconds(attempt.TimeLeftMs));
        var isRemote = attempt.From is { } from && from.Address != system.Address;
        if (request.IsDirect && TryCallGuest(attempt, isRemote)) return null;

        // Every other call needs this node to lead the grain's partition.
        var admission = Admit(request);
        if (admission.IsRejected) return Fail(admission.Failure);
        if (CheckSession(attempt, admission.Replica) is { } expired) return Fail(expired);

        // An abort must still reach an activation, which may hold its attempt.
        if (ErasureFence.MayApply(request.Call, admission.Replica)
            && !(request.Call.Transaction.Abort && directory.Find(request.Kind, request.Identity, admission.Term) is not null))
        {
            if (await ErasureFence.CheckAsync(request, admission.Replica, attempt.Deadline) is { } erased) return Fail(erased);
            admission = Admit(request);
            if (admission.IsRejected) return Fail(admission.Failure);
        }

        // An in-memory grain has no commit that would reveal a deposed leader.
        if (attempt.Calls is { ConfirmsFirst: true })
        {
            admission = Readmit(attempt, await ConfirmAsync(attempt, admission.Replica, continuesInline: isRemote));
            if (admission.IsRejected) return Fail(admission.Failure);
        }

        var active = directory.Find(request.Kind, request.Identity, admission.Term);
        StartConfirmingRead(attempt, active, admission.Replica);
        if (CheckLosses(attempt) is { } suspected) return Fail(suspected);

        var isReplicated = active is not null || finder.IsReplicated(request.Kind);
        attempt.Activation = active?.Pid;
        if (attempt.Activation is null && await ActivateAsync(attempt, isReplicated, admission.Term, admission.Partition) is { } rejection)
            return await UnlessStartedAsync(attempt, rejection);

        if (Transactions.Methods.StartsOne(request)) return await RunTransactionAsync(attempt, isRemote);

        PrepareCall(attempt, admission.Replica, isRemote);
        // A plain actor knows no attempts, so the router waits for its reply.
        if (!isReplicated) return await FollowUpAsync(attempt, await AskAsync(system, attempt.Activation!, request.Call, attempt.Deadline));

        Deliver(attempt, active, isRemote);
        return null;
    }

    /// <summary>Returns the final reply for the reply of an activation.</summary>
    public async ValueTask<GrainReply?> FollowUpAsync(CallAttempt attempt, GrainReply reply)
    {
        if (reply.Failure is not { } failure) return reply;
        if (attempt.IsDirect)
        {
            var needsLeader = failure.NeedsTransaction || GrainMover.LacksCode(failure);
            return needsLeader ? Fail(Failures.NotExecuted(ErrorCode.NotLeader, failure.Message)) : reply;
        }

        if (!attempt.HasMoved && GrainMover.LacksCode(failure)) return await UnlessStartedAsync(attempt, await MoveAsync(attempt, reply));

        if (failure.Code is ErrorCode.NotLeader or ErrorCode.StaleEpoch or ErrorCode.NodeStopping)
            await ForgetAsync(attempt.Request, attempt.Activation!);
        return failure.NeedsTransaction ? await RunTransactionAsync(attempt, isRemote: false) : reply;
    }

    /// <summary>Takes a call for an in-memory grain that this node runs for a leader. Returns false if the call needs that leader.</summary>
    bool TryCallGuest(CallAttempt attempt, bool isRemote)
    {
        var request = attempt.Request;
        if (!guests.Direct.TryGetValue((request.Kind, request.Identity), out var guest) || node.State.Fence is not null) return false;
        if (!request.Call.IsFirstOrdinaryAttempt || Transactions.Methods.StartsOne(request)) return false;

        attempt.IsDirect = true;
        attempt.Activation = guest.Pid;
        attempt.ResumesElsewhere = !isRemote && node.Scheduler.HasThreads;
        attempt.AwaitReply();
        _directCalls.GetOrAdd(guest.Leader.Attachment, static (leader, router) => router.NewQueue(leader), this).Add(guest, attempt);
        return true;
    }

    DirectCallQueue NewQueue(Attachment leader) => new(system, node, leader);

    /// <summary>The transaction makes its own attempts of the call.</summary>
    ValueTask<GrainReply> RunTransactionAsync(CallAttempt attempt, bool isRemote)
    {
        attempt.ReleaseSuspects();
        return Transactions.Methods.RunAsync(attempt.Request, isRemote);
    }

    /// <summary>Sends a call to a local activation and returns its reply.</summary>
    public static async ValueTask<GrainReply> AskAsync(ActorSystem system, PID activation, object call, CancellationToken deadline)
    {
        try
        {
            return await system.Root.RequestAsync<GrainReply>(activation, call, deadline);
        }
        catch (DeadLetterException)
        {
            return MissingReplies.Gone(activation);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            return MissingReplies.Late(activation);
        }
    }

    async ValueTask<GrainReply> CallWorkerAsync(CallAttempt attempt, CancellationToken cancellation)
    {
        var request = attempt.Request;
        var isOwn = attempt.From is null;
        if (!isOwn && request.Call.Session?.IdempotencyKey.Length is not > 0 && Transactions.Methods.StartsOne(request))
            return await Transactions.Methods.RunAsync(request);

        var local = workers.Has(request.Kind) ? await workers.CallAsync(request, cancellation).ConfigureAwait(false) : null;
        // Outside a transaction, a caller on this node sends the call to a partition if the local workers lack its method.
        if (isOwn && local is not null && request.Call.Transaction is null) return local;

        var reply = await _remoteWorkers.CompleteAsync(request, local);
        return reply.Failure is { NeedsTransaction: true } ? await Transactions.Methods.RunAsync(request) : reply;
    }

    /// <summary>The memory budget is checked at commit, because only the turn's result shows whether the call writes.</summary>
    AdmissionResult Admit(CallGrain request) => _dispatcher.Admit(RequestTarget.OfKey(request.Identity));

    /// <summary>
    /// The commit would find an expired session only after the handler has run. A retry is looked up in the log anyway, and an in-memory grain
    /// continues without its session.
    /// </summary>
    Failure? CheckSession(CallAttempt attempt, PartitionReplica replica)
    {
        var request = attempt.Request;
        if (attempt.Calls is null || request.Call is not { IsFirstOrdinaryAttempt: true, Session: { } session }) return null;
        return replica.CheckSession(session.SessionId) is { } expired && !hosts.IsInMemory(request.Kind) ? expired : null;
    }

    static ValueTask<(ulong Version, Failure? Failure)> ConfirmAsync(CallAttempt attempt, PartitionReplica replica, bool continuesInline) =>
        EarlyConfirmation.StartAsync(replica, attempt.Request.Kind, attempt.Request.Identity, continuesInline, attempt.Deadline);

    /// <summary>Admits a call again, because its confirmation may belong to a later term, in which the earlier activations have ended.</summary>
    AdmissionResult Readmit(CallAttempt attempt, (ulong Version, Failure? Failure) confirmation)
    {
        if (confirmation.Failure is not null) return new AdmissionResult(confirmation.Failure);

        attempt.ConfirmedVersion = confirmation.Version;
        return Admit(attempt.Request);
    }

    /// <summary>Confirms a read for an activation on another node. The call does not wait for the result, or a write could overtake it.</summary>
    void StartConfirmingRead(CallAttempt attempt, Activation? active, PartitionReplica replica)
    {
        if (attempt.Calls is not { ConfirmsFirst: true } && EarlyConfirmation.IsRemoteRead(attempt.Request, active, hosts))
            attempt.Confirmation = ConfirmAsync(attempt, replica, continuesInline: true).AsTask();
    }

    /// <summary>Returns why a call that may have crashed a node must not run now. Otherwise the attempt has its turn among such calls.</summary>
    Failure? CheckLosses(CallAttempt attempt)
    {
        if (losses.Admit(attempt.Request, out var claim) is { } suspected) return suspected;

        attempt.Claim = claim;
        return null;
    }

    /// <summary>Completes a call that has its activation.</summary>
    void PrepareCall(CallAttempt attempt, PartitionReplica replica, bool isRemote)
    {
        var call = attempt.Request.Call;
        // A new leader has applied its log by the time that it has an activation.
        if (call.Session is { IdempotencyKey.Length: > 0 } keyed) call.KeyedRun = replica.FindRun(keyed);
        else if (replica.HasRuns && CallOrigins.Of(call).IsDelivery()) AddStoredLateCalls(attempt.Request, replica);
        // The continuation of a caller in this process is application code, which must not run in a mailbox.
        attempt.ResumesElsewhere = !isRemote && call.Transaction is null && node.Scheduler.HasThreads;
    }

    /// <summary>Adds what an earlier attempt of a delivery has reported to a leader, and its sender no longer has.</summary>
    static void AddStoredLateCalls(CallGrain request, PartitionReplica replica)
    {
        foreach (var call in request.Call.Followers.Prepend(request.Call))
        {
            if (replica.FindRun(TurnIds.KeyOfDelivery(request.Kind, request.Identity, call)) is { } run && !run.LateCalls.Equals(call.LateCalls))
                call.LateCalls = ByteString.CopyFrom([.. run.LateCalls, .. call.LateCalls]);
        }
    }

    /// <summary>Passes an attempt to its activation, which replies to it. The activation is null if the directory did not have it yet.</summary>
    void Deliver(CallAttempt attempt, Activation? active, bool isRemote)
    {
        if (active?.DirectAddress is { } host) attempt.DirectAddress = host;
        attempt.AwaitReply();
        // The thread of a local caller has that caller's ambient values, which the activation must not capture.
        var isReceived = active?.Inbox is { } inbox && (isRemote ? inbox.TryReceive(attempt) : inbox.TryAnswer(attempt));
        if (!isReceived) system.Root.Send(attempt.Activation!, attempt);
    }

    /// <summary>Has the host find or create a local activation. Returns null if the attempt now has one, and otherwise its final reply.</summary>
    async ValueTask<GrainReply?> ActivateAsync(CallAttempt attempt, bool isReplicated, ulong term, PartitionView partition)
    {
        var request = attempt.Request;
        mover.PrepareActivation(request);
        var identity = ClusterIdentity.Create(request.Identity, request.Kind);
        var (activation, failure) = await lookup.FindAsync(identity, attempt.From?.ReplyAddress ?? "", !isReplicated, attempt.Deadline);
        // A plain actor keeps its node and its name when a later leader adopts it.
        if (isReplicated && activation is not null && (activation.Address != system.Address || IsOfEarlierTerm(activation, term)))
        {
            // The activation belongs to an earlier leader, possibly this node, and may reply late or never. The next attempt looks it up again.
            await ForgetAsync(request, activation);
            return Fail(node.State.NotLeader(partition));
        }

        attempt.Activation = activation;
        if (!attempt.HasMoved && GrainMover.MayHelp(failure)) return await MoveAsync(attempt, Fail(failure!));

        return activation is null ? Fail(failure ?? node.State.NotLeader(partition)) : null;
    }

    /// <summary>Executes a rejected call again after its grain has moved to a node that has the code, if such a node exists.</summary>
    async ValueTask<GrainReply> MoveAsync(CallAttempt attempt, GrainReply rejection)
    {
        var request = attempt.Request;
        attempt.ReleaseSuspects();
        request.Kind = mover.HostedKind(request.Kind, request.Call); // An advertisement may have arrived since the rejection.
        if (await mover.MoveAsync(request, rejection.Failure, attempt.Activation, attempt.Deadline) is { } failure)
            return ReferenceEquals(failure, rejection.Failure) ? rejection : Fail(failure);

        var question = new LinkMessage { GrainRequest = request, TimeLeftMs = attempt.TimeLeftMs };
        var second = new CallAttempt(this, question, attempt.From) { HasMoved = true };
        second.Start(calls: null);
        var reply = await second.ReplyAsync();
        return GrainMover.LacksCode(reply.Failure) ? Fail(GrainMover.StillMoving(request)) : reply;
    }

    /// <summary>Ends a delivery whose <c>[AtMostOnce]</c> handler has started, because that record may not outlast a deployment.</summary>
    async ValueTask<GrainReply> UnlessStartedAsync(CallAttempt attempt, GrainReply rejection)
    {
        var (request, call) = (attempt.Request, attempt.Call);
        var waits = rejection.Failure is { } failure && DeliveryLimits.AwaitsDeployment(failure);
        if (!waits || !call.MayRunAgain || !CallOrigins.Of(call).IsDelivery()) return rejection;
        if (TurnIds.StartOf(request.Kind, request.Identity, call) is not { } start) return rejection;
        if (_dispatcher.ReplicaOf(RequestTarget.OfKey(request.Identity)) is not { } replica) return rejection;

        var (record, _) = await replica.ReadAsync(request.Identity, machine => machine.Look(StartService.SessionOf(start), 0), attempt.Deadline);
        return record is null ? rejection : Fail(new StartedBeforeException(call.MessageType, request.Kind, request.Identity).ToFailure());
    }

    Task ForgetAsync(CallGrain request, PID activation)
    {
        directory.Remove(request.Kind, request.Identity, activation);
        return lookup.RemovePidAsync(ClusterIdentity.Create(request.Identity, request.Kind), activation, CancellationToken.None);
    }

    static bool IsOfEarlierTerm(PID activation, ulong term) =>
        Epoch.TryParse(activation.Id.AsSpan(activation.Id.LastIndexOf('@') + 1), out var epoch) && epoch.Term < term;

    static GrainReply Fail(Failure failure) => new() { Failure = failure };
}
