using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorCluster.Links;
using ActorCluster.Links.Tests;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Tests.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>Tests that the messages of many groups to the same node are batched.</summary>
public sealed class RaftLinksTests
{
    [Fact]
    public async Task Heartbeats_of_all_groups_share_messages_and_reach_their_groups()
    {
        const int groups = 50;
        await using var peer = await Follower.StartAsync();
        await using var node = new LonelyNode(groups, peer.Address);
        await node.StartAsync();

        await peer.BatchAsync(batch => batch.Messages.Count >= groups / 2); // produced on the same tick
        Assert.All(peer.Batches, b => Assert.Equal((1UL, 2UL, 7UL), (b.From, b.To, b.Incarnation)));
        Assert.All(peer.Batches.SelectMany(b => b.Messages), m => Assert.Equal((0UL, 0UL), (m.From, m.To)));

        // The responses reached their groups, because a read needs a response that was sent after the read began.
        foreach (var replica in node.Host.Groups)
        {
            var ct = TestCluster.Soon();
            while (!(await replica.ReadAsync(m => m.AppliedIndex, ct)).Ok) ct.ThrowIfCancellationRequested();
        }
    }

    [Fact]
    public async Task A_node_whose_groups_are_idle_still_sends_liveness_messages()
    {
        await using var peer = await Follower.StartAsync(answers: false);
        await using var node = new LonelyNode(groups: 1, peer.Address);
        await node.StartAsync();

        for (var i = 0; i < 3; i++) await peer.BatchAsync(batch => batch.Messages.Count == 0);
    }

    /// <summary>
    /// A timer does not wait for its callback. With many groups and little CPU time, two ticks once ran concurrently and crashed the process.
    /// </summary>
    [Fact]
    public async Task A_tick_is_skipped_while_the_previous_one_is_being_processed()
    {
        var time = new ImpatientTime(new RaftOptions().Tick);
        await using var node = new LonelyNode(groups: 3, peer: "127.0.0.1:1", time: time);
        await node.StartAsync();

        time.TickTwice();

        Assert.Equal(1, time.LooksAtTheClock);
        Assert.False(node.Host.Failed.IsCompleted);
    }

    [Theory]
    [InlineData(1, 16, 1, 1, 25)]
    [InlineData(8, 16, 1, 55, 170)] // the peer is busy
    [InlineData(1, 1024, 8, 55, 170)] // this node is busy
    [InlineData(0, 1024, 8, 1, 25)] // a peer of an earlier release expects a heartbeat every two ticks
    public async Task A_group_uses_the_largest_stride_of_its_members(uint ofPeer, int elections, uint announced, int minTicks, int maxTicks)
    {
        var time = new ImpatientTime(new RaftOptions().Tick);
        await using var peer = await Follower.StartAsync();
        peer.Stride = ofPeer;
        await using var node = new LonelyNode(groups: 1, peer.Address, time);
        await node.StartAsync();
        node.Host.Watch.Expect(elections);
        await Wait.UntilAsync(() =>
        {
            node.Host.Links.Beat(new NodeUid(2));
            return node.Host.SilentFor(new NodeUid(2)) is not null;
        }, () => "the peer has not responded");

        var (group, ticks) = (node.Host.Groups[0], 0);
        for (; ticks <= maxTicks && group.Status is { Role: RaftRole.Follower, Term: 0 }; ticks++)
        {
            time.TickTwice();

            // The second response follows the flush that the tick has posted.
            await group.DescribeLogAsync();
            await group.DescribeLogAsync();
        }

        Assert.InRange(ticks, minTicks, maxTicks);
        Assert.Equal(announced, peer.Batches.First().TickStride);
    }

    /// <summary>Simulates uid 2 as a follower whose log always matches: it grants every vote and accepts every append.</summary>
    sealed class Follower(bool answers) : IAsyncDisposable
    {
        readonly Channel<LinkBatch> _arrived = Channel.CreateUnbounded<LinkBatch>();
        LinkedSystem _linked = null!;

        public ConcurrentQueue<LinkBatch> Batches { get; } = new();

        public string Address => _linked.Address;

        public uint Stride { get; set; }

