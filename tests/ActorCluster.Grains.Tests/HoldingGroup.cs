using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>Holds one turn of a grain before it is appended to the log, as if its leader had been paused at that point.</summary>
sealed class Hold
{
    readonly TaskCompletionSource _taken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    int _isArmed = 1;

    /// <summary>A turn is held.</summary>
    public Task Taken => _taken.Task.WaitAsync(TestCluster.Soon());

    public void Release() => _released.SetResult();

    public IReplicaGroup Wrap(IReplicaGroup group) => new Group(group, this);

    async Task PassAsync(ByteString command)
    {
        if (!GroupDecorator.GrainCommandsOf(command).Any() || Interlocked.Exchange(ref _isArmed, 0) == 0) return;
        _taken.SetResult();
        await _released.Task;
    }

    sealed class Group(IReplicaGroup inner, Hold hold) : GroupDecorator(inner)
    {
        public override async Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct)
        {
            await hold.PassAsync(command);
            return await base.ReplicateAsync(command, CancellationToken.None);
        }
    }
}
