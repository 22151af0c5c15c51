using System.Collections.Concurrent;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>
/// Serves backup checkpoints ("cuts") of the partitions that this node leads, and imports data during a restore. A checkpoint that is no longer read
/// is released after <see cref="Kept"/>. Thread-safe.
/// </summary>
sealed class CutService : IDisposable
{
    /// <summary>How long an unused checkpoint is retained.</summary>
    public static readonly TimeSpan Kept = TimeSpan.FromMinutes(2);

    readonly KeyspaceState _state;
    readonly KeyspaceOptions _options;
    readonly RequestDispatcher _dispatcher;
    readonly TimeProvider _time;
    readonly ConcurrentDictionary<(ulong Id, uint Partition), CheckpointReader> _taken = new();
    readonly ITimer _sweep;

    public CutService(KeyspaceState state, KeyspaceOptions options, DeadlineTokens deadlines, TimeProvider time)
    {
        (_state, _options, _dispatcher, _time) = (state, options, new RequestDispatcher(state, deadlines), time);
        _sweep = time.CreateTimer(_ => Sweep(), null, Kept / 2, Kept / 2);
    }

    /// <summary>Registers the handlers for checkpoint and import requests.</summary>
    public void Serve(LinkHandlers handlers)
    {
        _dispatcher.Register(
            handlers,
            LinkMessage.ContentOneofCase.CutRequest,
            (_, message) => CutAsync(message.CutRequest),
            reply => new LinkMessage { CutReply = reply },
            reply => reply.Failure,
            forClients: true);
        _dispatcher.Register(
            handlers,
            LinkMessage.ContentOneofCase.ImportRequest,
            (_, message) => ImportAsync(message.ImportRequest),
            reply => new LinkMessage { ImportReply = reply },
            reply => reply.Failure,
            forClients: true);
    }

    public void Dispose()
    {
        _sweep.Dispose();
        foreach (var key in _taken.Keys) Forget(key);
    }

    async ValueTask<CutReply> CutAsync(CutRequest request)
    {
        var key = (request.Id, request.Partition);
        switch (request.Step)
        {
            case CutStep.Read:
                return _taken.TryGetValue(key, out var reader)
                    ? await reader.ReadAsync(request.Piece, _time.GetTimestamp())
                    : new CutReply { Failure = NoCheckpoint(request) };
            case CutStep.Keep:
                _taken.GetValueOrDefault(key)?.Keep(_time.GetTimestamp());
                return new CutReply();
            case CutStep.Forget:
                Forget(key);
                if (_state.Map?.ById(request.Partition) is { } partition) _state.Replica(partition.Group)?.ResumeWrites(request.Id);
                return new CutReply();
            case CutStep.Archived:
                foreach (var mark in request.Archived) _state.Replica(new GroupId(mark.Group))?.MarkArchived(mark);
                _state.Backup = request.Status;
                return new CutReply();
        }

        // A backup of a cluster that is half restored, or that waits for its restore, would look complete.
        var admission = Admit(request.Partition, isForRestore: request.Step != CutStep.Begin);
        if (admission.IsRejected) return new CutReply { Failure = admission.Failure };
        var (replica, deadline) = (admission.Replica, _dispatcher.Deadline(_options.AttemptTimeout));
        if (request.Step == CutStep.Inspect) return await InspectAsync(new HashRange(request.FirstHash, request.LastHash), replica, deadline);
        if (request.Step is CutStep.Probe or CutStep.Hold or CutStep.Capture) return await ArchiveAsync(request, replica, deadline);
        if (request.Step == CutStep.End)
        {
            var (isWhole, failure) = await replica.EndCutAsync(request.Id, deadline);
            return new CutReply { Failure = failure, Whole = isWhole };
        }

        var (state, why) = await replica.BeginCutAsync(request.Id, deadline);
        if (state is null) return new CutReply { Failure = why };
        if (replica.IsRestoring) return new CutReply { Failure = RestoreSteps.Unfinished() };
        if (_state.HashesOf(replica) != new HashRange(request.FirstHash, request.LastHash)) return new CutReply { Failure = HasOtherHashes(replica) };
        Forget(key);
        _taken[key] = new CheckpointReader(state, _time.GetTimestamp());
        return new CutReply { Address = _state.Address, Capability = _state.Members.Capability };
    }

    async ValueTask<CutReply> ArchiveAsync(CutRequest request, PartitionReplica replica, CancellationToken deadline)
    {
        if (!_options.TracksChanges) return Rejected(ErrorCode.InvalidArgument, $"the node at {_state.Address} lacks the setting BackupTo");
        if (replica.HasEnded || _state.HashesOf(replica) != new HashRange(request.FirstHash, request.LastHash))
            return new CutReply { Failure = HasOtherHashes(replica) };
        if (request.Step == CutStep.Probe)
            return new CutReply { Address = _state.Address, HasData = !replica.Group.Status.LeaderReady || !replica.Mark.Equals(request.Since) };
        if (request.Step == CutStep.Hold)
            return replica.TryPauseWrites(request.Id, TimeSpan.FromMilliseconds(request.HoldMs))
                ? new CutReply()
                : Rejected(ErrorCode.Conflict, "another backup is taking a checkpoint");

        var (reply, layer) = await replica.CaptureLayerAsync(request, deadline);
        if (layer is null) return reply;
        Forget((request.Id, request.Partition));
        _taken[(request.Id, request.Partition)] = new CheckpointReader(layer, _time.GetTimestamp()) { IsSingleThreaded = replica.IsSingleThreaded };
        return reply;

        static CutReply Rejected(ErrorCode code, string message) => new() { Failure = Failures.NotExecuted(code, message) };
    }

