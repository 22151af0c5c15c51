using ActorCluster.Calls;
using ActorCluster.Calls.Queries;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Op = ActorCluster.Protocol.Grains.RepairRequest.OpOneofCase;

namespace ActorCluster.Grains.Features.Repair;

/// <summary>
/// Serves repair requests for the partitions that this node leads, and audits the changes of all APIs. The caller's rights have been checked. This
/// class is thread-safe.
/// </summary>
sealed class RepairService
{
    readonly NodeContext _node;
    readonly KindHosts _hosts;
    readonly IGrainLocks _locks;
    readonly ActivationControl _activations;
    readonly Action<AuditEntry> _audit;
    readonly RequestDispatcher _dispatcher;
    readonly StateConversions _conversions;
    readonly GrainInspector _inspector;
    readonly ErasureService _erasures;

    public RepairService(
        NodeContext node, KindHosts hosts, IGrainLocks locks, StateConversions conversions, GrainInspector inspector, ActivationControl activations,
        ErasureService erasures, Action<AuditEntry> audit)
    {
        _node = node;
        _hosts = hosts;
        _locks = locks;
        _activations = activations;
        _audit = audit;
        _dispatcher = new RequestDispatcher(node.State, node.Deadlines);
        _conversions = conversions;
        _inspector = inspector;
        _erasures = erasures;
    }

    public void Serve(LinkHandlers handlers)
    {
        _conversions.Serve(handlers);
        _inspector.Serve(handlers);
        _dispatcher.Register(
            handlers,
            LinkMessage.ContentOneofCase.RepairRequest,
            (from, message) => ExecuteAsync(from, message.RepairRequest),
            reply => new LinkMessage { RepairReply = reply },
            reply => reply.Failure,
            forClients: true);
    }

    static Failure? Check(RepairRequest request) => RepairRules.Check(request)
        ?? (request.Erase is null && GrainAddress.CheckKind(request.Kind) is { } wrong
            ? Failures.NotExecuted(ErrorCode.InvalidArgument, wrong)
            : null)
        ?? (request.Session is { } session ? RequestValidation.CheckCaller(session) ?? RequestValidation.CheckCall(session) : null);

    async ValueTask<RepairReply> ExecuteAsync(LinkPeer from, RepairRequest request)
    {
        if (Check(request) is { } invalid) return Fail(invalid);
        if (request.Erase is { Action: EraseAction.CheckNode } check) return new() { Findings = _erasures.CheckNode(request.Identity, check) };
        var scope = request.Scope;
        var admission = _dispatcher.Admit(scope is null ? RequestTarget.OfKey(request.Identity) : RequestTarget.OfId(scope.Partition));
        if (admission.IsRejected) return Fail(admission.Failure);
        // The map may be behind a split, so each read and each command checks the partition's own log as well.
        var owned = admission.Map.RangeOf(admission.Partition);
        if (scope is not null && !(owned.Contains(scope.FirstHash) && owned.Contains(scope.LastHash)))
            return Fail(Failures.NotExecuted(ErrorCode.WrongPartition, $"partition {scope.Partition} does not own all hashes of the request"));
        var deadline = _dispatcher.Deadline(_node.Options.RequestTimeout);
        if (RepairRules.IsRead(request)) return await _inspector.ReadAsync(admission.Replica, request, deadline);
        if (request.Erase is not null)
            return await _erasures.ExecuteAsync(admission.Replica, request, what => Audit(from, request, what, failure: null), deadline);
        if (request.KeepVersion is not null) return await KeepVersionAsync(from, admission.Replica, request, deadline);

        var reply = await ChangeAsync(admission.Replica, request, deadline);
        if (reply.Failure is { Outcome: OutcomeKind.NotExecuted } failure && Failures.IsTransient(failure.Code)) return reply;
        if (request.HasMigrate && reply.Result is { WasMigrated: false }) return reply;
        Audit(from, request, Describe(request, reply.Result), reply.Failure);
        if (request.HasDelete) reply.Result?.Version = 0;
        return reply;
    }

