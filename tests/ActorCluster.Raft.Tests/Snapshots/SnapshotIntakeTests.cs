using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Snapshots;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Tests.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Raft.Tests.Snapshots;

/// <summary>Tests what a snapshot receiver accepts, rejects and keeps.</summary>
public sealed class SnapshotIntakeTests : IAsyncLifetime
{
    const int Chunk = 100;
    static readonly NodeUid Self = new(2);
    static readonly byte[] Content = [.. Enumerable.Range(0, 450).Select(i => (byte)(i * 7))];

    readonly string _directory = Directory.CreateTempSubdirectory("snapshot-intake-").FullName;
    readonly ManualTime _time = new();
    readonly Groups _groups = new();
    readonly SnapshotIntake _intake;

    public SnapshotIntakeTests() => _intake = Intake(new SnapshotOptions());

    SnapshotIntake Intake(SnapshotOptions options) => new(
        Self,
        options with { ScratchDirectory = Path.Combine(_directory, "scratch"), MaxBytes = 10_000 },
        _groups,
        TaskScheduler.Default,
        _time,
        NullLogger.Instance);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _intake.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Everything_arrives_and_is_installed()
    {
        var push = Begin(Offer());
        Assert.Equal(0, await push.GoOnAsync());
        await push.ChunksAsync(0, Content.Length);
        Assert.Equal(SnapshotVerdict.Installed, (await push.EndAsync(Crc32C.Of(Content))).Verdict);

        Assert.Equal(Content, _groups.Installed[7]);
        Assert.Empty(Directory.GetFiles(_directory, "*", SearchOption.AllDirectories));
    }

    /// <summary>
    /// An in-memory node gets a new uid at each start, so it would never find the files that an earlier run left in the temp directory.
    /// </summary>
    [Fact]
    public async Task A_process_that_is_killed_in_the_middle_leaves_no_file()
    {
        if (OperatingSystem.IsWindows()) return;
        var push = Begin(Offer());
        await push.GoOnAsync();
        await push.ChunksAsync(0, 300);

        Assert.Empty(Directory.GetFiles(_directory, "*", SearchOption.AllDirectories));
        await push.ChunksAsync(300, Content.Length);
        Assert.Equal(SnapshotVerdict.Installed, (await push.EndAsync(Crc32C.Of(Content))).Verdict);
        Assert.Equal(Content, _groups.Installed[7]);
    }

    [Fact]
    public async Task E7_An_interrupted_transfer_resumes_at_its_offset()
    {
        var broken = Begin(Offer());
        await broken.GoOnAsync();
        await broken.ChunksAsync(0, 300);
        await broken.BreakAsync();

        var next = Begin(Offer());
        Assert.Equal(300, await next.GoOnAsync());
        await next.ChunksAsync(300, Content.Length);
        Assert.Equal(SnapshotVerdict.Installed, (await next.EndAsync(Crc32C.Of(Content))).Verdict);
        Assert.Equal(Content, _groups.Installed[7]);
    }

    [Fact]
    public async Task Partial_data_from_another_sender_or_snapshot_is_not_reused()
    {
        foreach (var other in new[] { Offer(from: 3), Offer(index: 51), Offer(term: 4), Offer(size: 451) })
        {
            var broken = Begin(Offer());
            await broken.GoOnAsync();
            await broken.ChunksAsync(0, 200);
            await broken.BreakAsync();

            var next = Begin(other);
            Assert.Equal(0, await next.GoOnAsync());
            await next.BreakAsync();
        }
    }

    [Fact]
    public async Task The_partial_data_of_an_interrupted_transfer_expires()
    {
        var broken = Begin(Offer());
        await broken.GoOnAsync();
        await broken.ChunksAsync(0, 200);
        await broken.BreakAsync();
        _time.Advance(new SnapshotOptions().KeepHalf);

        Assert.Empty(Directory.GetFiles(_directory, "*", SearchOption.AllDirectories));
        Assert.Equal(0, await Begin(Offer()).GoOnAsync());
    }

