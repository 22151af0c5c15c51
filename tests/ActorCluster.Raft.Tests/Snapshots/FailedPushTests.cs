using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Snapshots;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Tests.Actors;

namespace ActorCluster.Raft.Tests.Snapshots;

/// <summary>Tests that an unexpected exception anywhere on the sending side fails only the current transfer attempt.</summary>
public sealed class FailedPushTests : IDisposable
{
    static readonly GroupId Group = new(1);
    static readonly SnapshotOptions Options = new() { Retry = TimeSpan.FromMilliseconds(1), BytesPerSecond = 0 };

    readonly NodeStorage _storage = NodeStorage.Open(new InMemoryFileSystem(1024 * 1024 * 1024), "data");
    readonly WarningLog _log = new();

    public FailedPushTests() => _storage.Snapshots.Save(
        Group, new SnapshotMeta { Index = 10, Term = 3, Config = new GroupConfig { Voters = { 1, 2 } } }, s => s.Write(new byte[1000]));

    /// <summary>The point at which the first attempt fails.</summary>
    public enum Place
    {
        Address,
        Connection,
        Write,
        Answer,
        LastAnswer,
        Close,
    }

    public void Dispose() => _storage.Dispose();

    [Theory]
    [InlineData(Place.Address)]
    [InlineData(Place.Connection)]
    [InlineData(Place.Write)]
    [InlineData(Place.Answer)]
    [InlineData(Place.LastAnswer)]
    [InlineData(Place.Close)]
    public async Task It_is_logged_once_and_the_snapshot_is_sent_again(Place place)
    {
        var follower = new Follower(place);

        Assert.True(await SendAsync(follower, _storage.Snapshots));

        Assert.Contains(Follower.Fault, Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    /// <summary>The follower is waiting for more data and would stay silent for minutes, so the sender must not wait for its response.</summary>
    [Fact]
    public async Task A_push_whose_content_fails_does_not_wait_for_the_follower()
    {
        Assert.True(await SendAsync(new Follower(place: null), new FailingOnce(_storage.Snapshots)));

        Assert.Contains(Follower.Fault, Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_push_that_fails_after_it_was_cancelled_just_ends()
    {
        var sending = new OutgoingSnapshot(Group, new NodeUid(2), term: 3);
        var follower = new Follower(Place.Connection) { BeforeFault = sending.Cancel };

        Assert.False(await SendAsync(follower, _storage.Snapshots, sending));
    }

    /// <summary>Existing programs may configure larger chunks, which worked before receivers had a limit.</summary>
    [Fact]
    public async Task A_receiver_accepts_the_largest_chunks()
    {
        _storage.Snapshots.Save(
            Group,
            new SnapshotMeta { Index = 20, Term = 3, Config = new GroupConfig { Voters = { 1, 2 } } },
            s => s.Write(new byte[3 * 1024 * 1024]));

        Assert.True(await SendAsync(new Follower(place: null), _storage.Snapshots, options: Options with { ChunkBytes = 1024 * 1024 }));

        Assert.Empty(_log.Lines);
    }

    Task<bool> SendAsync(Follower follower, ISnapshotStore store, OutgoingSnapshot? sending = null, SnapshotOptions? options = null) =>
        new SnapshotOutbox(new NodeUid(1), options ?? Options, store, follower, follower, TaskScheduler.Default, TimeProvider.System, _log)
            .SendAsync(sending ?? new OutgoingSnapshot(Group, new NodeUid(2), term: 3)).WaitAsync(TestCluster.Soon());

    /// <summary>A follower that accepts any snapshot, but whose connection fails once.</summary>
    sealed class Follower(Place? place) : ISnapshotTransport, INodeDirectory
    {
        public const string Fault = "nobody listed this";

        Place? _place = place;

        public Action BeforeFault { get; init; } = static () => { };

        public string AddressOf(NodeUid uid)
        {
            FailAt(Place.Address);
            return $"{uid}:1";
        }

        public Task<SnapshotStream> OpenAsync(string address, CancellationToken ct)
        {
            FailAt(Place.Connection);
            var pair = new StreamPair();
            _ = TakeAsync(pair.Receiver);
            return Task.FromResult<SnapshotStream>(new Way(this, pair.Sender));
        }

        public void Serve(Func<SnapshotStream, CancellationToken, Task> receive)
        {
        }

        public void FailAt(Place here)
        {
            if (_place != here) return;
            _place = null;
            BeforeFault();
            throw new InvalidOperationException(Fault);
        }

        static async Task TakeAsync(SnapshotStream stream)
        {
            var reader = new SnapshotFrameReader(stream.Input);
            await reader.ReadAsync(SnapshotFrame.Offer, SnapshotOffer.Parser, TestCluster.Soon());
            await AnswerAsync(SnapshotAnswers.GoOn());
            while ((await reader.ReadAsync(TestCluster.Soon())).Kind != SnapshotFrame.End)
            {
            }

            await AnswerAsync(SnapshotAnswers.Of(SnapshotVerdict.Installed));

            async Task AnswerAsync(SnapshotAnswer answer)
            {
                await stream.Output.WriteAsync(SnapshotFrames.Of(SnapshotFrame.Answer, answer), TestCluster.Soon());
                await stream.Output.FlushAsync(TestCluster.Soon());
            }
        }
    }

    sealed class Way(Follower follower, SnapshotStream real) : SnapshotStream
    {
        public override Stream Input { get; } = new Hooked(real.Input, reads => follower.FailAt(reads == 0 ? Place.Answer : Place.LastAnswer));

        public override Stream Output { get; } = new Hooked(real.Output, _ => follower.FailAt(Place.Write));

        public override async ValueTask DisposeAsync()
        {
            await real.DisposeAsync();
            follower.FailAt(Place.Close);
        }
    }

    /// <summary>A stream that invokes a callback before each read and write.</summary>
    sealed class Hooked(Stream real, Action<int> before) : Stream
    {
        int _calls;

        public override bool CanRead => real.CanRead;
        public override bool CanSeek => real.CanSeek;
        public override bool CanWrite => real.CanWrite;
        public override long Length => real.Length;

        public override long Position
        {
            get => real.Position;
            set => real.Position = value;
        }

        public override int Read(byte[] buffer, int offset, int count)
        {
            before(_calls++);
            return real.Read(buffer, offset, count);
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            before(_calls++);
            return await real.ReadAsync(buffer, cancellationToken);
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            before(_calls++);
            await real.WriteAsync(buffer, cancellationToken);
        }

        public override Task FlushAsync(CancellationToken cancellationToken) => real.FlushAsync(cancellationToken);
        public override void Flush() => real.Flush();
        public override long Seek(long offset, SeekOrigin origin) => real.Seek(offset, origin);
        public override void SetLength(long value) => real.SetLength(value);
        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }

    /// <summary>A snapshot store whose first read fails with an exception that is not a disk error.</summary>
    sealed class FailingOnce(ISnapshotStore real) : ISnapshotStore
    {
        bool _failed;

        public Stream Open(GroupId group, SnapshotMeta meta) => new Hooked(real.Open(group, meta), _ =>
        {
            if (_failed) return;
            _failed = true;
            throw new InvalidOperationException(Follower.Fault);
        });

        public SnapshotMeta Save(GroupId group, SnapshotMeta meta, Action<Stream> write) => real.Save(group, meta, write);
        public SnapshotMeta? Newest(GroupId group) => real.Newest(group);
        public void Delete(GroupId group) => real.Delete(group);
        public void PutAside(GroupId group) => real.PutAside(group);
        public void MarkDiverged(GroupId group, SnapshotMeta meta, Action<Stream> write) => real.MarkDiverged(group, meta, write);
        public bool IsMarkedDiverged(GroupId group) => real.IsMarkedDiverged(group);
        public void UnmarkDiverged(GroupId group) => real.UnmarkDiverged(group);
    }
}
