using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Keyspace;

// The steps of a continuous backup's checkpoint. docs/internals/backups.md explains why the result is consistent.
sealed partial class PartitionReplica
{
    /// <summary>Gets the identity of the applied state. It is exact only on the thread that applies entries.</summary>
    internal ArchiveMark Mark => new() { Group = partition.Group.Value, Generation = machine.Place.EpochGeneration, Index = machine.AppliedIndex };

    internal bool TryPauseWrites(ulong checkpoint, TimeSpan longest) => _gate.TryClose(checkpoint, group.Status.Term, longest, IsSingleThreaded);

    internal void ResumeWrites(ulong checkpoint) => _gate.Release(checkpoint);

    internal void MarkArchived(ArchiveMark mark)
    {
        if (mark.Generation == machine.Place.EpochGeneration) machine.Journal?.MarkArchived(mark.Index);
    }

    /// <summary>Captures the changes since a state with a linearizable read, and resumes writes.</summary>
    /// <returns>The reply, and the layer unless the capture failed or nothing has changed.</returns>
    internal async ValueTask<(CutReply Reply, CapturedLayer? Layer)> CaptureLayerAsync(CutRequest request, CancellationToken ct)
    {
        // The read bypasses the limit of requests in flight, which the paused writes may have reached.
        try
        {
            var read = await group.ReadAsync(_ => CaptureLayer(request), ct);
            return read.Ok ? read.Value : (new CutReply { Failure = Rejection(read.Error, read.Message) }, null);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return (new CutReply { Failure = NotConfirmed() }, null);
        }
        finally
        {
            ResumeWrites(request.Id);
        }
    }

    (CutReply Reply, CapturedLayer? Layer) CaptureLayer(CutRequest request)
    {
        var (checkpoint, since) = (request.Id, request.Since);
        if (!Serves(key: null, hash: null)) return (new CutReply { Failure = NotServed() }, null);
        // The leader of a later term has not paused its writes.
        if (_gate.Release(checkpoint) != machine.AppliedTerm)
            return (new CutReply { Failure = Failures.NotExecuted(ErrorCode.Conflict, "writes resumed before the checkpoint was complete") }, null);
        if (machine.RestoreStep is { IsLast: false })
            return (new CutReply { Failure = Failures.NotExecuted(ErrorCode.Conflict, "a restore has not finished; wait or resume it") }, null);
        var mark = Mark;
        var continues = since?.Group == mark.Group && since.Generation == mark.Generation;
        var layer = mark.Equals(since) ? null : machine.CaptureLayer(continues ? since!.Index : null);
        var reply = new CutReply { Mark = mark, HasData = layer is not null, IsBase = layer is { IsBase: true }, Version = machine.Version };
        if (request.HasErasuresAfter) reply.Erasures.Add(machine.ErasuresAfter(request.ErasuresAfter));
        return (reply, layer);
    }
}
