using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Snapshots;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Tests.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Raft.Tests.Snapshots;

/// <summary>Tests concurrent snapshot transfers of several groups.</summary>
public sealed class SnapshotOutboxTests : IDisposable
{
    static readonly NodeUid Self = new(1);
    static readonly NodeUid Follower = new(2);

    readonly NodeStorage _storage = NodeStorage.Open(new InMemoryFileSystem(1024 * 1024 * 1024), "data");
    readonly Receivers _receivers = new();

    SnapshotOutbox Outbox(SnapshotOptions options) => new(
        Self, options, _storage.Snapshots, _receivers, _receivers, TaskScheduler.Default, TimeProvider.System, NullLogger.Instance);

    public void Dispose() => _storage.Dispose();

    [Fact]
    public async Task Concurrent_transfers_are_limited_and_every_group_gets_a_turn()
    {
        var sendings = Enumerable.Range(1, 5).Select(i => new OutgoingSnapshot(new GroupId((ulong)i), Follower, term: 3)).ToArray();
        foreach (var sending in sendings)
            _storage.Snapshots.Save(sending.Group, new SnapshotMeta { Index = 10, Term = 3, Config = new GroupConfig { Voters = { 1, 2 } } }, s =>
                s.Write(new byte[1000]));
        var outbox = Outbox(new SnapshotOptions { MaxSent = 2, BytesPerSecond = 0 });

        var sent = sendings.Select(s => outbox.SendAsync(s)).ToArray();
        var served = new HashSet<ulong>();
        for (var turn = 0; turn < sendings.Length; turn++)
        {
            var push = await _receivers.NextAsync();
            var another = turn < sendings.Length - 1 ? await _receivers.NextAsync() : null;
            if (another is not null) Assert.Equal(2, _receivers.Open);
            Assert.True(served.Add(push.Offer.Group));
            await push.InstallAsync();
            if (another is not null) _receivers.Again(another);
        }

        Assert.All(await Task.WhenAll(sent).WaitAsync(TestCluster.Soon()), Assert.True);
        Assert.Equal(2, _receivers.Most);
        Assert.Equal(0, _receivers.Open);
    }

    [Fact]
    public async Task A_transfer_canceled_while_queued_takes_no_slot()
    {
        var sendings = Enumerable.Range(1, 3).Select(i => new OutgoingSnapshot(new GroupId((ulong)i), Follower, term: 3)).ToArray();
        foreach (var sending in sendings)
            _storage.Snapshots.Save(sending.Group, new SnapshotMeta { Index = 10, Term = 3, Config = new GroupConfig { Voters = { 1, 2 } } }, s =>
                s.Write(new byte[1000]));
        var outbox = Outbox(new SnapshotOptions { MaxSent = 1, BytesPerSecond = 0 });

        var first = outbox.SendAsync(sendings[0]);
        var push = await _receivers.NextAsync();
        var second = outbox.SendAsync(sendings[1]);
        sendings[1].Cancel();
        Assert.False(await second.WaitAsync(TestCluster.Soon()));
        sendings[0].Cancel();
        Assert.False(await first.WaitAsync(TestCluster.Soon()));
        var third = outbox.SendAsync(sendings[2]);
        push = await _receivers.NextAsync();
        Assert.Equal(3ul, push.Offer.Group);
        await push.InstallAsync();

        Assert.True(await third.WaitAsync(TestCluster.Soon()));
    }

