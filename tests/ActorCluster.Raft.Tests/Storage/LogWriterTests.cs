using System.Collections.Concurrent;
using ActorCluster.Raft.Storage;
using ActorCluster.Simulation.Disk;
using static ActorCluster.Raft.Tests.Storage.StorageTestData;

namespace ActorCluster.Raft.Tests.Storage;

/// <summary>Tests group commit: a write is reported as durable only when it is, and one sync covers all waiting writes.</summary>
public class LogWriterTests
{
    static readonly TimeSpan Hang = TimeSpan.FromSeconds(30); // Only a broken writer takes this long.
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    [Fact]
    public async Task Completions_come_in_order_and_only_after_the_sync()
    {
        var log = new HeldLog();
        using var writer = new LogWriter(log);
        var durable = new ConcurrentQueue<int>();
        var done = Completion();
        log.HoldSyncs();
        writer.Submit(Create(G1), () => durable.Enqueue(0));
        await log.SyncReached.WaitAsync(Hang);
        for (var i = 1; i <= 100; i++)
        {
            var n = i;
            writer.Submit(Append(G1, Entries((ulong)n, (ulong)n, 1)), () =>
            {
                durable.Enqueue(n);
                if (n == 100) done.SetResult();
            });
        }
        Assert.Empty(durable);
        Assert.True(writer.QueuedBytes > 0);

        log.LetSyncsGo();
        await done.Task.WaitAsync(Hang);
        Assert.Equal(Enumerable.Range(0, 101), durable);
        // The first write is a batch of its own, followed by all writes that accumulated in the meantime.
        Assert.Equal([1, 100], log.Batches);
        Assert.Equal(2, log.Syncs);
    }

    [Fact]
    public async Task It_reports_how_long_writes_have_waited_without_progress()
    {
        var (log, time) = (new HeldLog(), new ManualTime());
        using var writer = new LogWriter(log, time: time);
        time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal(TimeSpan.Zero, writer.StalledFor); // no writes are waiting

        log.HoldSyncs();
        var done = Completion();
        writer.Submit(Create(G1), () => { });
        await log.SyncReached.WaitAsync(Hang);
        time.Advance(TimeSpan.FromSeconds(2));
        writer.Submit(Append(G1, Entries(1, 1, 1)), done.SetResult);
        time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(TimeSpan.FromSeconds(5), writer.StalledFor);

        log.LetSyncsGo();
        await done.Task.WaitAsync(Hang);
        time.Advance(TimeSpan.FromSeconds(7));
        Assert.Equal(TimeSpan.Zero, writer.StalledFor);
    }

    [Fact]
    public async Task A3_A_single_write_is_reported_only_once_the_disk_has_it()
    {
        var disk = new SimDisk(new Xoshiro256(1));
        using var writer = new LogWriter(NodeLog.Open(disk, StorageTestData.Directory));
        var durable = Completion();
        writer.Submit(Create(G1, Entries(1, 3, 1)), durable.SetResult);
        await durable.Task.WaitAsync(Hang);
        writer.Dispose();
        disk.Crash();
        using var log = NodeLog.Open(disk, StorageTestData.Directory);
        Assert.Equal(3, log.Recovered.Single().Entries.Count);
    }

    [Fact]
    public async Task A_failed_sync_is_final_and_no_write_is_reported_as_durable()
    {
        var disk = new SimDisk(new Xoshiro256(1));
        var log = NodeLog.Open(disk, StorageTestData.Directory);
        using var writer = new LogWriter(log);
        var created = Completion();
        writer.Submit(Create(G1), created.SetResult);
        await created.Task.WaitAsync(Hang);

        disk.FailSyncAfter = 0;
        var told = 0;
        writer.Submit(Append(G1, Entries(1, 1, 1)), () => told++);
        var error = await Assert.ThrowsAsync<IOException>(() => writer.Failed.WaitAsync(Hang));
        Assert.Contains("failed to sync", error.Message, StringComparison.Ordinal);
        writer.Submit(Append(G1, Entries(2, 2, 1)), () => told++);
        writer.Dispose();
        Assert.Equal(0, told);
    }

