using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Clocks;

/// <summary>
/// Sets back the time of the partitions that this node leads. Only an operator starts it, because a partition that is ahead looks the same as clocks
/// that are behind, and following those would expire data early. An interrupted reset can be retried.
/// </summary>
static class TimeReset
{
    const int RemindersPerEntry = 256;

    /// <exception cref="MembershipException">The cluster's time is unknown, or a partition did not commit.</exception>
    public static async Task<PartitionTimeReset> RunAsync(KeyspaceState state, ClusterClock clock, CancellationToken ct)
    {
        ThrowIfFailed(state.Unready());
        if (await clock.NowMsAsync(ct) is null)
            ThrowIfFailed(Failures.NotExecuted(ErrorCode.NoQuorum, "no majority of the clocks agrees; correct the clocks first"));
        var result = new PartitionTimeReset();
        foreach (var replica in state.Led.Select(led => state.Replica(led.Partition.Group)).OfType<PartitionReplica>())
        {
            await MoveRemindersAsync(replica, ct);
            var wasAhead = false;
            while (await CommitAsync(replica, new PartitionCommand { ResetTime = true, TimeMs = replica.NowMs }.ToByteString(), ct)) wasAhead = true;
            (wasAhead ? result.Reset : result.Correct).Add(replica.Partition.Id);
        }

        return result;
    }

    /// <summary>This comes first, because only the partition's wrong time identifies the reminders.</summary>
    static async Task MoveRemindersAsync(PartitionReplica replica, CancellationToken ct)
    {
        var (captured, failure) = await replica.ReadAsync(machine => machine.Part<GrainStatePart>().CaptureRows(), ct);
        ThrowIfFailed(failure);
        using var rows = captured!;
        var wrongMs = replica.TimeMs;
        var nowMs = replica.NowMs;
        if (!PartitionTime.IsAhead(wrongMs, nowMs)) return;
        await Task.Yield(); // The read may have completed on the replica's thread.
        foreach (var moves in PostponedReminders.Find(rows, wrongMs, nowMs).Chunk(RemindersPerEntry))
        {
            var command = new GrainCommand { Progress = new EffectsProgress { Moved = { moves } } };
            await CommitAsync(replica, Commands.Of(GrainStatePart.PartName, command.ToByteString(), null, 0, nowMs), ct);
        }
    }

    static async Task<bool> CommitAsync(PartitionReplica replica, ByteString command, CancellationToken ct)
    {
        var (reply, failure, _) = await replica.ProposeWithIndexAsync(command, ct);
        ThrowIfFailed(failure);
        return reply is { Found: true };
    }

    static void ThrowIfFailed(Failure? failure)
    {
        if (failure is not null) throw new MembershipException(failure);
    }
}
