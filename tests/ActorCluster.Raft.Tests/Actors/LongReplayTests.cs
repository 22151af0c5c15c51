using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Replicas;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Tests.Snapshots;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Proto;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>Tests that a replica with many entries to apply yields to the rest of its node.</summary>
public sealed class LongReplayTests : INodeDirectory
{
    public string? AddressOf(NodeUid uid) => null;

    [Theory]
    [InlineData(100, 1, 200)]
    [InlineData(100, 4, 50)]
    [InlineData(100, 1000, 16)]
    [InlineData(100, 0, int.MaxValue)]
    [InlineData(3, 0, 16)]
    public void A_turn_applies_as_many_entries_as_last_took_two_milliseconds(int entries, int tookMs, int next)
    {
        var pace = new ApplyPace();
        pace.Applied(entries, TimeSpan.FromMilliseconds(tookMs));
        Assert.Equal(next, pace.Entries);
    }

    [Fact]
    public async Task A_log_of_slow_entries_is_applied_whole_and_in_short_turns()
    {
        const int Count = 500;
        var system = new ActorSystem(ActorSystemConfig.Setup().ForActorCluster());
        await using var links = new NodeLinks(new LinkOptions(), TimeProvider.System);
        var storage = NodeStorage.Open(new InMemoryFileSystem(), "/data", new NodeLogOptions(SegmentBytes: 1024 * 1024));
        using var writer = new LogWriter(storage.Log);
        var time = new SlowTime();
        await using var host = new RaftHost(
            system, links, new NodeUid(1), incarnation: 1,
            writer, storage.Snapshots, new NoSnapshots(), this, new RaftOptions(), time, new Xoshiro256(1), NullLoggerFactory.Instance);
        // A learner whose voters are absent does nothing but apply entries.
        var id = new GroupId(1);
        Entry[] log = [.. Enumerable.Range(1, Count).Select(
            i => new Entry { Term = 1, Index = (ulong)i, Kind = EntryKind.Command, Payload = ByteString.CopyFromUtf8("x") })];
        var recovered = new RecoveredGroup(
            id, new HardState(1, NodeUid.None, Count), new GroupConfig { Voters = { 2 }, Learners = { 1 } }, null, log);
        var (longestTurn, applied) = (0UL, new TaskCompletionSource());
        host.Start(recovered, () => new Observed(index =>
        {
            // The replica can start applying before the host has registered it.
            SpinWait.SpinUntil(() => host.Find(id) is not null, WaitTimeout);
            time.Pass(TimeSpan.FromMilliseconds(1));
            // The status is updated at the end of each turn.
            longestTurn = Math.Max(longestTurn, index - (host.Find(id)?.Status.AppliedIndex ?? index));
            if (index == Count) applied.SetResult();
        }));

        await applied.Task.WaitAsync(TestCluster.Soon());
        Assert.InRange(longestTurn, 1UL, 16UL);
    }

    /// <summary>A clock that advances only when the test advances it.</summary>
    sealed class SlowTime : TimeProvider
    {
        long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Volatile.Read(ref _ticks);

        public void Pass(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
    }

    sealed class Observed(Action<ulong> applies) : IStateMachine
    {
        public ulong AppliedIndex { get; private set; }

        public object? Apply(Entry entry)
        {
            applies(AppliedIndex = entry.Index);
            return null;
        }

        public IStateSnapshot Capture() => throw new InvalidOperationException("too few entries for a snapshot");

        public Action Prepare(Stream snapshot) => throw new InvalidOperationException("this test sends no snapshot");
    }
}
