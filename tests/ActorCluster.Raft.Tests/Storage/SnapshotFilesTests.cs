using ActorCluster.Raft.Storage;
using ActorCluster.Simulation.Disk;
using static ActorCluster.Raft.Tests.Storage.StorageTestData;

namespace ActorCluster.Raft.Tests.Storage;

/// <summary>Tests that a snapshot of a partly file-based state is saved atomically together with its files.</summary>
public class SnapshotFilesTests
{
    const string Folder = "/data/snapshots";

    [Fact]
    public void A12_A_power_loss_at_any_step_of_saving_leaves_the_old_snapshot_or_the_new_one_with_its_files()
    {
        var sawOld = false;
        for (ulong seed = 0; seed < (ulong)Sweep.Seeds(usual: 10, large: 300); seed++)
        {
            for (var step = 0; ; step++)
            {
                var disk = new SimDisk(new Xoshiro256(seed));
                var store = new SnapshotStore(disk, Folder);
                store.Save(G1, Meta(4, 1), new StateInFiles(disk, 4));
                disk.CrashAfterOperations = step;
                var died = false;
                try
                {
                    store.Save(G1, Meta(9, 1), new StateInFiles(disk, 9));
                }
                catch (SimulatedCrashException)
                {
                    died = true;
                }

                disk.Crash();
                store = new SnapshotStore(disk, Folder);
                var newest = store.Verify(G1)!;
                Assert.Equal((byte)newest.Index, store.Open(G1, newest).ReadByte());
                Assert.Single(disk.ListFiles(Folder));
                var files = Path.Combine(Folder, Assert.Single(disk.ListDirectories(Folder)), "a");
                Assert.Equal(["1.sst", $"{newest.Index}.sst", "current"], disk.ListFiles(files));
                sawOld |= newest.Index == 4;
                if (died) continue;
                Assert.Equal(9ul, newest.Index);
                break;
            }
        }

        Assert.True(sawOld);
    }

    [Fact]
    public void A_save_that_runs_out_of_space_leaves_no_files()
    {
        var disk = new SimDisk(new Xoshiro256(1));
        var store = new SnapshotStore(disk, Folder);
        store.Save(G1, Meta(4, 1), new StateInFiles(disk, 4));
        Assert.Throws<DiskFullException>(() => store.Save(G1, Meta(9, 1), new StateInFiles(disk, 9) { FillsDisk = true }));
        disk.IsFull = false;

        Assert.Equal(4ul, store.Verify(G1)!.Index);
        Assert.Single(disk.ListDirectories(Folder));
        store.Delete(G1);
        Assert.Empty(disk.ListDirectories(Folder));
        Assert.Empty(disk.ListFiles(Folder));
    }

    /// <summary>
    /// A state with three files: one shared by all snapshots, one unique to each, and one whose content changes under the same name.
    /// </summary>
    sealed class StateInFiles(SimDisk disk, byte index) : IStateInFiles
    {
        public bool FillsDisk { get; init; }

        public ulong AppliedIndex => index;

        public void WriteTo(Stream output) => throw new NotSupportedException();

        public void Save(Stream output, string directory)
        {
            output.WriteByte(index);
            var folder = Path.Combine(directory, "a");
            disk.CreateDirectory(folder);
            foreach (var (name, content) in new[] { ("1.sst", (byte)1), ($"{index}.sst", index), ("current", index) })
            {
                using var file = disk.Open(Path.Combine(folder, name), FileOpening.Create);
                file.Write(0, [content, 7]);
                disk.IsFull |= FillsDisk;
            }
        }
    }
}
