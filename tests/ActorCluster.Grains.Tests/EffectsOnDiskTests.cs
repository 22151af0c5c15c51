using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Tables.Tests;

namespace ActorCluster.Grains.Tests;

/// <summary>Runs the same tests with grains on disk. Their snapshots have files and are installed into both disk and memory stores.</summary>
public sealed class EffectsOnDiskTests : EffectsPartTests, IDisposable
{
    static readonly GroupId Group = new(1000);

    TestDisk? _disk;

    TestDisk Disk => _disk ??= new TestDisk();

    SnapshotStore Store => field ??= new SnapshotStore(OsFileSystem.Instance, Path.Combine(Disk.Root, "snapshots"))
    {
        Whole = (_, content, folders) => new WholeSnapshot(content, folders, [new GrainStatePart(Disk.NewStore())], Disk.NewStore()),
    };

    private protected override PartitionStateMachine NewMachine() => new(0, new GrainStatePart(Disk.NewStore()));

    private protected override PartitionStateMachine Restored(PartitionStateMachine machine, Random random)
    {
        if (random.Next(8) > 0) return base.Restored(machine, random); // real syncs are slow
        var kept = Store.Save(
            Group, new SnapshotMeta { Index = machine.AppliedIndex, Term = 1, Config = new GroupConfig { Voters = { 1 } } }, machine.CaptureToKeep());
        machine.EndKeeping();
        var restored = random.Next(2) == 0 ? NewMachine() : new PartitionStateMachine(0, new GrainStatePart());
        Store.Prepare(Group, kept, restored)();
        return restored;
    }

    public void Dispose() => _disk?.Dispose();
}
