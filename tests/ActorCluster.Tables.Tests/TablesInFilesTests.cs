using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Protocol.Tables;
using ActorCluster.Raft;
using ActorCluster.Raft.Checking;
using ActorCluster.Raft.Storage;
using ActorCluster.TableStore;
using Google.Protobuf;

namespace ActorCluster.Tables.Tests;

/// <summary>Snapshots of a partition whose tables are on disk, in the node's real store.</summary>
public sealed class TablesInFilesTests : IDisposable
{
    static readonly GroupId Group = new(1000);

    readonly TestDisk _disk = new();
    readonly TableDefinition _table = Orders.Table();

    public void Dispose() => _disk.Dispose();

    [Fact]
    public void A_state_on_disk_is_the_same_as_one_in_memory_wherever_it_goes()
    {
        var (onDisk, inMemory) = (OnDisk(), InMemory());
        var store = OpenStore();
        for (var round = 1; round <= 3; round++)
        {
            Write(onDisk, round);
            Write(inMemory, round);
            Same(inMemory, onDisk);
            Assert.Equal((inMemory.Store.Count, inMemory.NextDeadlineMs), (onDisk.Store.Count, onDisk.NextDeadlineMs));
            Assert.Equal(Scan(inMemory, backwards: false), Scan(onDisk, backwards: false));
            Assert.Equal(Scan(inMemory, backwards: true), Scan(onDisk, backwards: true));
            var kept = Keep(store, onDisk);
            Same(inMemory, onDisk);
            Assert.True(kept.FilesBytes > 0);
            Assert.Equal(kept, OpenStore().Newest(Group));

            foreach (var restarted in new[] { OnDisk(), InMemory() })
            {
                store.Prepare(Group, kept, restarted)();
                Same(inMemory, restarted);
            }

            using var whole = store.OpenWhole(Group, kept);
            var (first, again) = (Read(whole), Read(whole));
            Assert.Equal(whole.Length, first.Length);
            Assert.Equal(first, again);
            foreach (var follower in new[] { OnDisk(), InMemory() })
            {
                follower.Restore(new MemoryStream(first));
                Same(inMemory, follower);
            }
        }
    }

    [Theory]
    [InlineData("list", "missing")]
    [InlineData("list", "changed")]
    [InlineData("*.sst", "missing")]
    [InlineData("*.sst", "shorter")]
    [InlineData("*.sst", "changed")]
    [InlineData("MANIFEST*", "changed")]
    [InlineData("CURRENT", "changed")]
    [InlineData("OPTIONS*", "changed")]
    [InlineData("live-bytes", "changed")]
    public void Damage_of_a_file_is_damage_of_the_snapshot(string file, string damage)
    {
        var machine = OnDisk();
        Write(machine, 1);
        var store = OpenStore();
        Keep(store, machine);
        var path = Directory.GetFiles(Path.Combine(_disk.Root, "snapshots"), file, SearchOption.AllDirectories).First();
        var bytes = File.ReadAllBytes(path);
        bytes[bytes.Length / 2] ^= 1;
        File.Delete(path); // the live database has the same file
        if (damage != "missing") File.WriteAllBytes(path, damage == "shorter" ? bytes[..^1] : bytes);

        // Startup reads only the end of a table.
        if (damage == "changed" && file == "*.sst" && bytes.Length > 2 * 4096) Assert.NotNull(store.Newest(Group));
        else Assert.Equal(Group, Assert.Throws<SnapshotDamagedException>(() => store.Newest(Group)).Group);
        Assert.Throws<SnapshotDamagedException>(() => store.Verify(Group));
        store.PutAside(Group);
        Assert.Null(OpenStore().Newest(Group));
    }

    [Fact]
    public void The_files_of_an_older_snapshot_are_damage_although_they_match_their_list()
    {
        var (machine, store) = (OnDisk(), OpenStore());
        var (snapshots, older) = (Path.Combine(_disk.Root, "snapshots"), Path.Combine(_disk.Root, "older"));
        Write(machine, 1);
        Keep(store, machine);
        Directory.Move(Assert.Single(Directory.GetDirectories(snapshots)), older);
        Write(machine, 2);
        Keep(store, machine);
        var newer = Assert.Single(Directory.GetDirectories(snapshots));
        Directory.Delete(newer, recursive: true);
        Directory.Move(older, newer);

        Assert.Throws<SnapshotDamagedException>(() => store.Newest(Group));
    }

    /// <summary>A checkpoint copies the MANIFEST of the open database, so one that rots there gets a valid checksum in the next snapshot.</summary>
    [Fact]
    public void No_flipped_bit_in_a_MANIFEST_without_a_checksum_hides_rows()
    {
        using var rows = _disk.NewStore();
        var directory = "";
        for (byte key = 1; key <= 3; key++)
        {
            rows.Set([key], ByteString.CopyFrom(key));
            directory = _disk.Keep(rows);
        }

        var path = Assert.Single(Directory.GetFiles(directory, "MANIFEST*"));
        var sound = File.ReadAllBytes(path);

        // RocksDB mistakes a record whose length exceeds the file for a torn write. A record is a checksum, a length, a type and a body.
        for (var record = 0; record < sound.Length; record += 7 + BitConverter.ToUInt16(sound, record + 4))
        {
            var rotten = sound.ToArray();
            rotten[record + 5] ^= 0x40;
            File.WriteAllBytes(path, rotten);
            using var load = rows.BeginLoad();
            if (Record.Exception(() => load.AddFiles(directory)) is FilesDamagedException) continue;
            using var loaded = load.Complete();
            Assert.Equal(3, loaded.Read([], null).Count());
        }
    }

