using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Tests.Snapshots;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Proto;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>Tests evenly loaded groups whose snapshots all become due at the same time.</summary>
public sealed class ManySnapshotsTests : INodeDirectory
{
    const int Groups = 30;

    public string? AddressOf(NodeUid uid) => null;

    [Fact]
    public async Task Snapshots_of_many_groups_take_turns_and_delay_no_write()
    {
        var system = new ActorSystem(ActorSystemConfig.Setup().ForActorCluster());
        await using var links = new NodeLinks(new LinkOptions(), TimeProvider.System);
        var storage = NodeStorage.Open(new InMemoryFileSystem(), "/data", new NodeLogOptions(SegmentBytes: 1024 * 1024));
        var store = new HeldStore(storage.Snapshots);
        using var writer = new LogWriter(storage.Log);
        var options = new RaftOptions { SnapshotEntries = 5 };
        await using var host = new RaftHost(
            system, links, new NodeUid(1),
            incarnation: 1, writer, store, new NoSnapshots(), this, options, TimeProvider.System, new Xoshiro256(1), NullLoggerFactory.Instance);
        var groups = Enumerable.Range(1, Groups)
            .Select(id => host.Start(new GroupId((ulong)id), new GroupConfig { Voters = { 1 } }, () => new WordList())).ToList();

        // Every group exceeds the snapshot threshold while the store blocks all saves.
        for (var i = 0; i < 10; i++) await Task.WhenAll(groups.Select(WriteAsync));
        await UntilAsync(() => store.Begun >= options.MaxSnapshotsWritten);
        Assert.Equal(options.MaxSnapshotsWritten, store.Begun);

        // Slots are not granted in order, so a group that became due again could take the slot of a waiting group every time.
        store.GoOn.Set();
        var ct = TestCluster.Soon();
        while (groups.FindAll(g => g.Status.SnapshotIndex == 0) is [_, ..] waiting) await Task.WhenAll(waiting.Select(WriteAsync)).WaitAsync(ct);
        Assert.False(store.TookThreadsOfThePool);
    }

    static async Task WriteAsync(IReplicaGroup group)
    {
        var ct = TestCluster.Soon();
        while ((await group.ReplicateAsync(ByteString.CopyFromUtf8("x"), ct)).Outcome != ProposalOutcome.Committed) await Task.Delay(10, ct);
    }

    /// <summary>A snapshot store that blocks saves until the test releases it.</summary>
    sealed class HeldStore(ISnapshotStore inner) : ISnapshotStore
    {
        int _begun;

        public ManualResetEventSlim GoOn { get; } = new();

        public int Begun => Volatile.Read(ref _begun);

        public bool TookThreadsOfThePool { get; private set; }

        public SnapshotMeta Save(GroupId group, SnapshotMeta meta, Action<Stream> write)
        {
            Interlocked.Increment(ref _begun);
            TookThreadsOfThePool |= Thread.CurrentThread.IsThreadPoolThread;
            GoOn.Wait(TestCluster.Soon());
            return inner.Save(group, meta, write);
        }

        public SnapshotMeta? Newest(GroupId group) => inner.Newest(group);

        public Stream Open(GroupId group, SnapshotMeta meta) => inner.Open(group, meta);

        public void Delete(GroupId group) => inner.Delete(group);

        public void PutAside(GroupId group) => inner.PutAside(group);

        public void MarkDiverged(GroupId group, SnapshotMeta meta, Action<Stream> write) => inner.MarkDiverged(group, meta, write);

        public bool IsMarkedDiverged(GroupId group) => inner.IsMarkedDiverged(group);

        public void UnmarkDiverged(GroupId group) => inner.UnmarkDiverged(group);
    }
}