    [Fact]
    public async Task A_connected_sender_that_goes_silent_releases_its_slot()
    {
        var push = Begin(Offer());
        await push.GoOnAsync();
        await push.ChunksAsync(0, 200);

        var ct = TestCluster.Soon();
        while (!push.Served.IsCompleted)
        {
            ct.ThrowIfCancellationRequested();
            _time.Advance(SnapshotIntake.SilenceLimit); // the timeout starts with the wait for the next frame, which may be later
            await Task.Yield();
        }
    }

    /// <summary>The receiver may consider the first connection alive long after its sender has abandoned it.</summary>
    [Fact]
    public async Task A_second_transfer_for_the_group_replaces_the_first()
    {
        var first = Begin(Offer());
        await first.GoOnAsync();
        await first.ChunksAsync(0, 100);

        var second = Begin(Offer());
        Assert.Equal(100, await second.GoOnAsync());
        await first.Served.WaitAsync(TestCluster.Soon());
    }

    [Fact]
    public async Task A_damaged_chunk_is_rejected_and_the_earlier_chunks_are_kept()
    {
        var push = Begin(Offer());
        await push.GoOnAsync();
        await push.ChunksAsync(0, 200);
        var answer = await push.RawAsync(Damage(Frame(200)));
        Assert.Equal(SnapshotVerdict.Damaged, answer.Verdict);
        Assert.Contains("checksum", answer.Detail, StringComparison.Ordinal);

        Assert.Equal(200, await Begin(Offer()).GoOnAsync());
    }

    [Theory]
    [InlineData(100)] // a gap, because offset 0 is expected
    [InlineData(-1)]
    public async Task An_out_of_order_chunk_is_rejected(int offset)
    {
        var push = Begin(Offer());
        await push.GoOnAsync();
        var frame = Frame(0);
        SnapshotFrames.SealChunk(frame, offset);

        Assert.Equal(SnapshotVerdict.Damaged, (await push.RawAsync(frame)).Verdict);
    }

