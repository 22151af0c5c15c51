using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Testing.Disks;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

public class FullDiskTests
{
    public enum Operation
    {
        Write,
        Snapshot,
        Split,
        Merge,
        AutomaticMerge,
        Move,
        Replace,
        Start,
        Backup,
    }

    public enum Filling
    {
        /// <summary>Another program has taken every free byte, but the log still has its spare segment.</summary>
        Before,

        /// <summary>In addition, writes have used up the spare segment.</summary>
        LongBefore,

        /// <summary>Each disk fills up when its node creates the next snapshot's file.</summary>
        During,
    }

    public static TheoryData<Operation, Filling> Cases()
    {
        (Operation, Filling)[] usual = [(Operation.Split, Filling.During), (Operation.Move, Filling.LongBefore), (Operation.Start, Filling.Before)];
        var all = Enum.GetValues<Operation>().SelectMany(_ => Enum.GetValues<Filling>(), (operation, filling) => (operation, filling));
        var cases = new TheoryData<Operation, Filling>();
        foreach (var (operation, filling) in Sweep.IsLarge ? all : usual) cases.Add(operation, filling);
        return cases;
    }

    [SmallDiskTheory]
    [MemberData(nameof(Cases))]
    public async Task Full_disks_end_no_node_and_everything_recovers(Operation operation, Filling filling)
    {
        await using var cluster = await FullDiskScenario.StartAsync();
        if (operation is Operation.Merge or Operation.AutomaticMerge) await cluster.ChangeAsync(new ChangePartition(), partitions: 2);
        if (filling == Filling.During) cluster.FillAtNextSnapshot();
        else cluster.Fill();
        if (filling == Filling.LongBefore) await cluster.WriteUntilRejectedAsync();

        await RunAsync(cluster, operation, mayBeRejected: filling != Filling.During);
        await cluster.ReadsAllAsync();
        await cluster.DeleteOneAsync();

        cluster.Free();
        await cluster.WriteAllAsync();
        await cluster.IsHealthyAsync();
        if (operation is Operation.Split or Operation.Merge) await cluster.ChangeAsync(new ChangePartition(), cluster.Partitions + 1);
        await cluster.ReadsAllAsync();
    }

    /// <summary>Two of three nodes have free space, so all writes must continue, including those to partitions that the third node leads.</summary>
    [Fact]
    public async Task A_node_whose_disk_is_full_transfers_its_leaderships_and_regains_none()
    {
        await using var cluster = await new ClusterBuilder(2).Options(options =>
        {
            options.LeaderBalanceAfter = TimeSpan.FromMilliseconds(100);
            options.PlacementInterval = TimeSpan.FromMilliseconds(50);
        }).StartAsync();
        // Enough space for one log segment, its reserve, and a little for everything else.
        var full = await cluster.AddNodeAsync(node => node.Files(new InMemoryFileSystem(140 * 1024 * 1024)));
        await UntilAsync(() => full.Groups.Any(g => g.Status.Role == RaftRole.Leader), () => Describe(full));

        var value = ByteString.CopyFrom(new byte[1024 * 1024]);
        var refused = 0;
        for (var i = 0; i < 100; i++)
            if ((await PutAsync($"k{i % 8}", value)).Failure is not null) refused++;
        await UntilAsync(() => full.Groups.All(g => g.Status.Role != RaftRole.Leader), () => Describe(full));
        Assert.True(refused < 50, $"{refused} writes were refused");
        for (var i = 0; i < 50; i++) Assert.Null((await PutAsync($"small-{i}", ByteString.CopyFromUtf8("x"))).Failure);
        Assert.All(full.Groups, g => Assert.NotEqual(RaftRole.Leader, g.Status.Role));

        async Task<KvReply> PutAsync(string key, ByteString bytes) =>
            await cluster.Nodes[0].Kv.ExecuteAsync(key, new KvRequest { Put = new KvPut { Key = key, Value = bytes } }, Soon);
    }

    static async Task RunAsync(FullDiskScenario cluster, Operation operation, bool mayBeRejected)
    {
        switch (operation)
        {
            case Operation.Write:
                await cluster.WriteUntilRejectedAsync();
                break;
            case Operation.Snapshot:
                await cluster.DeleteOneAsync();
                await cluster.FailsSnapshotAsync();
                break;
            case Operation.Split or Operation.Merge:
                var (change, partitions) = operation == Operation.Split ? (new ChangePartition(), 2) : (new ChangePartition { MergeNext = true }, 1);
                if (await Record.ExceptionAsync(() => cluster.ChangeAsync(change, partitions)) is not { } rejection) break;
                Assert.True(mayBeRejected && rejection.Message.Contains("disk space", StringComparison.Ordinal), rejection.ToString());
                break;
            case Operation.AutomaticMerge:
                await cluster.MergeAsCoordinatorAsync();
                Assert.True(mayBeRejected || cluster.Partitions == 1);
                break;
            case Operation.Move:
                await cluster.AddLargeNodeAsync();
                await cluster.ChangeAsync(new ChangePartition { MoveTo = "n4" }, partitions: 1);
                await cluster.HasReplicaAsync(3);
                break;
            case Operation.Replace:
                await cluster.LoseNodeAsync(2);
                await cluster.AddLargeNodeAsync();
                await UntilAsync(() => Record.ExceptionAsync(() => cluster.Client.Admin.RemoveAsync("n3", "a test", Soon)), error => error is null);
                await cluster.HasReplicaAsync(3);
                break;
            case Operation.Start:
                for (var round = 0; round < 2; round++) await cluster.RestartAllAsync();
                break;
            case Operation.Backup:
                await cluster.Client.Backups.TakeAsync(new BackupFolder(cluster.BackupDirectory));
                break;
        }
    }

    static string Describe(ClusterNode node) => $"{string.Join(", ", node.Groups.Select(g => g.Status))}\n{node.Partitions()}";
}
