using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Snapshots;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>Tests snapshot transfers between real nodes over loopback, with faults injected in transit.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class SnapshotTransferTests
{
    const int Words = 300;
    const int WordBytes = 2000;

    static readonly RaftOptions Options = new()
    {
        SnapshotEntries = 100,
        KeepTailEntries = 5,
        Snapshots = new SnapshotOptions { ChunkBytes = 16 * 1024, Retry = TimeSpan.FromMilliseconds(20) },
    };

    [Fact]
    public async Task E7_An_interrupted_connection_loses_only_the_data_in_flight()
    {
        await using var world = await World.StartAsync(Options);
        world.OnWrite = (push, written) =>
        {
            if (push.Number == 1 && written > 300_000) throw new IOException("cut by the test");
        };

        var behind = await world.RestartBehindAsync();

        Assert.Equal(Words, (await behind.ReadAsync()).Count);
        Assert.Equal(2, world.Pushes.Count);
        var resumedAt = (await world.Pushes[1].AnswersAsync())[0].NextOffset;
        Assert.InRange(resumedAt, 100_000ul, 320_000ul);
        Assert.True(world.Pushes[1].Written < Words * WordBytes - 100_000, $"all of it was sent again: {world.Pushes[1].Written} bytes");
    }

    [Fact]
    public async Task An_unexpected_exception_fails_one_transfer_and_not_the_node()
    {
        await using var world = await World.StartAsync(Options);
        world.OnWrite = (push, _) =>
        {
            if (push.Number == 1) throw new InvalidOperationException("thrown by the test");
        };

        var behind = await world.RestartBehindAsync();

        Assert.Equal(Words, (await behind.ReadAsync()).Count);
        Assert.False(world.Leader.Host.Failed.IsCompleted);
    }

    [Fact]
    public async Task A_chunk_damaged_in_transit_is_rejected_and_resent()
    {
        await using var world = await World.StartAsync(Options);
        world.Damage = (push, frame, written) =>
        {
            if (push.Number == 1 && written is > 100_000 and < 120_000) frame[frame.Length / 2] ^= 1;
        };

        var behind = await world.RestartBehindAsync();

        Assert.Equal(await world.Leader.ReadAsync(), await behind.ReadAsync());
        Assert.Equal(SnapshotVerdict.Damaged, (await world.Pushes[0].AnswersAsync())[^1].Verdict);
    }

    [Fact]
    public async Task A_stalled_snapshot_transfer_causes_no_election_and_writes_continue()
    {
        await using var world = await World.StartAsync(Options, new InMemoryFileSystem());
        var term = world.Leader.Replica.Status.Term;
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        world.Hold = (_, written) =>
        {
            if (written < 200_000) return Task.CompletedTask;
            reached.TrySetResult();
            return release.Task;
        };

        var behind = await world.RestartBehindAsync();
        await reached.Task.WaitAsync(TestCluster.Soon());

        // Write for three times the maximum election timeout.
        var begun = TimeProvider.System.GetTimestamp();
        var written = 0;
        for (; TimeProvider.System.GetElapsedTime(begun) < 3 * 2 * Options.ElectionTicks * Options.Tick; written++)
            Assert.Equal(ProposalOutcome.Committed, (await world.Cluster.WriteAsync($"meanwhile-{written}")).Outcome);
        Assert.Equal((term, world.Leader.Uid), (behind.Replica.Status.Term, behind.Replica.Status.Leader));

        release.SetResult();
        Assert.Equal(Words + written, (await behind.ReadAsync()).Count);
        Assert.Equal((term, world.Leader.Uid), (behind.Replica.Status.Term, behind.Replica.Status.Leader));
    }

    [Fact]
    public async Task E8_Snapshots_back_to_back_are_installed_one_after_the_other()
    {
        await using var world = await World.StartAsync(Options);
        var behind = await world.RestartBehindAsync();
        var expected = Words;
        Assert.Equal(expected, (await behind.ReadAsync()).Count);
        var first = behind.Replica.Status.SnapshotIndex;
        for (var round = 0; round < 2; round++)
        {
            world.Cluster.Hide(behind);
            await world.WriteAsync(250, i => $"again-{i}");
            expected += 250;
            await world.CompactedBeyondAsync(behind.Replica.Status.LastIndex);
            world.Cluster.Show(behind);
            Assert.Equal(expected, (await behind.ReadAsync()).Count);
            Assert.True(behind.Replica.Status.SnapshotIndex > first, $"caught up without a snapshot: {behind.Replica.Status}");
            first = behind.Replica.Status.SnapshotIndex;
        }
    }

    /// <summary>The follower must catch up even though writes continue and the leader compacts its log during the transfer.</summary>
    [Fact]
    public async Task E7_A_follower_catches_up_while_writes_continue_and_the_leader_compacts()
    {
        await using var world = await World.StartAsync(Options with { Snapshots = Options.Snapshots with { BytesPerSecond = 1024 * 1024 } });
        using var stop = new CancellationTokenSource();
        var writing = Task.Run(async () =>
        {
            var written = 0;
            for (; !stop.IsCancellationRequested; written++)
                Assert.Equal(ProposalOutcome.Committed, (await world.Cluster.WriteAsync($"meanwhile-{written}")).Outcome);
            return written;
        });

        var behind = await world.RestartBehindAsync();
        await behind.ReadAsync();
        await stop.CancelAsync();
        var total = Words + await writing;

        Assert.Equal(total, (await behind.ReadAsync()).Count);
        Assert.NotEqual(0ul, behind.Replica.Status.SnapshotIndex);
    }

    /// <summary>The snapshot is restored in the background. Meanwhile, the replica keeps following but applies nothing, and reads wait.</summary>
    [Fact]
    public async Task E9_E10_While_a_snapshot_is_being_restored_nothing_is_applied_and_the_actor_is_free()
    {
        await using var world = await World.StartAsync(Options, new InMemoryFileSystem());
        using var go = new ManualResetEventSlim();
        var reading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        world.Cluster.Machine = uid => new WordList
        {
            Reading = () =>
            {
                reading.TrySetResult();
                go.Wait(TimeSpan.FromSeconds(60));
            },
        };

        var behind = await world.RestartBehindAsync();
        await reading.Task.WaitAsync(TestCluster.Soon());
        var applied = behind.Replica.Status.AppliedIndex;
        var waiting = behind.ReadAsync();
        for (var i = 0; i < 50; i++) Assert.Equal(ProposalOutcome.Committed, (await world.Cluster.WriteAsync($"meanwhile-{i}")).Outcome);
        var leader = world.Leader.Replica.Status;
        await behind.UntilAsync(s => s.CommitIndex >= leader.CommitIndex);

        Assert.Equal(applied, behind.Replica.Status.AppliedIndex);
        Assert.False(waiting.IsCompleted);
        Assert.Equal(world.Leader.Uid, behind.Replica.Status.Leader);

        go.Set();
        await waiting;
        Assert.Equal(await world.Leader.ReadAsync(), await behind.ReadAsync());
    }

    /// <summary>
    /// An offer in a term that its sender does not lead would make the follower accept the sender as that term's leader. The follower would then stop
    /// with an invariant violation when the real leader contacted it.
    /// </summary>
    [Fact]
    public async Task A_leader_deposed_during_a_transfer_stops_sending_and_offers_carry_only_terms_that_their_sender_led()
    {
        await using var world = await World.StartAsync(Options);
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        world.Hold = (push, written) =>
        {
            if (push.Number > 1 || written < 200_000) return Task.CompletedTask;
            reached.TrySetResult();
            return Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, push.Closed);
        };

        var behind = await world.RestartBehindAsync();
        await reached.Task.WaitAsync(TestCluster.Soon());
        var term = world.Leader.Replica.Status.Term;
        world.Leader.Post(new RaftMessage
        {
            Group = TestCluster.Group.Value,
            From = behind.Uid.Value,
            To = world.Leader.Uid.Value,
            Term = term + 1,
            AppendResponse = new AppendResponse { RejectedIndex = 1, ConflictIndex = 1 },
        });

        await world.Pushes[0].Ended.WaitAsync(TestCluster.Soon());
        Assert.Equal(Words, (await behind.ReadAsync()).Count);
        Assert.All(
            world.Pushes,
            push => Assert.Contains(push.Offer.Term, world.Cluster.Nodes.Single(n => n.Uid.Value == push.Offer.From).LedTerms.Keys));
        Assert.Equal(term, world.Pushes[0].Offer.Term);
    }

    /// <summary>Three nodes, one of which was down during several compactions. The test intercepts all snapshot transfers.</summary>
    sealed class World : IAsyncDisposable
    {
        readonly Lock _gate = new();
        readonly List<Push> _pushes = [];
        TestCluster.TestNode _behind = null!;

        public TestCluster Cluster { get; private set; } = null!;

        public TestCluster.TestNode Leader { get; private set; } = null!;

        public Action<Push, long> OnWrite { get; set; } = static (_, _) => { };

        public Action<Push, byte[], long> Damage { get; set; } = static (_, _, _) => { };

        public Func<Push, long, Task> Hold { get; set; } = static (_, _) => Task.CompletedTask;

        public IReadOnlyList<Push> Pushes
        {
            get
            {
                lock (_gate) return [.. _pushes];
            }
        }

        /// <summary>Starts the nodes. A test that expects a stable leader passes in-memory files, because a busy disk deposes leaders.</summary>
        public static async Task<World> StartAsync(RaftOptions options, IFileSystem? files = null)
        {
            var world = new World();
            world.Cluster = new TestCluster(3, options) { Files = files ?? OsFileSystem.Instance, Transport = (_, real) => new Watched(world, real) };
            for (ulong uid = 1; uid <= 3; uid++) await world.Cluster.StartNodeAsync(uid);
            world.Leader = await world.Cluster.LeaderAsync();
            world._behind = world.Cluster.Nodes.First(n => n != world.Leader);
            await world._behind.KillAsync();
            var word = new string('w', WordBytes);
            await world.WriteAsync(Words, i => $"{word}-{i}");
            world.Leader = await world.Cluster.LeaderAsync();
            return world;
        }

        public async Task<TestCluster.TestNode> RestartBehindAsync() => await Cluster.StartNodeAsync(_behind.Uid.Value);

        /// <summary>Writes words in bursts that are smaller than the snapshot interval.</summary>
        public async Task WriteAsync(int words, Func<int, string> word)
        {
            foreach (var burst in Enumerable.Range(0, words).Chunk(50))
            {
                var results = await Task.WhenAll(burst.Select(i => Cluster.WriteAsync(word(i))));
                Assert.All(results, r => Assert.Equal(ProposalOutcome.Committed, r.Outcome));
            }
        }

        /// <summary>
        /// Waits until the leader has compacted its log beyond an index. Snapshots are taken in the background, so the last one may still be in
        /// progress after all writes have completed.
        /// </summary>
        public async Task CompactedBeyondAsync(ulong index)
        {
            var ct = TestCluster.Soon();
            while ((await Cluster.LeaderAsync()).Replica.Status.FirstIndex <= index + 1)
                await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System, ct);
        }

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();

        sealed class Watched(World world, ISnapshotTransport real) : ISnapshotTransport
        {
            public async Task<SnapshotStream> OpenAsync(string address, CancellationToken ct)
            {
                var stream = await real.OpenAsync(address, ct);
                lock (world._gate)
                {
                    var push = new Push(world, stream, world._pushes.Count + 1);
                    world._pushes.Add(push);
                    return push;
                }
            }

            public void Serve(Func<SnapshotStream, CancellationToken, Task> receive) => real.Serve(receive);
        }
    }

    /// <summary>The sender's side of an intercepted transfer. Each write by the sender is one frame.</summary>
    sealed class Push : SnapshotStream
    {
        readonly World _world;
        readonly SnapshotStream _real;
        readonly CancellationTokenSource _closed = new();
        readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly MemoryStream _answers = new();

        public Push(World world, SnapshotStream real, int number)
        {
            (_world, _real, Number) = (world, real, number);
            Input = new Recorded(real.Input, _answers);
            Output = new Meddled(this);
        }

        public int Number { get; }

        public long Written { get; private set; }

        public SnapshotOffer Offer { get; private set; } = null!;

        public CancellationToken Closed => _closed.Token;

        public Task Ended => _ended.Task;

        public override Stream Input { get; }

        public override Stream Output { get; }

        /// <summary>Returns the receiver's responses after the transfer has ended.</summary>
        public async Task<List<SnapshotAnswer>> AnswersAsync()
        {
            await Ended.WaitAsync(TestCluster.Soon());
            var all = _answers.ToArray();
            var reader = new SnapshotFrameReader(new MemoryStream(all));
            var answers = new List<SnapshotAnswer>();
            try
            {
                while (true) answers.Add(await reader.ReadAsync(SnapshotFrame.Answer, SnapshotAnswer.Parser, CancellationToken.None));
            }
            catch (EndOfStreamException)
            {
                return answers;
            }
        }

        public override async ValueTask DisposeAsync()
        {
            await _closed.CancelAsync();
            await _real.DisposeAsync();
            _ended.TrySetResult();
        }

        async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken ct)
        {
            var frame = buffer.ToArray();
            if (Written == 0) Offer = SnapshotOffer.Parser.ParseFrom(frame.AsSpan(SnapshotFrames.HeaderBytes));
            Written += frame.Length;
            _world.OnWrite(this, Written);
            _world.Damage(this, frame, Written);
            await _world.Hold(this, Written).WaitAsync(ct);
            await _real.Output.WriteAsync(frame, ct);
        }

        sealed class Meddled(Push push) : Outward
        {
            public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
                push.WriteAsync(buffer, cancellationToken);

            public override Task FlushAsync(CancellationToken cancellationToken) => push._real.Output.FlushAsync(cancellationToken);
        }

        sealed class Recorded(Stream inner, MemoryStream copy) : Outward
        {
            public override bool CanRead => true;

            public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
            {
                var read = await inner.ReadAsync(buffer, cancellationToken);
                copy.Write(buffer.Span[..read]);
                return read;
            }
        }

        /// <summary>A base stream with stubs for the required members that these tests never call.</summary>
        abstract class Outward : Stream
        {
            public override bool CanRead => false;
            public override bool CanSeek => false;
            public override bool CanWrite => true;
            public override long Length => throw new NotSupportedException();

            public override long Position
            {
                get => throw new NotSupportedException();
                set => throw new NotSupportedException();
            }

            public override void Flush() => throw new NotSupportedException();
            public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
            public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
            public override void SetLength(long value) => throw new NotSupportedException();
            public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
        }
    }
}
