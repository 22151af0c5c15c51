using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Keyspace.Batching;

/// <summary>Confirms the reads that are ready for a partition together. Each confirmation begins after all of its reads have arrived.</summary>
sealed class ReadRounds(PartitionReplica replica, PartitionStateMachine machine) : RoundQueue<ReadRounds.IRead>(replica.Starter)
{
    public interface IRead
    {
        /// <summary>Reads the state, on the thread that applies entries.</summary>
        void Run(PartitionStateMachine machine);

        void Finish(in ReadResult<bool> confirmation);

        void Throw(Exception error);
    }

    protected override Task Send(List<IRead> round) => replica.Group.ReadAsync(
        _ =>
        {
            foreach (var read in round) read.Run(machine);
            return true;
        },
        CancellationToken.None);

    protected override void Complete(List<IRead> round, Task ended)
    {
        foreach (var read in round)
        {
            if (ended is Task<ReadResult<bool>> { IsCompletedSuccessfully: true } confirmation) read.Finish(confirmation.Result);
            else read.Throw(ended.Exception?.InnerException ?? new TaskCanceledException(ended));
        }
    }

    public sealed class Read<T>(PartitionReplica replica, string key, Func<PartitionStateMachine, T> read, long? began, bool continuesInline)
        : QueuedRequest<(T? Value, Failure? Failure)>(continuesInline), IRead
    {
        (T? Value, Failure? Failure) _result;
        Exception? _error;

        public void Run(PartitionStateMachine machine)
        {
            try
            {
                if (TrySend()) _result = replica.Serves(key, hash: null) ? (read(machine), null) : (default, replica.NotServed());
            }
            catch (Exception e)
            {
                // The exception comes from the caller's delegate, so it must not fail the other reads.
                _error = e;
            }
        }

        public void Finish(in ReadResult<bool> confirmation)
        {
            if (_error is not null) Throw(_error);
            else Complete(confirmation.Ok ? _result : (default, PartitionReplica.Rejection(confirmation.Error, confirmation.Message)));
        }

        protected override (T? Value, Failure? Failure) Expired(bool wasSent) => (default, replica.NotConfirmed());

        protected override void Release() => replica.EndRead(began);
    }
}