    void Audit(LinkPeer from, RepairRequest request, string what, Failure? failure) => _audit(new AuditEntry
    {
        By = from.IsNode ? request.By : from.Name,
        From = !from.IsNode ? from.Caller?.ToString() ?? "" : request.From.Length > 0 ? request.From : from.Address,
        What = Printable.Of(what),
        // The message of a failure may quote the state.
        Outcome = failure is null ? "" : $"{failure.Code} ({failure.Outcome})",
        // A retry is audited too, because the first leader may have crashed after the commit. The version distinguishes changes.
        Once = !request.HasDeactivate,
    });

    /// <summary>A version that the application cannot write would fail all its turns, so that is checked first.</summary>
    async ValueTask<RepairReply> KeepVersionAsync(LinkPeer from, PartitionReplica replica, RepairRequest request, CancellationToken deadline)
    {
        var (kind, keep, lastHash) = (request.Kind, request.KeepVersion, request.Scope.LastHash);
        var (kept, failure) = await replica.ReadAsync(lastHash, machine => machine.Part<GrainStatePart>().KeptVersionOf(kind), deadline);
        if (failure is not null || (kept is null && !keep.HasVersion)) return new RepairReply { Failure = failure };
        (var current, failure) = _conversions.StateVersionOf(kind);
        if (failure is null && keep.HasVersion)
        {
            failure = keep.Version >= current
                ? Failures.NotExecuted(ErrorCode.InvalidArgument, $"kind '{kind}' has state version {current}; expected an earlier version")
                : (await _conversions.MigrateAsync(kind, StoredGrain.New with { KeptVersion = keep.Version }, current, deadline)).Failure;
        }

        if (failure is not null) return Fail(failure);
        var command = new GrainCommand { Kind = kind, KeepVersion = keep }.Serialize();
        var entry = Commands.Of(GrainStatePart.PartName, command, session: null, requestHash: 0, replica.NowMs, lastHash);
        (var reply, failure, _) = await replica.ProposeWithIndexAsync(entry, deadline);
        if ((reply?.Failure ?? failure) is { } failed) return Fail(failed);
        Audit(from, request, $"store kind '{kind}' in state version {(keep.HasVersion ? keep.Version : current)}", failure: null);
        return new RepairReply { IsUnfinished = reply!.Found };
    }

    async ValueTask<RepairReply> ChangeAsync(PartitionReplica replica, RepairRequest request, CancellationToken deadline)
    {
        var (kind, identity, hash) = (request.Kind, request.Identity, HashOf(request));
        var ((stored, earlier), failure) = await _locks.ReadCommittedAsync(
            replica, kind, identity,
            m => (m.Part<GrainStatePart>().Find(kind, identity), request.Session is { } session ? m.Look(session, hash) : null), deadline);
        if (failure is not null) return Fail(failure);
        if (request.HasDeactivate) return await DeactivateAsync(request, stored, deadline);
        var (stateVersion, unclear) = request.HasMigrate ? _conversions.StateVersionOf(kind) : default;
        if (earlier is null && unclear is not null) return Fail(unclear);
        stored = stored with { KeptVersion = replica.Part<GrainStatePart>().KeptVersionOf(kind) };
        var target = Math.Min(stateVersion, stored.KeptVersion ?? stateVersion);
        var hasTarget = stored.KeptVersion is null ? stored.StateVersion >= target : stored.StateVersion <= target;
        if (earlier is null && request.HasMigrate && (stored.Version == 0 || hasTarget))
            return new RepairReply { Result = new() { Version = stored.Version, StateVersion = target } };

        var applied = earlier ?? await CommitAsync(replica, request, stored, stateVersion, hash, deadline);
        if (applied.Failure is not null) return Fail(applied.Failure.Clone());
        // The new version has fenced the activation. Ending it now also stops its timers.
        var wasActive = earlier is null && await _activations.DeactivateAsync(kind, identity, deadline) == true;
        return new RepairReply
        {
            Result = new() { Version = applied.Version, WasActive = wasActive, WasMigrated = request.HasMigrate, StateVersion = target },
        };
    }