    /// <summary>If waiting groups held their files open, snapshots that were replaced long ago would keep occupying disk space.</summary>
    [Fact]
    public async Task A_queued_transfer_holds_no_file_and_sends_the_newest_snapshot_when_it_starts()
    {
        var sendings = Enumerable.Range(1, 2).Select(i => new OutgoingSnapshot(new GroupId((ulong)i), Follower, term: 3)).ToArray();
        foreach (var sending in sendings) Save(sending, index: 10);
        var outbox = Outbox(new SnapshotOptions { MaxSent = 1, BytesPerSecond = 0 });

        var first = outbox.SendAsync(sendings[0]);
        var push = await _receivers.NextAsync();
        var second = outbox.SendAsync(sendings[1]);
        Save(sendings[1], index: 20);
        await push.InstallAsync();
        push = await _receivers.NextAsync();
        Assert.Equal((2ul, 20ul), (push.Offer.Group, push.Offer.Meta.Index));
        await push.InstallAsync();
        Assert.True(await first.WaitAsync(TestCluster.Soon()));
        Assert.True(await second.WaitAsync(TestCluster.Soon()));

        void Save(OutgoingSnapshot sending, ulong index) => _storage.Snapshots.Save(
            sending.Group,
            new SnapshotMeta { Index = index, Term = 3, Config = new GroupConfig { Voters = { 1, 2 } } },
            s => s.Write(new byte[1000]));
    }

    /// <summary>The replica was deleted along with its snapshot, which must not stop the node.</summary>
    [Fact]
    public async Task A_canceled_transfer_whose_snapshot_was_deleted_ends_without_an_error()
    {
        var sending = new OutgoingSnapshot(new GroupId(1), Follower, term: 3);
        sending.Cancel();

        Assert.False(await Outbox(new SnapshotOptions()).SendAsync(sending).WaitAsync(TestCluster.Soon()));
        await Assert.ThrowsAsync<SnapshotUnreadableException>(
            () => Outbox(new SnapshotOptions()).SendAsync(new OutgoingSnapshot(new GroupId(1), Follower, term: 3)));
    }

    /// <summary>The followers' side of all transfers.</summary>
    sealed class Receivers : ISnapshotTransport, INodeDirectory
    {
        readonly System.Threading.Channels.Channel<Received> _offers = System.Threading.Channels.Channel.CreateUnbounded<Received>();
        readonly Lock _gate = new();

        public int Open { get; private set; }

        public int Most { get; private set; }

        public string AddressOf(NodeUid uid) => $"{uid}:1";

        public Task<SnapshotStream> OpenAsync(string address, CancellationToken ct)
        {
            var pair = new StreamPair();
            lock (_gate)
            {
                Open++;
                Most = Math.Max(Most, Open);
            }

            _ = ServeAsync(pair.Receiver);
            return Task.FromResult<SnapshotStream>(new Counted(this, pair.Sender));
        }

        public void Serve(Func<SnapshotStream, CancellationToken, Task> receive)
        {
        }

        public async Task<Received> NextAsync() => await _offers.Reader.ReadAsync(TestCluster.Soon());

        public void Again(Received push) => Assert.True(_offers.Writer.TryWrite(push));

        async Task ServeAsync(SnapshotStream stream)
        {
            var reader = new SnapshotFrameReader(stream.Input);
            var offer = await reader.ReadAsync(SnapshotFrame.Offer, SnapshotOffer.Parser, TestCluster.Soon());
            Again(new Received(stream, reader, offer));
        }

        sealed class Counted(Receivers all, SnapshotStream stream) : SnapshotStream
        {
            public override Stream Input => stream.Input;

            public override Stream Output => stream.Output;

            public override ValueTask DisposeAsync()
            {
                lock (all._gate) all.Open--;
                return stream.DisposeAsync();
            }
        }
    }

    sealed record Received(SnapshotStream Stream, SnapshotFrameReader Reader, SnapshotOffer Offer)
    {
        /// <summary>Receives the whole snapshot and reports it as installed.</summary>
        public async Task InstallAsync()
        {
            await WriteAsync(SnapshotAnswers.GoOn());
            while ((await Reader.ReadAsync(TestCluster.Soon())).Kind != SnapshotFrame.End)
            {
            }

            await WriteAsync(SnapshotAnswers.Of(SnapshotVerdict.Installed));
        }

        async Task WriteAsync(SnapshotAnswer answer)
        {
            await Stream.Output.WriteAsync(SnapshotFrames.Of(SnapshotFrame.Answer, answer), TestCluster.Soon());
            await Stream.Output.FlushAsync(TestCluster.Soon());
        }
    }
}