        public static async Task<Follower> StartAsync(bool answers = true)
        {
            var follower = new Follower(answers);
            follower._linked = await LinkedSystem.StartAsync(prepare: (links, _) =>
            {
                links.Handlers.Take(Content.Raft, (from, message) => follower.Answer(from, message.Raft));
                links.Handlers.Take(Content.RaftBatch, (from, message) => follower.Answer(from, message.RaftBatch));
            });
            return follower;
        }

        /// <summary>Waits for the next batch that matches the predicate.</summary>
        public async Task BatchAsync(Func<LinkBatch, bool> wanted)
        {
            var ct = TestCluster.Soon();
            while (!wanted(await _arrived.Reader.ReadAsync(ct))) { }
        }

        public ValueTask DisposeAsync() => _linked.DisposeAsync();

        void Answer(LinkPeer from, RaftMessage message)
        {
            var answer = new RaftMessage { Group = message.Group, From = message.To, To = message.From, Term = message.Term };
            if (message.VoteRequest is { } vote) answer.VoteResponse = new VoteResponse { PreVote = vote.PreVote, Granted = true };
            else if (message.AppendRequest is { } append)
                answer.AppendResponse = new AppendResponse { Success = true, MatchIndex = append.PrevLogIndex + (ulong)append.Entries.Count };
            else return;
            if (answers) _linked.Links.Send(from.Address, new LinkMessage { Raft = answer });
        }

        void Answer(LinkPeer from, LinkBatch batch)
        {
            Batches.Enqueue(batch);
            _arrived.Writer.TryWrite(batch);
            var answer = new LinkBatch { From = batch.To, To = batch.From, Incarnation = 1, TickStride = Stride };
            foreach (var message in batch.Messages.Where(m => m.Heartbeat is not null))
                answer.Messages.Add(new RaftMessage
                {
                    Group = message.Group,
                    Term = message.Term,
                    HeartbeatResponse = new HeartbeatResponse { ReadContext = message.Heartbeat.ReadContext },
                });
            if (answers) _linked.Links.Send(from.Address, new LinkMessage { RaftBatch = answer }, LinkLane.Urgent);
        }
    }

    /// <summary>The only real node. It has uid 1 and shares many groups with uid 2.</summary>
    sealed class LonelyNode(int groups, string peer, TimeProvider? time = null) : IAsyncDisposable, INodeDirectory
    {
        readonly string _directory = Directory.CreateTempSubdirectory("raft-links-").FullName;
        LinkedSystem _linked = null!;
        LogWriter _writer = null!;

        public RaftHost Host { get; private set; } = null!;

        public string? AddressOf(NodeUid uid) => uid.Value == 2 ? peer : _linked.Address;

        public async Task StartAsync()
        {
            _linked = await LinkedSystem.StartAsync();
            var storage = NodeStorage.Open(new OsFileSystem(), _directory);
            _writer = new LogWriter(storage.Log);
            Host = new RaftHost(
                _linked.System, _linked.Links, new NodeUid(1), incarnation: 7, _writer, storage.Snapshots,
                new NoSnapshots(), this, new RaftOptions(), time ?? TimeProvider.System, new Xoshiro256(1), NullLoggerFactory.Instance);
            for (ulong group = 1; group <= (ulong)groups; group++)
                Host.Start(new GroupId(group), new GroupConfig { Voters = { 1, 2 } }, () => new WordList());
        }

        public async ValueTask DisposeAsync()
        {
            await Host.StopAsync();
            await _linked.DisposeAsync();
            _writer.Dispose();
            Directory.Delete(_directory, recursive: true);
        }
    }

    /// <summary>A time provider that ticks only on request, and fires a second tick while the first is still running.</summary>
    sealed class ImpatientTime(TimeSpan tick) : TimeProvider
    {
        Action? _tick;

        /// <summary>The thread that runs the tick. Group actors also read the clock, on other threads.</summary>
        int _tickingThread;

        /// <summary>Gets the number of times that a tick read the clock.</summary>
        public int LooksAtTheClock { get; private set; }

        public void TickTwice()
        {
            _tickingThread = Environment.CurrentManagedThreadId;
            _tick!();
            _tickingThread = 0;
        }

        public override long GetTimestamp()
        {
            if (_tickingThread == Environment.CurrentManagedThreadId && LooksAtTheClock++ == 0) _tick!();
            return base.GetTimestamp();
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (period != tick) return base.CreateTimer(callback, state, dueTime, period);
            _tick = () => callback(state);
            return base.CreateTimer(static _ => { }, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
