using ActorCluster.Calls;
using ActorCluster.Calls.Queries;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>
/// Serves exports and imports for the partitions that this node leads, and converts states for leaders that lack the code of a kind. The link has
/// checked the caller's rights. This class is thread-safe.
/// </summary>
sealed class TransferService(
    NodeContext node, GrainKinds kinds, KindHosts hosts, DirectoryIndex directory, IGrainLocks locks, ActivationControl activations)
{
    readonly RequestDispatcher _dispatcher = new(node.State, node.Deadlines);
    readonly PinnedViews _views = new(node.Time);

    /// <summary>Creates a client that throws what the other calls of a node throw.</summary>
    public static GrainTransferClient ClientOf(PartitionCaller caller) => new(caller, static failure => new GrainCallException(failure));

    public void Serve(LinkHandlers handlers) => _dispatcher.Register(
        handlers,
        LinkMessage.ContentOneofCase.TransferRequest,
        (from, message) => ExecuteAsync(from, message.TransferRequest),
        reply => new LinkMessage { TransferReply = reply },
        reply => reply.Failure,
        forClients: true);

    static TransferReply Fail(Failure failure) => new() { Failure = failure };

    static TransferReply Fail(ErrorCode code, string message) => Fail(Failures.NotExecuted(code, message));

    /// <summary>A rewind stages a copy next to the live grain, and must not fill a node that serves callers.</summary>
    TransferReply NoRoomForCopy()
    {
        var message = $"node {node.Name} has too little memory for a second copy of the grain next to its other writes";
        return new TransferReply { Verdicts = { new ImportVerdict { Status = ImportStatus.Rejected, Message = message } } };
    }

    async ValueTask<TransferReply> ExecuteAsync(LinkPeer from, TransferRequest request)
    {
        if (TransferValidation.Check(request) is { } invalid) return Fail(invalid);
        if (request.Describe is { Grains.Count: > 0 } states && !from.IsNode)
            return await DescribeAsync(request.Kind, new() { Grains = { states.Grains } }, _dispatcher.Deadline(node.Options.RequestTimeout));
        if ((request.Encode ?? request.Describe) is not null) return await InBackgroundAsync(() => Convert(request));
        var (kind, batch) = (request.Kind, request.Check ?? request.Write);
        var admission = _dispatcher.Admit(
            request.Page is { } page ? RequestTarget.OfId(page.Partition) : RequestTarget.OfKey(request.Part?.Identity ?? batch.Grains[0].Identity),
            needsMemory: request.Write?.Grains.Any(grain => grain.Step != ImportStep.Discard) == true);
        if (admission.IsRejected) return Fail(admission.Failure);
        var (replica, deadline) = (admission.Replica, _dispatcher.Deadline(node.Options.RequestTimeout));
        if (request.Write?.Grains is [{ Step: ImportStep.Stage, Rewind: not null }] && !replica.HasHeadroom) return NoRoomForCopy();
        if (batch is null)
        {
            var read = await (request.Part is { } part ? ReadAsync(replica, kind, part, deadline) : ReadAsync(replica, kind, request.Page, deadline));
            var hasProtobuf = read.Grains.SelectMany(grain => grain.Collections).Any(collection => collection.IsProtobuf);
            if (request.Restricted && hosts.CheckRedaction(kind, hasProtobuf) is { } redacted) return Fail(redacted);
            return read.Grains.Any(grain => grain.HasStateBytes) ? await DescribeAsync(kind, read, deadline) : read;
        }

        var encoded = await ConvertAsync(new TransferRequest { Kind = kind, Encode = batch }, deadline);
        if (encoded.Failure is not null) return encoded;
        var stored = new ImportBatch { Replaces = batch.Replaces, Grains = { encoded.Grains } };
        foreach (var (given, grain) in batch.Grains.Zip(stored.Grains)) CopyCondition(given, grain);
        if (TransferValidation.CheckSize(stored) is { } large) return Fail(large);
        return await (request.Write is null ? CheckAsync(replica, kind, stored, deadline) : WriteAsync(replica, request, stored, deadline));
    }

    static void CopyCondition(TransferGrain given, TransferGrain encoded)
    {
        if (given.HasIfVersion) encoded.IfVersion = given.IfVersion;
        encoded.Rewind = given.Rewind;
        if (given.Rewind is not null) encoded.Changes.Add(given.Changes);
    }

    async Task<TransferReply> ReadAsync(PartitionReplica replica, string kind, ExportPage page, CancellationToken deadline)
    {
        if (!replica.Place.Range.Contains(page.FirstHash)) return Fail(ErrorCode.WrongPartition, $"partition {page.Partition} has other hashes");
        var (rows, failure) = await locks.ReadCommittedAsync(
            replica, kind, page.LastHash, m => m.Part<GrainStatePart>().CaptureRows(), deadline);
        if (failure is not null) return Fail(failure);
        using (rows)
        {
            var reply = await InBackgroundAsync(() => new ExportReader(rows!, kind).Read(page));
            reply.IsKindUnknown = !hosts.IsKnown(kind);
            return reply;
        }
    }

    async Task<TransferReply> ReadAsync(PartitionReplica replica, string kind, ExportPart part, CancellationToken deadline)
    {
        var grain = GrainStatePart.KeyOf(kind, part.Identity);
        var pinned = _views.Find(grain, part.Version);
        var (rows, failure) = pinned is null
            ? await replica.ReadAsync(part.Identity, m => m.Part<GrainStatePart>().CaptureRows(), deadline)
            : (pinned, null);
        if (failure is not null) return Fail(failure);
        var reply = await InBackgroundAsync(() => new ExportReader(rows!, kind).Read(part)
            ?? Fail(ErrorCode.Conflict, $"{grain} changed while its export was paused or its leader moved; resume the export"));
        if (reply.NextPart is { } next) _views.Pin(grain, next.Version, rows!);
        else if (pinned is null) rows!.Dispose();
        return reply;
    }

    /// <summary>The states stay binary if no node has the kind, so that the grains of a retired kind can still be exported.</summary>
    async Task<TransferReply> DescribeAsync(string kind, TransferReply read, CancellationToken deadline)
    {
        var described = await ConvertAsync(new TransferRequest { Kind = kind, Describe = new() { Grains = { read.Grains } } }, deadline);
        if (described.Failure is { } failure) return failure.Code == ErrorCode.UnknownKind ? read : described;
        read.Grains.Clear();
        read.Grains.Add(described.Grains);
        return read;
    }

    async Task<TransferReply> CheckAsync(PartitionReplica replica, string kind, ImportBatch batch, CancellationToken deadline)
    {
        var ((rows, range), failure) =
            await replica.ReadAsync(batch.Grains[0].Identity, m => (m.Part<GrainStatePart>().CaptureRows(), m.Place.Range), deadline);
        if (failure is not null) return Fail(failure);
        using (rows)
        {
            if (replica.Part<GrainStatePart>().CheckImport(kind, batch) is { } rejected) return Fail(rejected);
            return await InBackgroundAsync(() => new TransferReply { Verdicts = { batch.Grains.Select(VerdictOf) } });
        }

        ImportVerdict VerdictOf(TransferGrain grain) => grain.Verdict is { Status: ImportStatus.Rejected } invalid ? invalid : new ImportVerdict
        {
            Status = ImportApplier.StatusOf(rows, range, kind, grain, batch.Replaces),
            Message = grain.Verdict?.Message ?? "",
        };
    }

    async Task<TransferReply> WriteAsync(PartitionReplica replica, TransferRequest request, ImportBatch batch, CancellationToken deadline)
    {
        var writer = ByteString.CopyFromUtf8(batch.Grains[0].Rewind is null ? ChangeNames.Import : ChangeNames.Rewind);
        // The ticks of an imported reminder are new calls, although they may have run before.
        foreach (var reminder in batch.Grains.SelectMany(grain => grain.Reminders)) reminder.Serial = replica.NowMs;
        var command = new GrainCommand { Kind = request.Kind, Imported = batch.ToByteString(), ChangedBy = writer }.ToByteString();
        var hash = StableHash.Of(request.Kind) ^ StableHash.Of(request.Write.ToByteArray());
        var entry = Commands.Of(GrainStatePart.PartName, command, request.Session, hash, replica.NowMs, StableHash.Of(batch.Grains[0].Identity));
        var (applied, failure, _) = await replica.ProposeWithIndexAsync(entry, deadline);
        if ((applied?.Failure ?? failure) is { } failed) return Fail(failed);
        var (reply, term) = (TransferReply.Parser.ParseFrom(applied!.PartReply), replica.Group.Status.Term);
        // The new version already fences an activation. Ending it also stops its timers, and spares the next call a turn on the old state.
        foreach (var (grain, verdict) in batch.Grains.Zip(reply.Verdicts))
        {
            var isWritten = grain.Step == ImportStep.Commit && verdict.Status is ImportStatus.Created or ImportStatus.Replaced;
            if (isWritten && directory.Find(request.Kind, grain.Identity, term) is not null)
                await activations.DeactivateAsync(request.Kind, grain.Identity, deadline);
        }

        return reply;
    }

    /// <summary>Sends a conversion to a node that has the kind, preferably one that knows the newest state version in the batch.</summary>
    async Task<TransferReply> ConvertAsync(TransferRequest request, CancellationToken deadline)
    {
        var newest = hosts.ManifestsOf(request.Kind).Select(manifest => manifest.StateVersion).DefaultIfEmpty().Max();
        var version = Math.Min(newest, (request.Encode ?? request.Describe).Grains.Max(grain => grain.StateVersion));
        var message = new LinkMessage { TransferRequest = request };
        var timeout = node.Options.RequestTimeout;
        var (response, failure) = await hosts.AskAsync(request.Kind, message, timeout, patience: timeout, deadline, version);
        return failure is null ? response!.TransferReply : Fail(failure.Code, failure.Message);
    }

    TransferReply Convert(TransferRequest request) =>
        kinds.StateCodecOf(request.Kind) is not { } codec ? Fail(ErrorCode.NotAMember, $"{node.Name} lacks kind '{request.Kind}'")
        : request.Describe is { } batch ? new TransferReply { Grains = { ExportStates.Describe(codec, batch) } }
        : new TransferReply { Grains = { request.Encode.Grains.Select(new ImportEncoder(kinds, request.Kind).Encode) } };

    /// <summary>Application code and reads from disk must not delay the link or the replica that called this service.</summary>
    Task<TransferReply> InBackgroundAsync(Func<TransferReply> work)
    {
        var done = new TaskCompletionSource<TransferReply>();
        node.Scheduler.Schedule(() =>
        {
            try
            {
                done.SetResult(work());
            }
            catch (Exception e) when (MemoryShortage.Caused(e))
            {
                done.SetResult(Fail(MemoryShortage.FailureOf("read or convert the grains")));
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        });
        return done.Task;
    }
}
