using ActorCluster.Calls.Queries;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Queries;

/// <summary>
/// Captures linearizable snapshots of the other partitions of a request. Their reads start together, so they share their confirmations. A selective
/// query finds nothing in most partitions, so a snapshot costs one small object and no task.
/// </summary>
sealed class PartitionSnapshots : IDisposable
{
    readonly GrainQueryRequest _request;
    readonly GrainIndexDefinition? _index;
    readonly IRowView?[] _rows;
    readonly TaskCompletionSource _captured;
    int _waiting = 1;

    /// <param name="request">The request.</param>
    /// <param name="index">The index that the query reads, or null.</param>
    /// <param name="continuations">How the waiting caller resumes.</param>
    public PartitionSnapshots(GrainQueryRequest request, GrainIndexDefinition? index, TaskCreationOptions continuations) =>
        (_request, _index, _rows, _captured) = (request, index, new IRowView?[request.OtherPartitions.Count], new(continuations));

    /// <summary>
    /// Gets the rows of a partition, or null if it needs more than a snapshot: it is unavailable, has locked grains, or has not built the index.
    /// </summary>
    public IRowView? this[int other] => _rows[other];

    public Task CaptureAsync(RequestDispatcher dispatcher, CancellationToken deadline)
    {
        for (var other = 0; other < _rows.Length; other++)
        {
            var admission = dispatcher.Admit(RequestTarget.OfId(_request.OtherPartitions[other]), anyReplica: true);
            if (admission.IsRejected) continue;
            Interlocked.Increment(ref _waiting);
            admission.Replica.Read(new Capture(this, other, admission.Replica), deadline);
        }

        EndOne();
        return _captured.Task;
    }

    public void Dispose()
    {
        foreach (var rows in _rows) rows?.Dispose();
    }

    void Take(int other, PartitionStateMachine machine)
    {
        var (part, range, (first, last)) = (machine.Part<GrainStatePart>(), machine.Place.Range, QueryRequests.HashesOf(_request, other));
        if (range.Contains(first) && range.Contains(last) && !part.Locks.HasAny && (_index is null || part.Indexes.IsReady(_index)))
            _rows[other] = part.CaptureRows();
    }

    void EndOne()
    {
        if (Interlocked.Decrement(ref _waiting) == 0) _captured.SetResult();
    }

    sealed class Capture(PartitionSnapshots snapshots, int other, PartitionReplica replica) : KeyRead(replica)
    {
        public override string? Key => null;

        protected override void Read(PartitionStateMachine machine) => snapshots.Take(other, machine);

        /// <summary>A partition without a snapshot is read again, and that read reports the failure.</summary>
        protected override void Complete(Failure? failure, Exception? error, bool mayRunInline) => snapshots.EndOne();
    }
}