    [Fact]
    public async Task Stopping_makes_durable_what_is_queued()
    {
        var log = new HeldLog();
        var writer = new LogWriter(log);
        log.HoldSyncs();
        var told = 0;
        writer.Submit(Create(G1), () => told++);
        await log.SyncReached.WaitAsync(Hang);
        writer.Submit(Append(G1, Entries(1, 1, 1)), () => told++);
        log.LetSyncsGo();
        writer.Dispose();
        Assert.Equal(2, told);
        Assert.True(log.IsSealed);
        Assert.True(log.IsDisposed);
    }

    /// <summary>Each group had accepted its maximum before the writer reported that it was full.</summary>
    [Fact]
    public async Task Many_groups_can_all_submit_the_writes_that_they_accepted()
    {
        var log = new HeldLog();
        using var writer = new LogWriter(log, new LogWriterOptions(CongestedBytes: 2_000, MaxQueuedBytes: 4_000) { MostTakenBytes = 1_000 });
        log.HoldSyncs();
        writer.Submit(Create(G1), () => { });
        await log.SyncReached.WaitAsync(Hang);
        for (ulong group = 2; group < 300; group++) writer.Submit(Create(new(group), Entries(1, 1, 1, payloadChars: 500)), () => { });
        Assert.True(writer.IsFull);
        Assert.InRange(writer.QueuedBytes, 100_000, 300_000);
        log.LetSyncsGo();
    }

    [Fact]
    public async Task B8_A_stalled_disk_shows_as_congestion_and_the_queue_is_bounded()
    {
        var log = new HeldLog();
        using var writer = new LogWriter(log, new LogWriterOptions(CongestedBytes: 2_000, MaxQueuedBytes: 4_000) { MostTakenBytes = 1_000 });
        log.HoldSyncs();
        writer.Submit(Create(G1), () => { });
        await log.SyncReached.WaitAsync(Hang);
        Assert.False(writer.IsCongested);
        ulong index = 0;
        while (!writer.IsCongested) writer.Submit(Append(G1, Entries(++index, index, 1)), () => { });
        Assert.Throws<InvariantViolationException>(() =>
        {
            for (var i = 0; i < 100; i++) writer.Submit(Append(G1, Entries(++index, index, 1)), () => { });
        });
        Assert.InRange(writer.QueuedBytes, 2_000, 4_000);
        log.LetSyncsGo();
    }

    [Fact]
    public async Task A_long_queue_goes_in_bounded_batches_before_one_sync()
    {
        var log = new HeldLog();
        using var writer = new LogWriter(log, new LogWriterOptions(MaxBatchBytes: 1_000));
        log.HoldSyncs();
        writer.Submit(Create(G1), () => { });
        await log.SyncReached.WaitAsync(Hang);
        var done = Completion();
        for (ulong i = 1; i <= 50; i++) writer.Submit(Append(G1, Entries(i, i, 1)), i == 50 ? done.SetResult : () => { });
        log.LetSyncsGo();
        await done.Task.WaitAsync(Hang);
        Assert.Equal(51, log.Batches.Sum());
        Assert.True(log.Batches.Count > 5);
        Assert.Equal(2, log.Syncs);
    }

    [Fact]
    public async Task Under_load_a_batch_yields_to_other_threads_while_they_submit_writes()
    {
        var log = new HeldLog();
        var others = new BlockingCollection<IThreadPoolWorkItem>();
        using var writer = new LogWriter(log) { QueueBehindOthers = others.Add, MostGathering = Hang };
        await WriteTogetherAsync(writer, log, writes: 4);

        // The fourth write completes the batch.
        var four = Completion();
        writer.Submit(Append(G1, Entries(5, 5, 1)), () => { });
        writer.Submit(Append(G1, Entries(6, 6, 1)), () => { });
        Assert.True(others.TryTake(out var look, Hang));
        writer.Submit(Append(G1, Entries(7, 7, 1)), () => { });
        look.Execute();
        Assert.True(others.TryTake(out look, Hang));
        writer.Submit(Append(G1, Entries(8, 8, 1)), four.SetResult);
        look.Execute();
        await four.Task.WaitAsync(Hang);
        Assert.Equal([1, 4, 4], log.Batches);

        // No other write arrives, so this one is a batch of its own.
        var alone = Completion();
        writer.Submit(Append(G1, Entries(9, 9, 1)), alone.SetResult);
        Assert.True(others.TryTake(out look, Hang));
        look.Execute();
        await alone.Task.WaitAsync(Hang);
        Assert.Equal([1, 4, 4, 1], log.Batches);
        Assert.Empty(others);
    }

