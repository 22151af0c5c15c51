using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Raft.Tests.Actors;

public sealed class FullLogTests
{
    /// <summary>A follower's hung disk must not exhaust its node's memory, so the follower drops appends as if they were lost.</summary>
    [Fact]
    public async Task G9_A_follower_whose_log_is_full_accepts_no_entries_until_its_disk_makes_progress()
    {
        await using var cluster = new TestCluster(3);
        await cluster.StartNodeAsync(1);
        await cluster.StartNodeAsync(2);
        for (var i = 0; i < 5; i++) Assert.Equal(ProposalOutcome.Committed, (await cluster.WriteAsync($"before-{i}")).Outcome);

        FullLog? log = null;
        var follower = await cluster.StartNodeAsync(3, writer => log = new FullLog(writer) { IsFull = true });
        await log!.RefusedTwice.WaitAsync(TestCluster.Soon()); // the second check implies that the first append was fully processed
        Assert.Equal(0ul, follower.Replica.Status.LastIndex);

        log.IsFull = false;
        Assert.Equal(5, (await follower.ReadAsync()).Count);
    }

    /// <summary>
    /// The log reports congestion based on what was submitted, so a group that accepted a whole burst before submitting would never see it.
    /// </summary>
    [Fact]
    public async Task G9_A_burst_of_large_proposals_goes_to_the_log_in_parts()
    {
        const int size = 100_000;
        MeasuredLog? log = null;
        await using var cluster = new TestCluster(1);
        var node = await cluster.StartNodeAsync(1, writer => log = new MeasuredLog(writer));
        await cluster.LeaderAsync();

        // The proposals queue up while the replica is blocked in a read.
        var busy = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var goOn = new ManualResetEventSlim();
        var read = node.Replica.ReadAsync(
            _ =>
            {
                busy.SetResult();
                return goOn.Wait(TimeSpan.FromSeconds(60));
            },
            TestCluster.Soon());
        await busy.Task.WaitAsync(TestCluster.Soon());
        var word = ByteString.CopyFromUtf8(new string('x', size));
        var burst = Enumerable.Range(0, 50).Select(_ => node.Replica.ReplicateAsync(word, TestCluster.Soon())).ToArray();
        goOn.Set();

        Assert.True((await read).Value);
        Assert.All(await Task.WhenAll(burst), result => Assert.Equal(ProposalOutcome.Committed, result.Outcome));
        Assert.InRange(log!.Largest, RaftLimits.TakenBytes, RaftLimits.TakenBytes + size);
    }

    sealed class MeasuredLog(ILogWriter inner) : ILogWriter
    {
        /// <summary>Gets the payload size of the largest write.</summary>
        public long Largest { get; private set; }

        public Task Failed => inner.Failed;

        public void Submit(LogWrite write, Action onDurable)
        {
            Largest = Math.Max(Largest, write.Entries.Sum((Entry entry) => (long)entry.Payload.Length));
            inner.Submit(write, onDurable);
        }
    }

    sealed class FullLog(ILogWriter inner) : ILogWriter
    {
        readonly TaskCompletionSource _refusedTwice = new(TaskCreationOptions.RunContinuationsAsynchronously);
        volatile bool _full;
        int _asked;

        public Task RefusedTwice => _refusedTwice.Task;

        /// <summary>Gets or sets whether the log is full. The actor reads this for each append that carries entries.</summary>
        public bool IsFull
        {
            get
            {
                if (_full && Interlocked.Increment(ref _asked) == 2) _refusedTwice.TrySetResult();
                return _full;
            }
            set => _full = value;
        }

        public bool IsCongested => inner.IsCongested;

        public Task Failed => inner.Failed;

        public void Submit(LogWrite write, Action onDurable) => inner.Submit(write, onDurable);
    }
}
