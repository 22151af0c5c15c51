using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

// The reads of one key or grain. They need no thread switch once they are confirmed, unless the replica is busy.
sealed partial class PartitionReplica
{
    /// <summary>The state, for a read that the group lets run.</summary>
    internal PartitionStateMachine Machine => machine;

    /// <summary>Runs a linearizable read of one key.</summary>
    internal ValueTask<(T? Value, Failure? Failure)> ReadSharedAsync<T>(
        string key, Func<PartitionStateMachine, T> read, bool continuesInline, CancellationToken ct)
    {
        var request = new AwaitedKeyRead<T>(this, key, read, continuesInline) { IsSingleThreaded = IsSingleThreaded };
        Read(request, ct);
        return request.Result;
    }

    /// <summary>Starts a read, which may end before this method returns.</summary>
    internal void Read(KeyRead read, CancellationToken ct)
    {
        if (TryReadNow(read)) return;

        // The read counts as in flight until it ends, even if it is rejected here.
        if (BeginRead(read) > options.MaxInFlightPerPartition) read.Fail(TooMany());
        else if (group is ReplicaGroup hosted) hosted.Read(read, ct);
        else _ = ReadThroughInterfaceAsync(read, ct);
    }

    /// <summary>Runs and ends a read on this thread. It returns false and does nothing if the read would have to wait.</summary>
    internal bool TryReadNow(KeyRead read)
    {
        if (Volatile.Read(ref _inFlight) >= options.MaxInFlightPerPartition) return false;
        using (var held = group.TryBeginRead(read))
        {
            if (held is null) return false;
            BeginRead(read);
            read.Run(machine, machine.AppliedIndex);
        }

        read.Resume(mayRunInline: true);
        return true;
    }

    /// <summary>Counts a read, and returns the number of requests in flight.</summary>
    int BeginRead(KeyRead read)
    {
        if (read.Key is { } key) Asked(key);
        Interlocked.Increment(ref _requests);
        read.Began = RequestMetrics.Begin(time);
        return Interlocked.Increment(ref _inFlight);
    }

    /// <summary>Adapts a read to any other implementation of the group, such as that of a simulation.</summary>
    async Task ReadThroughInterfaceAsync(KeyRead read, CancellationToken ct)
    {
        try
        {
            var result = await group.ReadAsync(RunRead, ct);
            if (!result.Ok) read.Refuse(result.Error, result.Leader, result.Message);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            read.Fail(NotConfirmed());
        }
        catch (Exception e)
        {
            read.Fail(Failures.NotExecuted(ErrorCode.Internal, $"{e.GetType()}: {e.Message}"));
        }

        read.Resume(mayRunInline: true);

        bool RunRead(Raft.IStateMachine state)
        {
            read.Run(state, state.AppliedIndex);
            return true;
        }
    }
}