    [Fact]
    public async Task Writes_that_trickle_in_delay_no_write_for_long()
    {
        var log = new HeldLog();
        var others = new BlockingCollection<IThreadPoolWorkItem>();
        using var writer = new LogWriter(log) { QueueBehindOthers = others.Add, MostGathering = Hang };
        await WriteTogetherAsync(writer, log, writes: 100);
        var first = Completion();
        writer.Submit(Append(G1, Entries(101, 101, 1)), first.SetResult);
        for (ulong i = 102; i <= 105; i++)
        {
            Assert.True(others.TryTake(out var look, Hang));
            writer.Submit(Append(G1, Entries(i, i, 1)), () => { });
            look.Execute();
        }

        await first.Task.WaitAsync(Hang);
        Assert.Equal([1, 100, 5], log.Batches);
    }

    [Fact]
    public async Task A_blocked_thread_pool_does_not_block_the_log()
    {
        var log = new HeldLog();
        var never = new BlockingCollection<IThreadPoolWorkItem>();
        using var writer = new LogWriter(log) { QueueBehindOthers = never.Add };
        await WriteTogetherAsync(writer, log, writes: 4);
        for (ulong i = 5; i <= 6; i++)
        {
            var durable = Completion();
            writer.Submit(Append(G1, Entries(i, i, 1)), durable.SetResult);
            await durable.Task.WaitAsync(Hang);
        }

        Assert.Single(never);
    }

    [Fact]
    public async Task A_stopping_writer_no_longer_yields()
    {
        var log = new HeldLog();
        var others = new BlockingCollection<IThreadPoolWorkItem>();
        var writer = new LogWriter(log) { QueueBehindOthers = others.Add, MostGathering = Hang };
        await WriteTogetherAsync(writer, log, writes: 2);
        var last = Completion();
        writer.Submit(Append(G1, Entries(3, 3, 1)), last.SetResult);
        Assert.True(others.TryTake(out var look, Hang));
        await Task.Run(writer.Dispose).WaitAsync(Hang);
        await last.Task.WaitAsync(Hang);
        look.Execute(); // runs after the writer has stopped
        Assert.Equal([1, 2, 1], log.Batches);
    }

    [Fact]
    public async Task Writes_that_arrive_while_other_threads_use_the_processor_join_the_batch()
    {
        var log = new HeldLog();
        Action? other = null;
        using var writer = new LogWriter(log, time: new ManualTime()) { OfferProcessor = () => Interlocked.Exchange(ref other, null)?.Invoke() };
        await WriteTogetherAsync(writer, log, writes: 2);
        var second = Completion();
        other = () => writer.Submit(Append(G1, Entries(4, 4, 1)), second.SetResult);

        writer.Submit(Append(G1, Entries(3, 3, 1)), () => { });

        await second.Task.WaitAsync(Hang);
        Assert.Equal([1, 2, 2], log.Batches);
    }

    [Fact]
    public async Task Threads_that_keep_the_processor_delay_only_a_share_of_the_batches()
    {
        const int Batches = 40;
        var (log, time) = (new HeldLog(), new ManualTime());
        var began = time.GetTimestamp();
        ulong index = 2;
        using var writer = new LogWriter(log, time: time) { OfferProcessor = () => time.Advance(TimeSpan.FromMilliseconds(10)) };
        await WriteTogetherAsync(writer, log, writes: 2);

        // The writes of each batch are submitted on the writer's thread, so they always arrive together.
        var last = Completion();
        writer.Submit(Append(G1, Entries(++index, index, 1)), SubmitPair);
        await last.Task.WaitAsync(Hang);

        Assert.InRange(time.GetElapsedTime(began), Batches * writer.MostGathering / 2, (Batches + 10) * writer.MostGathering);

        void SubmitPair()
        {
            writer.Submit(Append(G1, Entries(++index, index, 1)), () => { });
            writer.Submit(Append(G1, Entries(++index, index, 1)), index < 2 * Batches ? SubmitPair : last.SetResult);
        }
    }

