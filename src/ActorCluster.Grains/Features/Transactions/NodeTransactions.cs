using System.Runtime.CompilerServices;
using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>Assembles the grain transactions of one node, and sends their requests. This class is thread-safe.</summary>
sealed class NodeTransactions : ITransactionHost
{
    readonly Attachments _attachments;

    /// <summary>Creates the parts, and serves their requests from now on.</summary>
    public NodeTransactions(
        NodeContext context, GrainKinds kinds, KindHosts hosts, Attachments attachments, PlacedGrainService placed, GrainService grains,
        PartitionCaller caller)
    {
        Context = context;
        _attachments = attachments;
        Caller = caller;
        Participants = new ParticipantCalls(this, grains);
        Dispatcher = new RequestDispatcher(context.State, context.Deadlines);
        Attempts = new LocalAttempts(context, Participants.AbortAt);
        Shares = new ShareService(this, placed);
        Homes = new TransactionHomes(this);
        Methods = new TransactionalCalls(this, kinds, hosts, grains);
        Keeper = new GrainLockKeeper(this);
        Reservations = new ReservationService(this);
        var blocks = new BlockService(this);
        Dispatcher.Register(
            context.Links.Handlers,
            LinkMessage.ContentOneofCase.BlockRequest,
            (from, message) => blocks.ExecuteAsync(message.BlockRequest, from, message.Nested),
            reply => new LinkMessage { BlockReply = reply },
            reply => reply.Failure,
            forClients: true,
            recordsAt: message => RequestTarget.OfKey(message.BlockRequest.Anchor));
        Dispatcher.Register(
            context.Links.Handlers,
            LinkMessage.ContentOneofCase.CommitRequest,
            (from, message) => ExecuteAsync(from, message.CommitRequest),
            reply => new LinkMessage { CommitReply = reply },
            reply => reply.Failure);
        context.Links.Handlers.Take(LinkMessage.ContentOneofCase.CommitRequest, (from, message) => _ = CallLeaderAsync(message.CommitRequest));
    }

    public NodeContext Context { get; }

    public PartitionCaller Caller { get; }

    public RequestDispatcher Dispatcher { get; }

    /// <summary>Gets the node's own caller, which sends the one-way calls of committed transactions.</summary>
    public required GrainCaller Grains { get; init; }

    public required PartitionRecords Records { get; init; }

    public LocalAttempts Attempts { get; }

    public ParticipantCalls Participants { get; }

    public ShareService Shares { get; }

    public TransactionHomes Homes { get; }

    public ITransactionalCalls Methods { get; }

    public GrainLockKeeper Keeper { get; }

    public ReservationService Reservations { get; }

    /// <summary>Gets the deadline of a step of the commit protocol, which continues even if the transaction's caller no longer waits.</summary>
    public CancellationToken StepDeadline => Context.Deadlines.After(Context.Options.RequestTimeout);

    public TransactionQueue NewQueue(CallDispatcher activation) => new ActivationHolds(this, activation);

    public ITransactionPart NewWorkerPart() => new TransactionPart(this, hold: null);

    public void Abort(ulong attempt) => Attempts.Abort(attempt);

    /// <summary>Admits a request for the leader of a key's partition.</summary>
    public AdmissionResult Admit(string key) => Dispatcher.Admit(RequestTarget.OfKey(key));

    public long ExpiryOf(GrainCall call) => Context.NowMs + (long)Context.CallTimeouts.Of(call).TotalMilliseconds;

    /// <summary>Creates the context of an attempt. Its patience grows with the transaction's age, so that a slow one completes too.</summary>
    public TransactionContext NewAttempt(TimeSpan age, bool isRetry) => new()
    {
        IsRetry = isRetry,
        Attempt = Caller.DrawNumber() | 1,
        BeganTicks = (Context.Time.GetUtcNow() - age).UtcTicks,
        PatienceMs = (uint)Math.Max(TransactionLimits.PatienceMs, age.TotalMilliseconds),
    };

    /// <summary>Releases the holds of an attempt that will not commit. If a message is lost, its holds time out.</summary>
    public void Release(ulong attempt, TransactionReport report)
    {
        foreach (var participant in report.Participants.DistinctBy(participant => participant.Host, StringComparer.Ordinal))
        {
            // An application node reaches no other one, so the grain's leader passes the step on.
            if (Context.IsApplication && participant.Host != Context.State.Address)
                NotifyLeader(new CommitRequest { Key = participant.Identity, Attempt = attempt, AbortAt = participant.Host });
            else _ = CallHostAsync(participant.Host, new CommitRequest { Attempt = attempt, Abort = true }).AsTask();
        }
    }