    async ValueTask<CutReply> InspectAsync(HashRange range, PartitionReplica replica, CancellationToken deadline)
    {
        var (state, failure) = await replica.ReadAsync(
            machine => (Layer: machine.CaptureLayer(since: null), machine.RestoreStep, Tables: machine.Tables.ToArray()), deadline);
        if (failure is not null) return new CutReply { Failure = failure };
        using var layer = state.Layer;
        if (!Owns(replica, range)) return new CutReply { Failure = HasOtherHashes(replica) };
        var hasData = layer.Records.Any(record => record.Section is ArchiveSection.Keys or ArchiveSection.Grains or ArchiveSection.Tables);
        var step = state.RestoreStep?.Clone();
        // After a merge, only a part of the range may have received the last step.
        step?.IsLast &= RestoreSteps.Remaining(step, step, range).Count == 0;
        return new CutReply { HasData = hasData, Restore = step, Tables = { state.Tables } };
    }

    async ValueTask<ImportReply> ImportAsync(ImportRequest request)
    {
        if (request.Session is { } session && RequestValidation.Check(session) is { } invalid) return new ImportReply { Failure = invalid };
        if ((RequestValidation.CheckPiece(request.Piece) ?? NumberFloors.Check(request.Highest)) is { } wrong)
            return new ImportReply { Failure = wrong };

        // A full node must accept the steps that empty it.
        var frees = request is { Erasure: not null } or { Step.Replaces: true, Highest: not null } or { Releases: true };
        var admission = Admit(request.Partition, needsMemory: !frees);
        if (admission.IsRejected) return new ImportReply { Failure = admission.Failure };
        if (request.Step is null) return new ImportReply { Failure = OldClients.Rejection("the step of its restore") };
        var replica = admission.Replica;
        var range = new HashRange(request.FirstHash, request.LastHash);
        if (!Owns(replica, range)) return new ImportReply { Failure = HasOtherHashes(replica) };
        var deadline = _dispatcher.Deadline(_options.RequestTimeout);
        var (clock, noClock) = await replica.Clock.ReadAsync(deadline);
        if (noClock is not null) return new ImportReply { Failure = noClock };
        var clockMs = request.Piece.Leases.Count > 0 || request.Piece.Items.Any(i => i.ExpiresMs > 0) ? clock.Ms : 0;
        var import = new ImportState { Piece = request.Piece, FirstHash = range.First, LastHash = range.Last, Floor = FloorOf(request, replica) };
        (import.Step, import.Erasure) = (request.Step, request.Erasure);
        var command = Commands.Import(import, request.Session, StableHash.Of(request.Piece.ToByteArray()), replica.NowMs, clockMs);
        var (reply, failure, _) = await replica.ProposeStampedAsync(command, clock, deadline);
        return new ImportReply { Failure = reply?.Failure ?? failure, HasMore = reply?.Found == true };
    }

    /// <summary>A restore without data sends no highest numbers, so a partition that has no floor yet takes one from the clock alone.</summary>
    static NumberFloor? FloorOf(ImportRequest request, PartitionReplica replica) =>
        request.Highest is not null || replica.VersionFloor == 0 ? NumberFloors.Above(request.Highest ?? new NumberFloor(), replica.NowMs) : null;

    bool Owns(PartitionReplica replica, HashRange range) =>
        _state.HashesOf(replica) is { } own && own.Contains(range.First) && own.Contains(range.Last);

    AdmissionResult Admit(uint partition, bool needsMemory = false, bool isForRestore = true) =>
        _dispatcher.Admit(RequestTarget.OfId(partition) with { IsForRestore = isForRestore }, needsMemory: needsMemory);

    static Failure HasOtherHashes(PartitionReplica replica) =>
        Failures.NotExecuted(ErrorCode.WrongPartition, $"partition {replica.Partition.Id} has been split or merged since the request was routed");

    static Failure NoCheckpoint(CutRequest request) => Failures.NotExecuted(
        ErrorCode.NotFound, $"this node has no backup checkpoint {request.Id:x} of partition {request.Partition}; start the backup again");

    void Sweep()
    {
        foreach (var (key, reader) in _taken)
            if (_time.GetElapsedTime(reader.LastUsed) > Kept) Forget(key);
    }

    void Forget((ulong Id, uint Partition) key)
    {
        if (_taken.TryRemove(key, out var reader)) reader.Dispose();
    }
}