    [Fact]
    public void A_suspect_snapshot_is_fully_verified_at_the_next_start()
    {
        var machine = OnDisk();
        Write(machine, 1);
        var store = OpenStore();
        Keep(store, machine);
        store.Doubt(Group);
        Assert.True(OpenStore().IsDoubted(Group));
        Assert.NotNull(store.Verify(Group));
        Assert.False(store.IsDoubted(Group));
        Write(machine, 2);
        Keep(store, machine);
        Assert.Single(Directory.GetDirectories(Path.Combine(_disk.Root, "snapshots")));
    }

    SnapshotStore OpenStore() => new(OsFileSystem.Instance, Path.Combine(_disk.Root, "snapshots"))
    {
        VerifyFolder = _disk.Rows.Verify,
        Whole = (_, content, folders) => new WholeSnapshot(content, folders, [new TablePart(_disk.NewStore())], _disk.NewStore()),
    };

    static SnapshotMeta Keep(SnapshotStore store, PartitionStateMachine machine)
    {
        var kept = store.Save(
            Group, new SnapshotMeta { Index = machine.AppliedIndex, Term = 1, Config = new GroupConfig { Voters = { 1 } } }, machine.CaptureToKeep());
        machine.EndKeeping();
        return kept;
    }

    PartitionStateMachine OnDisk() => new(0, new TablePart(_disk.NewStore())) { KeyRows = _disk.NewStore() };

    static PartitionStateMachine InMemory() => new(0, new TablePart(new MemoryRowStore()));

    void Write(PartitionStateMachine machine, int round)
    {
        if (round == 1) Apply(machine, new TableCommand { Define = _table });
        for (var n = 0; n < 300; n++)
        {
            // Some with a time to live, which the clock of the partition reaches.
            var key = $"{(char)('a' + (n * round % 23))}/ü\uffff{(n + round) % 100}";
            Apply(machine, n % 5 == 0
                ? new KvRequest { Delete = new KvDelete { Key = key } }
                : new KvRequest
                {
                    Put = new KvPut
                    {
                        Key = key,
                        Value = ByteString.CopyFromUtf8($"{n}"),
                        ContentType = n % 2 == 0 ? "text/plain" : "",
                        TtlMs = n % 3 == 0 ? (ulong)n : 0,
                    }
                });
            if (n % 7 == 0) Apply(machine, new KvRequest { Put = new KvPut { Key = key, Lease = LeaseIds.Of("", 1, (ulong)n % 2) } });
            if (n == 150) Apply(machine, Commands.DropLeased(new LeaseList { Ids = { LeaseIds.Of("", 1, 0) } }, timeMs: 1));
            var order = Orders.Order($"customer {(n + round) % 100}", n, n % 3 == 0 ? "open" : null);
            Apply(machine, new TableCommand
            {
                Table = new TableRef { Id = _table.Id, Version = _table.Version },
                Write = new WriteItems { Writes = { (n + round) % 4 == 0 ? new ItemWrite { Key = order, Delete = true } : Orders.Put(order) } },
            });
        }
    }

    static void Apply(PartitionStateMachine machine, KvRequest request)
    {
        var command = PartitionCommand.Parser.ParseFrom(Commands.Of(request, session: null, timeMs: 1));
        command.ClockMs = machine.AppliedIndex;
        Apply(machine, command.ToByteString());
    }

    static void Apply(PartitionStateMachine machine, TableCommand command) =>
        Apply(machine, Commands.Of(TablePart.PartName, command.ToByteString(), session: null, requestHash: 0, timeMs: 1));

    static void Apply(PartitionStateMachine machine, ByteString payload)
    {
        machine.Apply(new Entry { Index = machine.AppliedIndex + 1, Term = 1, Kind = EntryKind.Command, Payload = payload });
    }

    static void Same(PartitionStateMachine expected, PartitionStateMachine machine) =>
        Assert.Equal(StateHasher.Of(expected.Capture()), StateHasher.Of(machine.Capture()));

    static KvReply Scan(PartitionStateMachine machine, bool backwards) =>
        new KeyReader(machine.Store.Capture(), machine.ClockMs, 0).Read(
            new KvScan { Range = new KvRange { Prefix = "c/", To = "f" }, Backwards = backwards, Limit = 1000 });

    static byte[] Read(Stream stream)
    {
        stream.Position = 0;
        var bytes = new MemoryStream();
        stream.CopyTo(bytes);
        return bytes.ToArray();
    }
}