    [Fact]
    public async Task Nothing_is_allocated_for_a_length_beyond_the_limit()
    {
        var push = Begin(Offer());
        await push.GoOnAsync();
        var frame = Frame(0);
        frame[1] = frame[2] = frame[3] = frame[4] = 0xff;
        var answer = await push.RawAsync(frame.AsSpan(0, SnapshotFrames.HeaderBytes).ToArray());

        Assert.Equal(SnapshotVerdict.Damaged, answer.Verdict);
        Assert.Contains("4294967295 bytes, the limit is", answer.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Valid_chunks_with_a_wrong_overall_checksum_are_discarded()
    {
        var push = Begin(Offer());
        await push.GoOnAsync();
        await push.ChunksAsync(0, Content.Length);
        Assert.Equal(SnapshotVerdict.Damaged, (await push.EndAsync(Crc32C.Of(Content) ^ 1)).Verdict);

        Assert.Empty(_groups.Installed);
        Assert.Equal(0, await Begin(Offer()).GoOnAsync());
    }

    [Fact]
    public async Task A_premature_end_frame_is_rejected()
    {
        var push = Begin(Offer());
        await push.GoOnAsync();
        await push.ChunksAsync(0, 200);

        Assert.Equal(SnapshotVerdict.Damaged, (await push.EndAsync(Crc32C.Of(Content.AsSpan(0, 200)))).Verdict);
        Assert.Empty(_groups.Installed);
    }

    [Theory]
    [InlineData(SnapshotVerdict.WrongNode)]
    [InlineData(SnapshotVerdict.TooLarge)]
    [InlineData(SnapshotVerdict.UnsupportedFormat)]
    [InlineData(SnapshotVerdict.NotTheLeader)]
    internal async Task An_unwanted_offer_is_rejected_with_its_reason(SnapshotVerdict expected)
    {
        var offer = expected == SnapshotVerdict.TooLarge ? Offer(size: 10_001) : Offer();
        if (expected == SnapshotVerdict.WrongNode) offer.To = 9;
        if (expected == SnapshotVerdict.UnsupportedFormat) offer.Format = 2;
        if (expected == SnapshotVerdict.NotTheLeader) _groups.Verdict = expected;

        Assert.Equal(expected, (await Begin(offer).AnswerAsync()).Verdict);
    }

    [Fact]
    public async Task Senders_beyond_the_limit_get_a_busy_response()
    {
        await using var intake = Intake(new SnapshotOptions { MaxReceived = 1 });
        var first = Begin(Offer(group: 7), intake);
        await first.GoOnAsync();
        Assert.Equal(SnapshotVerdict.Busy, (await Begin(Offer(group: 8), intake).AnswerAsync()).Verdict);

        await first.ChunksAsync(0, Content.Length);
        await first.EndAsync(Crc32C.Of(Content));
        Assert.Equal(0, await Begin(Offer(group: 8), intake).GoOnAsync());
    }

    [Fact]
    public async Task An_offer_is_not_accepted_without_disk_space_for_it()
    {
        File.WriteAllText(Path.Combine(_directory, "scratch"), "no directory can be made here");
        Assert.Equal(SnapshotVerdict.NoRoom, (await Begin(Offer()).AnswerAsync()).Verdict);

        File.Delete(Path.Combine(_directory, "scratch"));
        Assert.Equal(0, await Begin(Offer()).GoOnAsync());
    }

    [Fact]
    public async Task A_group_that_is_busy_when_the_transfer_completes_gets_the_snapshot_again_without_a_new_transfer()
    {
        _groups.InstallVerdict = SnapshotVerdict.Busy;
        var first = Begin(Offer());
        await first.GoOnAsync();
        await first.ChunksAsync(0, Content.Length);
        Assert.Equal(SnapshotVerdict.Busy, (await first.EndAsync(Crc32C.Of(Content))).Verdict);

        _groups.InstallVerdict = SnapshotVerdict.Installed;
        var second = Begin(Offer());
        Assert.Equal(Content.Length, await second.GoOnAsync());
        Assert.Equal(SnapshotVerdict.Installed, (await second.EndAsync(Crc32C.Of(Content))).Verdict);
        Assert.Equal(Content, _groups.Installed[7]);
    }

    /// <summary>Saving a large snapshot takes longer than a leader waits for progress.</summary>
    [Fact]
    public async Task The_sender_is_notified_while_the_snapshot_is_being_saved()
    {
        _groups.Saving = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var push = Begin(Offer());
        await push.GoOnAsync();
        await push.ChunksAsync(0, Content.Length);
        var end = push.EndAsync(Crc32C.Of(Content));
        for (var i = 0; i < 3; i++)
        {
            await _groups.Asked.WaitAsync(TestCluster.Soon());
            while (_time.Next is null || _time.Next > new SnapshotOptions().Retry) await Task.Yield();
            _time.Advance(new SnapshotOptions().Retry);
            Assert.Equal(SnapshotVerdict.GoOn, (await end).Verdict);
            end = push.AnswerAsync();
        }

        _groups.Saving.SetResult();
        Assert.Equal(SnapshotVerdict.Installed, (await end).Verdict);
    }

    [Fact]
    public void Leftovers_of_an_earlier_run_are_removed_and_those_of_other_nodes_are_not()
    {
        var own = Path.Combine(_directory, $"snapshot-{Self}-7");
        var others = Path.Combine(_directory, $"snapshot-{new NodeUid(3)}-7");
        File.WriteAllText(own, "");
        File.WriteAllText(others, "");

        PartialSnapshot.RemoveLeftovers(OsFileSystem.Instance, _directory, Self);

        Assert.Equal((false, true), (File.Exists(own), File.Exists(others)));
    }

    static SnapshotOffer Offer(ulong group = 7, ulong from = 1, ulong index = 50, ulong term = 3, int size = 450) => new()
    {
        Format = SnapshotFrames.Format,
        Group = group,
        From = from,
        To = Self.Value,
        Term = 5,
        Meta = new SnapshotMeta { Index = index, Term = term, SizeBytes = (ulong)size, Config = new GroupConfig { Voters = { 1, 2, 3 } } },
    };

    static byte[] Frame(int offset)
    {
        var frame = new byte[SnapshotFrames.ContentStart + Math.Min(Chunk, Content.Length - offset)];
        Content.AsSpan(offset, frame.Length - SnapshotFrames.ContentStart).CopyTo(frame.AsSpan(SnapshotFrames.ContentStart));
        SnapshotFrames.SealChunk(frame, offset);
        return frame;
    }

    static byte[] Damage(byte[] frame)
    {
        frame[^10] ^= 1;
        return frame;
    }

    Push Begin(SnapshotOffer offer, SnapshotIntake? intake = null) => new(intake ?? _intake, offer);

    /// <summary>The sender's side of a transfer, which the test drives explicitly.</summary>
    sealed class Push
    {
        readonly StreamPair _streams = new();
        readonly CancellationTokenSource _gone = new();
        readonly SnapshotFrameReader _reader;
        readonly Task _offered;

        public Push(SnapshotIntake intake, SnapshotOffer offer)
        {
            _reader = new SnapshotFrameReader(_streams.Sender.Input);
            Served = intake.ReceiveAsync(_streams.Receiver, _gone.Token);
            _offered = WriteAsync(SnapshotFrames.Of(SnapshotFrame.Offer, offer));
        }

        public Task Served { get; }

        public async Task<SnapshotAnswer> AnswerAsync()
        {
            await _offered;
            return await _reader.ReadAsync(SnapshotFrame.Answer, SnapshotAnswer.Parser, TestCluster.Soon());
        }

        public async Task<int> GoOnAsync()
        {
            var answer = await AnswerAsync();
            Assert.Equal(SnapshotVerdict.GoOn, answer.Verdict);
            return (int)answer.NextOffset;
        }

        /// <summary>Sends the content between two offsets, and waits for each chunk to be acknowledged.</summary>
        public async Task ChunksAsync(int from, int to)
        {
            for (var offset = from; offset < to; offset += Chunk)
            {
                await WriteAsync(Frame(offset));
                Assert.Equal(Math.Min(offset + Chunk, Content.Length), await GoOnAsync());
            }
        }

        public async Task<SnapshotAnswer> EndAsync(uint checksum) => await RawAsync(SnapshotFrames.End(checksum));

        public async Task<SnapshotAnswer> RawAsync(byte[] frame)
        {
            await WriteAsync(frame);
            return await AnswerAsync();
        }

        public async Task BreakAsync()
        {
            await _gone.CancelAsync();
            await Served;
        }

        async Task WriteAsync(byte[] frame)
        {
            await _streams.Sender.Output.WriteAsync(frame, TestCluster.Soon());
            await _streams.Sender.Output.FlushAsync(TestCluster.Soon());
        }
    }

    /// <summary>A snapshot target that accepts every snapshot unless the test configures otherwise.</summary>
    sealed class Groups : ISnapshotTarget
    {
        readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public SnapshotVerdict Verdict { get; set; } = SnapshotVerdict.GoOn;

        public SnapshotVerdict InstallVerdict { get; set; } = SnapshotVerdict.Installed;

        public TaskCompletionSource? Saving { get; set; }

        public Task Asked => _asked.Task;

        public Dictionary<ulong, byte[]> Installed { get; } = [];

        public Task<SnapshotAnswer> Offer(SnapshotOffer offer) => Task.FromResult(SnapshotAnswers.Of(Verdict));

        public async Task<SnapshotAnswer> Install(SnapshotOffer offer, PartialSnapshot content)
        {
            _asked.TrySetResult();
            if (Saving is { } saving) await saving.Task;
            if (InstallVerdict == SnapshotVerdict.Installed)
            {
                var bytes = new MemoryStream();
                content.CopyTo(bytes);
                Installed[offer.Group] = bytes.ToArray();
            }

            return SnapshotAnswers.Of(InstallVerdict);
        }
    }
}