    /// <summary>Sends a step to the leader of its partition. Any failure is returned as the rejection.</summary>
    /// <remarks>The first attempt goes straight to the known leader. The caller may continue on the thread of a replica or a link.</remarks>
    public async Task<CommitReply> CallLeaderAsync(CommitRequest step)
    {
        // A hold is sealed only once, so a retry after a timeout would abort a transaction that is merely slow.
        var timeout = step.Resolve is null ? 2 * Caller.AttemptTimeout : Caller.AttemptTimeout;
        var reply = LeaderOf(step.Key) switch
        {
            null => null,
            var leader when leader == Context.State.Address => await Shares.ExecuteAsync(step).ConfigureAwait(false),
            var leader =>
                (await Context.Links.AskInlineAsync(leader, new() { CommitRequest = step }, timeout).ConfigureAwait(false)).Message?.CommitReply,
        };
        return reply is { Failure: null } ? reply : await FindLeaderAndCallAsync(step, timeout, StepDeadline).ConfigureAwait(false);
    }

    /// <summary>Sends a step to the leader of its partition as a one-way message, which may be lost.</summary>
    public void NotifyLeader(CommitRequest step)
    {
        if (LeaderOf(step.Key) is not { } leader || leader == Context.State.Address) _ = CallLeaderAsync(step);
        else if (Context.Links.Carrier is null && !Context.IsApplication) Context.Links.Send(leader, new LinkMessage { CommitRequest = step });
        // A carrier that replaces the connections transports only requests, and only members may send other messages.
        else _ = Context.Links.AskAsync(leader, new LinkMessage { CommitRequest = step }, Caller.AttemptTimeout, default).AsTask();
    }

    /// <summary>Leaves the mailbox or the replica that completed a step, because application code may continue after it.</summary>
    public ConfiguredTaskAwaitable YieldAsync() => Context.Scheduler.YieldAsync();

    /// <summary>Sends a step until a leader executes it. Any failure is returned as the rejection.</summary>
    public async Task<CommitReply> FindLeaderAndCallAsync(CommitRequest step, TimeSpan timeout, CancellationToken ct)
    {
        var request = new PartitionRequest(step.Key, Effect.Harmless, _ => new LinkMessage { CommitRequest = step }) { AttemptTimeout = timeout };
        var (response, failure) = await Caller.CallAsync(request, ct).ConfigureAwait(false);
        return response?.CommitReply ?? new CommitReply { Rejection = failure };
    }

    /// <summary>Sends a step to the node of an activation. Any failure is returned as the rejection.</summary>
    public ValueTask<CommitReply> CallHostAsync(string host, CommitRequest step) =>
        host == Context.State.Address ? ExecuteAsHostAsync(step) : CallOtherHostAsync(host, step);

    async ValueTask<CommitReply> CallOtherHostAsync(string host, CommitRequest step)
    {
        // An application node may have supplied the address, so it must not make this node connect anywhere.
        if (!_attachments.IsKnown(host)) return new CommitReply { Rejection = TransactionFailures.Conflict("the node of a grain is gone") };
        var (_, response, _) = await Context.Links.AskAsync(host, new LinkMessage { CommitRequest = step }, Caller.AttemptTimeout, default)
            .ConfigureAwait(false);
        return response?.CommitReply ?? new CommitReply { Rejection = TransactionFailures.Conflict($"{host} did not respond") };
    }

    ValueTask<CommitReply> ExecuteAsync(LinkPeer from, CommitRequest step)
    {
        if (step.HasAbortAt) return CallHostAsync(step.AbortAt, new CommitRequest { Attempt = step.Attempt, Abort = true });

        // The commit protocol runs between leaders. A handler on an application node only reserves table items.
        var isReservation = step is { Key.Length: > 0 } and ({ Reserve.Items: [{ Table: not null }] } or { Release.Table: not null });
        if (from.IsApplication && !isReservation)
            return new(new CommitReply { Rejection = TransactionFailures.Invalid($"an application node cannot send the step {step.StepCase}") });
        return step.Key.Length > 0 ? Shares.ExecuteAsync(step) : ExecuteAsHostAsync(step);
    }

    ValueTask<CommitReply> ExecuteAsHostAsync(CommitRequest step)
    {
        if (step.Abort) Attempts.Abort(step.Attempt);
        if (step.End is { } end) Attempts.Find(step.Attempt, end.Hold)?.End(HoldPhase.Sealed, end.HasVersion ? end.Version : null);
        if (step.Seal is not { } seal) return new(new CommitReply());
        return Attempts.Find(step.Attempt, seal.Participant.Hold) is { } hold && hold.TrySeal(seal, out var turn)
            ? new(turn)
            : new(new CommitReply { Rejection = TransactionFailures.Conflict($"it no longer holds {seal.Participant.Key()}") });
    }

    public string? LeaderOf(string key) => Context.State.Map is { } map ? Context.State.Whom(map.Find(key).Id, isRead: false, attempt: 0) : null;
}
