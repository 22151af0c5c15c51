using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>Delays and counts the commits of one grain, as a slow disk or a busy machine does.</summary>
sealed class SlowCommits(string identity, TimeSpan delay)
{
    int _count;

    /// <summary>The log entries that the grain has proposed, duplicates included.</summary>
    public int Count => Volatile.Read(ref _count);

    public IReplicaGroup Wrap(IReplicaGroup group) => new Group(group, this);

    Task DelayAsync(ByteString command)
    {
        var turns = GroupDecorator.GrainCommandsOf(command).Count(turn => turn.Identity == identity);
        if (turns == 0) return Task.CompletedTask;
        Interlocked.Add(ref _count, turns);
        return Task.Delay(delay);
    }

    sealed class Group(IReplicaGroup inner, SlowCommits commits) : GroupDecorator(inner)
    {
        public override async Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct)
        {
            await commits.DelayAsync(command);
            return await base.ReplicateAsync(command, ct);
        }
    }
}
