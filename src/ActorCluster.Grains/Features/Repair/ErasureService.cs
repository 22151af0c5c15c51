using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Repair;

/// <summary>Executes the steps of erasures for the partitions that this node leads. This class is thread-safe.</summary>
sealed class ErasureService(NodeContext node, KindHosts hosts, StateConversions conversions, ActivationControl activations, TimeSpan backupRetention)
{
    /// <summary>A member that does not respond within this time is reported as pending.</summary>
    static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(1);

    /// <param name="replica">The leader's replica.</param>
    /// <param name="request">A valid request with a scope.</param>
    /// <param name="audit">Adds a text to the audit log.</param>
    /// <param name="deadline">Ends the waits.</param>
    public async ValueTask<RepairReply> ExecuteAsync(
        PartitionReplica replica, RepairRequest request, Action<string> audit, CancellationToken deadline)
    {
        var (identity, step) = (request.Identity, request.Erase);
        if (step.Kinds.Select(GrainAddress.CheckKind).FirstOrDefault(wrong => wrong is not null) is { } invalid)
            return Fail(Failures.NotExecuted(ErrorCode.InvalidArgument, invalid));
        if (step.Action == EraseAction.Check) return new RepairReply { Findings = await CheckAsync(request, deadline) };
        var scope = new HashRange(request.Scope.FirstHash, request.Scope.LastHash);
        if (step.Action == EraseAction.Seal) return await SealAsync(replica, request, scope, audit, deadline);
        if (step.Action == EraseAction.Delete && !scope.Contains(identity))
            return Fail(Failures.NotExecuted(ErrorCode.InvalidArgument, "scope does not contain the identity"));

        var ((rows, replies), failure) = await replica.ReadAsync(scope.Last, Capture, deadline);
        if (failure is not null) return Fail(failure);
        await node.Scheduler.YieldAsync(); // The read may have completed on the replica's thread.
        ErasureSurvey survey;
        using (rows) survey = new ErasureSurvey(rows, scope, identity, step).Run();
        survey.Findings.Replies = (uint)replies;
        failure = step.Action switch
        {
            EraseAction.Withdraw when survey.Command.CalculateSize() > 0 => (await CommitAsync(replica, request, survey.Command, deadline)).Failure,
            EraseAction.Delete => await DeleteAsync(replica, request, survey.Findings, deadline),
            EraseAction.Survey or EraseAction.Begin when scope.Contains(identity) => await CheckKindsAsync(request, survey.Findings, deadline),
            _ => null,
        };
        if (failure is null && step.Action == EraseAction.Begin) failure = await RecordTimeAsync(replica, request, deadline);
        if (failure is null && step.Action == EraseAction.Begin) audit($"begin {Describe(step)}");
        return failure is null ? new RepairReply { Findings = survey.Findings } : Fail(failure);

        (Keyspace.Rows.IRowView Rows, int Replies) Capture(PartitionStateMachine machine) => (
            machine.Part<GrainStatePart>().CaptureRows(),
            step.Action == EraseAction.Survey ? machine.EraseReplies(RepliesOf(request), isDryRun: true) : 0);
    }

    /// <summary>Forgets the grains' exceptions, and reports whether this node has rewritten its files. One without replicas does not know.</summary>
    public EraseFindings CheckNode(string identity, EraseStep step)
    {
        foreach (var kind in step.Kinds) node.FaultLog.Recent.Forget(kind, identity);
        if (node.State.Map is not { } map) return new EraseFindings { PendingNodes = { node.Name } };
        var own = map.Partitions.Where(partition => partition.HasReplica(node.State.Self)).ToList();
        if (own.Count == 0) return new EraseFindings();
        return own.TrueForAll(IsClean) ? new EraseFindings { CleanNodes = { node.Name } } : new EraseFindings { PendingNodes = { node.Name } };

        bool IsClean(PartitionView partition)
        {
            var range = map.RangeOf(partition);
            var seals = step.Sealed.Where(seal => seal.FirstHash <= range.Last && range.First <= seal.LastHash);
            return node.State.Replica(partition.Group) is { } replica && seals.All(seal => seal.Version <= replica.CleanVersion);
        }
    }

    /// <summary>The entry of the audit log has no identity, because it outlives the erasure.</summary>
    static string Describe(EraseStep step) =>
        $"erasure {step.Id} from {string.Join(", ", step.Kinds.Select(kind => $"kind '{kind}'").Concat(step.Topics.Select(t => $"topic '{t}'")))}";

    static IEnumerable<ByteString> DigestsOf(RepairRequest request) =>
        ErasureRules.NamesOf(request.Erase).Select(name => ErasureRules.DigestOf(name, request.Identity));

    static ErasedReplies RepliesOf(RepairRequest request) => new() { Identity = request.Identity, Kinds = { request.Erase.Kinds } };

    static async ValueTask<CommandReply> CommitAsync(PartitionReplica replica, RepairRequest request, EraseCommand erase, CancellationToken deadline)
    {
        var payload = new GrainCommand { Identity = request.Identity, Erase = erase }.ToByteString();
        var command = new PartitionCommand
        {
            TimeMs = replica.NowMs,
            Place = request.Scope.LastHash,
            Part = new PartCommand { Part = GrainStatePart.PartName, Payload = payload },
            ErasesReplies = erase.Seal is null ? null : RepliesOf(request),
        };
        var (reply, failure, _) = await replica.ProposeWithIndexAsync(command.ToByteString(), deadline);
        return reply ?? new CommandReply { Failure = failure };
    }