    async ValueTask<RepairReply> DeactivateAsync(RepairRequest request, StoredGrain stored, CancellationToken deadline) =>
        !_hosts.IsKnown(request.Kind) ? Fail(GrainInspector.UnknownKind(request.Kind))
        : await _activations.DeactivateAsync(request.Kind, request.Identity, deadline) is { } wasActive
            ? new RepairReply { Result = new() { Version = stored.Version, WasActive = wasActive } }
            : Fail(Failures.Unknown(ErrorCode.DeadlineExceeded, $"node {_node.Name} did not deactivate the grain before the deadline"));

    async ValueTask<CommandReply> CommitAsync(
        PartitionReplica replica, RepairRequest request, StoredGrain stored, uint stateVersion, ulong hash, CancellationToken deadline)
    {
        // Repairs that free space are allowed in a full partition.
        var grows = request.HasFireReminder || request.HasMigrate || request.Replace?.Json.Length > stored.State.Length;
        if (grows && replica.Full() is { } full) return new CommandReply { Failure = full };
        var command = CommandOf(request, replica);
        command.ChangedBy = ByteString.CopyFromUtf8(ChangeNames.Repair);
        if (request.Replace is not null || request.HasMigrate)
        {
            var (state, invalid) = request.HasMigrate
                ? await _conversions.MigrateAsync(request.Kind, stored, stateVersion, deadline)
                : await _conversions.ConvertAsync(request.Kind, stored, request.Replace, deadline, identity: request.Identity);
            if (state is null) return new CommandReply { Failure = invalid };
            (command.HasState, command.State, command.StateVersion) = (true, state.Result, state.StateVersion);
            command.IndexValues = state.IndexValues;
            if (state.DependsOnVersion && !request.HasIfVersion) command.Repair.IfVersion = stored.Version;
        }

        var entry = Commands.Of(GrainStatePart.PartName, command.Serialize(), request.Session, hash, replica.NowMs, StableHash.Of(request.Identity));
        var (reply, failure, _) = await replica.ProposeWithIndexAsync(entry, deadline);
        return reply?.Failure?.Code == ErrorCode.PreconditionFailed && !request.HasIfVersion
            ? new CommandReply { Failure = Failures.NotExecuted(ErrorCode.StaleEpoch, "the grain changed while its state was being replaced") }
            : reply ?? new CommandReply { Failure = failure };
    }

    static GrainCommand CommandOf(RepairRequest request, PartitionReplica replica)
    {
        var repair = new RepairCommand();
        if (request.HasIfVersion) repair.IfVersion = request.IfVersion;
        if (request.HasCancelReminder) repair.Cancel = request.CancelReminder;
        if (request.HasFireReminder) (repair.Fire, repair.NowMs, repair.Root) = (request.FireReminder, replica.NowMs, replica.Partition.Root);
        var effects = request.HasDelete ? new TurnEffects { DeleteState = true } : null;
        return new GrainCommand { Kind = request.Kind, Identity = request.Identity, Repair = repair, Effects = effects };
    }

    /// <summary>Returns the hash that a retry must match.</summary>
    static ulong HashOf(RepairRequest request)
    {
        var hash = new RequestHash(LinkMessage.RepairRequestFieldNumber);
        hash.Add(new RepairRequest(request) { Session = null, By = "", From = "" }.ToByteArray());
        return hash.Value;
    }

    static string Describe(RepairRequest request, RepairResult? result)
    {
        var action = request.OpCase switch
        {
            Op.Replace => "replace the state of",
            Op.Migrate => "migrate the state of",
            Op.Delete => "delete",
            Op.CancelReminder => $"cancel reminder '{request.CancelReminder}' of",
            Op.FireReminder => $"fire reminder '{request.FireReminder}' of",
            _ => "deactivate",
        };
        return $"{action} grain {request.Kind}/{request.Identity}{(result is null ? "" : $" (version {result.Version})")}";
    }

    static RepairReply Fail(Failure failure) => new() { Failure = failure };
}