    [Fact]
    public async Task A_single_writer_is_never_delayed()
    {
        var log = new HeldLog();
        var others = new BlockingCollection<IThreadPoolWorkItem>();
        var options = new LogWriterOptions { SyncInterval = Interval };
        var offers = 0;
        using var writer = new LogWriter(log, options, new ManualTime())
        {
            QueueBehindOthers = others.Add,
            OfferProcessor = () => offers++,
            MostGathering = Hang,
        };
        for (ulong i = 1; i <= 20; i++)
        {
            var durable = Completion();
            writer.Submit(Append(G1, Entries(i, i, 1)), durable.SetResult);
            await durable.Task.WaitAsync(Hang);
        }

        Assert.All(log.Batches, count => Assert.Equal(1, count));
        Assert.Equal((20, 0), (log.Syncs, offers));
        Assert.Empty(others);
    }

    [Fact]
    public async Task Concurrent_writes_wait_for_the_sync_interval()
    {
        var (log, time) = (new HeldLog(), new ManualTime());
        using var writer = await RestingWriterAsync(log, time);
        var durable = Completion();
        writer.Submit(Append(G1, Entries(3, 3, 1)), () => { });
        time.Advance(Interval / 2);
        writer.Submit(Append(G1, Entries(4, 4, 1)), () => { });
        writer.Submit(Append(G1, Entries(5, 5, 1)), durable.SetResult);
        Assert.True(writer.IsResting);
        time.Advance(Interval / 2);
        await durable.Task.WaitAsync(Hang);
        Assert.Equal([1, 2, 3], log.Batches);
    }

    [Fact]
    public async Task A_full_batch_does_not_wait_for_the_sync_interval()
    {
        using var writer = await RestingWriterAsync(new HeldLog(), new ManualTime());
        var durable = Completion();
        writer.Submit(Append(G1, Entries(3, 1000, 1)), durable.SetResult);
        await durable.Task.WaitAsync(Hang);
    }

    [Fact]
    public async Task A_writer_that_stops_does_not_wait_for_the_sync_interval()
    {
        var writer = await RestingWriterAsync(new HeldLog(), new ManualTime());
        var durable = Completion();
        writer.Submit(Append(G1, Entries(3, 3, 1)), durable.SetResult);
        await Task.Run(writer.Dispose).WaitAsync(Hang);
        Assert.True(durable.Task.IsCompleted);
    }

    /// <summary>Returns a writer that has just written a batch of two and is waiting on a frozen clock.</summary>
    static async Task<LogWriter> RestingWriterAsync(HeldLog log, ManualTime time)
    {
        var writer = new LogWriter(log, new LogWriterOptions(MaxBatchBytes: 10_000) { SyncInterval = Interval }, time);
        await WriteTogetherAsync(writer, log, writes: 2);
        Assert.True(SpinWait.SpinUntil(() => writer.IsResting, Hang));
        return writer;
    }

    /// <summary>Submits a single write, and then the given number of writes as one batch.</summary>
    static async Task WriteTogetherAsync(LogWriter writer, HeldLog log, int writes)
    {
        log.HoldSyncs();
        writer.Submit(Create(G1), () => { });
        await log.SyncReached.WaitAsync(Hang);
        var all = Completion();
        for (var i = 1; i <= writes; i++) writer.Submit(Append(G1, Entries((ulong)i, (ulong)i, 1)), i == writes ? all.SetResult : () => { });
        log.LetSyncsGo();
        await all.Task.WaitAsync(Hang);
    }

    /// <summary>Creates a completion source with asynchronous continuations, so that the test does not continue on the writer's thread.</summary>
    static TaskCompletionSource Completion() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>A log whose syncs can be blocked, to observe what the writer does in the meantime.</summary>
    sealed class HeldLog : INodeLog
    {
        readonly TaskCompletionSource _syncReached = Completion();
        readonly ManualResetEventSlim _open = new(initialState: true);

        public List<int> Batches { get; } = [];

        public int Syncs { get; private set; }

        public bool IsSealed { get; private set; }

        public bool IsDisposed { get; private set; }

        public Task SyncReached => _syncReached.Task;

        public IReadOnlyList<RecoveredGroup> Recovered => [];

        public long SizeBytes => 0;

        public void HoldSyncs() => _open.Reset();

        public void LetSyncsGo() => _open.Set();

        public void Append(IReadOnlyList<LogWrite> batch) => Batches.Add(batch.Count);

        public void Sync()
        {
            _syncReached.TrySetResult();
            _open.Wait(Hang);
            Syncs++;
        }

        public void Seal() => IsSealed = true;

        public void Dispose() => IsDisposed = true;
    }
}