    /// <summary>Every partition is sealed, because it may have held messages, or have got copies of replies in a split.</summary>
    static async ValueTask<RepairReply> SealAsync(
        PartitionReplica replica, RepairRequest request, HashRange scope, Action<string> audit, CancellationToken deadline)
    {
        var (identity, step) = (request.Identity, request.Erase);
        var seal = new ErasureRecord { DelayMs = step.Now ? 0 : (ulong)ErasureRules.Delay.TotalMilliseconds };
        if (scope.Contains(identity))
        {
            seal.Hash = StableHash.Of(identity);
            seal.Digests.Add(DigestsOf(request));
        }

        var reply = await CommitAsync(replica, request, new EraseCommand { Seal = seal }, deadline);
        if (reply.Failure is { } failure) return Fail(failure);
        if (scope.Contains(identity)) audit($"complete {Describe(step)}");
        return new RepairReply { Findings = new() { Version = reply.Version, TimeMs = replica.NowMs, Replies = (uint)reply.Number } };
    }

    static RepairReply Fail(Failure failure) => new() { Failure = failure };

    /// <summary>
    /// A misspelled kind or key must not yield a receipt. A stored grain or an earlier erasure proves both, also if the kind has been retired.
    /// </summary>
    async ValueTask<Failure?> CheckKindsAsync(RepairRequest request, EraseFindings found, CancellationToken deadline)
    {
        var unproven = request.Erase.Kinds.Except(found.Kinds).Except(found.ErasedBefore).ToList();
        if (unproven.Find(kind => !hosts.IsKnown(kind)) is { } unknown) return GrainInspector.UnknownKind(unknown);
        if (GrainKeys.IntendedKey(request.Identity) is not { } intended) return null;
        var failures = await Task.WhenAll(unproven.Where(kind => !hosts.OptionsOf(kind).IsWorker).Select(CheckSpellingAsync));
        return Array.Find(failures, failure => failure is not null);

        // Only a node with the kind's code knows the type of its key.
        async Task<Failure?> CheckSpellingAsync(string kind)
        {
            var (_, failure) = await conversions.ConvertAsync(kind, StoredGrain.New, replacement: null, deadline, identity: request.Identity);
            return failure?.Code is not (ErrorCode.UnknownKind or ErrorCode.NotAMember) ? failure : Failures.NotExecuted(
                ErrorCode.UnknownKind,
                $"no available node has kind '{kind}' to check whether its key is written as '{Printable.Of(intended)}'; "
                    + "erase that identity if the key is a Guid or an integer, or start a node that has the kind");
        }
    }

    /// <summary>The deletion fences an activation. Ending it also stops its timers, and erases a grain that lives only in memory.</summary>
    async ValueTask<Failure?> DeleteAsync(PartitionReplica replica, RepairRequest request, EraseFindings found, CancellationToken deadline)
    {
        // A running call that the deletion fenced would be retried, so the calls end first. That makes their transactions run again.
        if ((await RecordTimeAsync(replica, request, deadline) ?? await DeactivateAsync(request, deadline)) is { } failure) return failure;

        // A transaction may be about to create a grain, and its lock then rejects the command.
        var command = new EraseCommand { Kinds = { request.Erase.Kinds } };
        var mayHaveData = found.Kinds.Count > 0 || replica.Part<GrainStatePart>().Locks.HasAny;
        return mayHaveData ? (await CommitAsync(replica, request, command, deadline)).Failure ?? await DeactivateAsync(request, deadline) : null;
    }

    /// <summary>From this entry on, no transaction that has already begun can call the grains.</summary>
    async ValueTask<Failure?> RecordTimeAsync(PartitionReplica replica, RepairRequest request, CancellationToken deadline)
    {
        var ticks = node.Time.GetUtcNow().UtcTicks;
        var times = DigestsOf(request).Select(digest => new ErasureTime { Digest = digest, Ticks = ticks });
        return (await CommitAsync(replica, request, new EraseCommand { Times = { times } }, deadline)).Failure;
    }

    async ValueTask<Failure?> DeactivateAsync(RepairRequest request, CancellationToken deadline)
    {
        foreach (var kind in request.Erase.Kinds)
        {
            if (await activations.DeactivateAsync(kind, request.Identity, deadline, DeactivationReason.Erased) is null)
                return Failures.Unknown(ErrorCode.DeadlineExceeded, $"node {node.Name} did not deactivate a grain before the deadline");
        }

        return null;
    }

    async Task<EraseFindings> CheckAsync(RepairRequest request, CancellationToken deadline)
    {
        var status = new EraseFindings
        {
            BackupRetentionMs = (ulong)backupRetention.TotalMilliseconds,
            BackupRestorableMs = node.State.Backup?.RestorableMs ?? 0,
        };
        var check = new RepairRequest { Identity = request.Identity, Erase = new EraseStep(request.Erase) { Action = EraseAction.CheckNode } };
        var members = node.State.Members.Members.Values.Where(member => member.State != MemberState.Removed);
        var applications = Task.WhenAll(hosts.Catalog.ApplicationNodes.Select(AskAsync));
        foreach (var found in await Task.WhenAll(members.OrderBy(member => member.Name, StringComparer.Ordinal).Select(AskAsync)))
            status.MergeFrom(found);
        await applications; // They have no files.
        return status;

        async Task<EraseFindings> AskAsync(Member member)
        {
            if (member.Uid == node.State.Self) return CheckNode(check.Identity, check.Erase);
            var (_, response, _) = await node.Links.AskAsync(member.Address, new LinkMessage { RepairRequest = check }, CheckTimeout, deadline);
            return response?.RepairReply?.Findings ?? new EraseFindings { PendingNodes = { member.Name } };
        }
    }
}
