using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Protocol.Tables;
using ActorCluster.Raft;
using ActorCluster.Raft.Checking;
using ActorCluster.Raft.Storage;
using ActorCluster.TableStore;
using Google.Protobuf;

namespace ActorCluster.Tables.Tests;

/// <summary>Splits, rewrites and transfers partitions whose keys, tables and grains are in files, next to replicas in memory.</summary>
public sealed class PartitionsInFilesTests : IDisposable
{
    static readonly GroupId Parent = new(1000);

    readonly TestDisk _disk = new();
    readonly ObservedFiles _files = new();
    readonly SnapshotStore _store;
    readonly TableDefinition _table = new(Orders.Table()) { Stream = new TableStream { Id = 1, HasNew = true } };
    readonly Random _random = new(1);
    ulong _groups = Parent.Value;

    public PartitionsInFilesTests() => _store = OpenStore("snapshots");

    public void Dispose() => _disk.Dispose();

    [Fact]
    public void Halves_that_share_files_equal_those_in_memory_before_during_and_after_their_cleanup()
    {
        var parent = Filled();
        var upper = Split(parent);
        Write(upper);
        Write(parent);
        Restart(parent);
        Assert.True(parent.OnDisk.HasLeftovers);

        // The second split finds leftovers on both sides of the new partition.
        upper.OnDisk.Tidy(atMost: 10);
        var top = Split(upper);

        foreach (var half in new[] { parent, upper, top })
        {
            Write(half);
            Restart(half);
            foreach (var machine in new[] { half.OnDisk, half.InMemory })
            {
                while (machine.Tidy(atMost: 100)) Assert.True(machine.HasLeftovers);
            }

            // This includes the derived rows, which no snapshot and no hash contains.
            Assert.Equal(RowsOf(half.InMemory), RowsOf(half.OnDisk));
            var before = Keep(half).FilesBytes;
            half.OnDisk.RequestUpkeep(RowUpkeep.Rewrite);
            Assert.InRange(Keep(half).FilesBytes, 1UL, before - 1);
            Restart(half);
            Assert.Equal((false, 0L), (half.OnDisk.HasLeftovers, half.OnDisk.WastedBytes));
        }
    }

    [Fact]
    public void A_fork_writes_all_its_changes_to_one_file()
    {
        using var store = _disk.NewStore();
        store.Set([1], RandomBytes(10));
        var before = Directory.GetFiles(_disk.Keep(store), "*.sst").Length;
        store.Set([2], RandomBytes(10));
        var directory = Path.Combine(_disk.Root, "fork");

        var fork = store.Fork()!;
        Assert.True(fork.TrySave(directory, new RowPatch([([1], [2])], [new Row([3], RandomBytes(10))])));

        Assert.Equal(before + 1, Directory.GetFiles(directory, "*.sst").Length);
        using var load = store.BeginLoad();
        load.AddFiles(directory);
        using var forked = load.Complete();
        Assert.Equal([[2], [3]], forked.Read([], null).Select(row => row.Key));
    }

    [Fact]
    public void A_new_partition_gets_copies_if_its_parent_has_changed_the_files_since_the_split()
    {
        var parent = Filled();
        ApplySplit(parent);
        Write(parent);
        Keep(parent);

        var group = parent.OnDisk.Carried!.Group;
        Assert.Equal(0UL, _store.Save(group, parent.OnDisk.Carried.Snapshot, parent.OnDisk.Carried.Linked!).FilesBytes);

        AssertSnapshotHolds(group, FirstStateOf(parent.InMemory));
        Restart(parent);
        AssertSame(FirstStateOf(parent.InMemory), FirstStateOf(parent.OnDisk));
    }

    [Fact]
    public void A_split_that_an_older_node_may_apply_leaves_no_rows_of_the_other_half_in_a_snapshot()
    {
        var parent = Filled();
        ApplySplit(parent, sharesFiles: false);

        Assert.Null(parent.OnDisk.Carried!.Linked);
        Assert.Equal(0UL, Keep(parent).FilesBytes);
    }

    [Fact]
    public void A_read_error_does_not_condemn_sound_files_that_a_split_has_shared()
    {
        var upper = Split(Filled());
        _store.Doubt(upper.Group);

        AssertSnapshotHolds(upper.Group, upper.InMemory);

        Assert.False(_store.IsDoubted(upper.Group));
    }

    [Fact]
    public void A_table_that_was_rotten_before_a_split_gets_no_valid_checksum()
    {
        var parent = Filled();
        Rot(Path.Combine(_disk.Root, "snapshots"), PartitionSnapshots.KeysFolder);
        ApplySplit(parent);
        var first = parent.OnDisk.Carried!.From(Parent);
        _store.Save(first.Group, first.Snapshot, first.Linked!);

        Assert.Throws<SnapshotDamagedException>(() => _store.Verify(first.Group));
    }

    /// <summary>A table that a compaction has written can wait for its first snapshot for days.</summary>
    [Fact]
    public void A_table_that_rotted_before_its_first_checksum_is_found_by_the_start_after_a_read_error()
    {
        var partition = Filled();
        _disk.Keep(partition.OnDisk.Store.Rows!);
        Rot(Path.Combine(_disk.Root, "kept-1"));
        var meta = Keep(partition);

        _store.Doubt(Parent);

        Assert.Throws<SnapshotDamagedException>(() => _store.Prepare(Parent, meta, OnDisk()));
    }

    [Fact]
    public void A_snapshot_that_replaces_one_of_the_same_index_survives_a_crash_at_each_step()
    {
        var partition = Filled();
        for (var i = 0; i < 2; i++)
        {
            Write(partition);
            Keep(partition);
        }

        var images = 0;
        _files.AtStep = () => ObservedFiles.Copy(Path.Combine(_disk.Root, "snapshots"), Path.Combine(_disk.Root, $"image-{images++}"));
        partition.OnDisk.RequestUpkeep(RowUpkeep.Rewrite);
        Keep(partition);
        _files.AtStep = null;

        Assert.Equal(10, images);
        var sizes = new List<ulong>();
        foreach (var image in Enumerable.Range(0, images).Select(number => $"image-{number}").Append("snapshots"))
        {
            var (store, restarted) = (OpenStore(image), OnDisk());
            sizes.Add(store.Verify(Parent)!.FilesBytes);
            store.Prepare(Parent, store.Newest(Parent)!, restarted)();
            AssertSame(partition.InMemory, restarted);
            Assert.Equal(2, Directory.GetFileSystemEntries(Path.Combine(_disk.Root, image)).Length);
        }

        Assert.True(sizes[^1] < sizes[0]);
    }

    [Theory]
    [InlineData(true, 61)]
    [InlineData(false, 1 << 20)]
    public void A_snapshot_that_is_unpacked_while_it_arrives_holds_the_same_state(bool hasAllOnDisk, int pieceBytes)
    {
        var sender = Filled();
        ApplySplit(sender);

        Receive(sender.InMemory, hasAllOnDisk, pieceBytes);

        AssertSnapshotHolds(new GroupId(1), sender.InMemory);
    }

    [Fact]
    public void Received_rows_are_written_once_although_their_reminders_arrive_out_of_order()
    {
        var sender = new Pair(Parent, InMemory(), InMemory());
        for (var n = 0; n < 160; n++)
        {
            var turn = TurnOf(sender, $"{n}", stateBytes: 256 * 1024);
            turn.Effects = new TurnEffects { Reminders = { new ReminderChange { Name = "r", DueMs = (ulong)_random.Next(1, 1000) } } };
            Apply(sender, turn);
        }

        var saved = Receive(sender.InMemory, hasAllOnDisk: true, pieceBytes: 1 << 20);

        // A flush or a compaction would have written files without this property.
        var ingested = Directory.GetFiles(Path.Combine(_disk.Root, "snapshots"), "*.sst", SearchOption.AllDirectories).Select(File.ReadAllBytes)
            .Where(bytes => bytes.AsSpan().IndexOf("external_sst_file"u8) >= 0).Sum(bytes => (long)bytes.Length);
        Assert.InRange(ingested, 160 * 256 * 1024, (long)saved.FilesBytes);
        Assert.InRange(saved.FilesBytes + saved.SizeBytes, 0UL, 160UL * 256 * 1024 * 102 / 100);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(20_000)]
    public void The_estimate_of_live_and_dead_bytes_follows_deletions_and_survives_a_restart(int count)
    {
        using var rows = _disk.NewStore();
        for (var n = 0; n < count; n++) rows.Set(BitConverter.GetBytes(n), ByteString.CopyFrom(new byte[96]));
        _disk.Keep(rows);
        Assert.Equal(new RowSizes(100L * count, 0), rows.Sizes);

        for (var n = 0; n < count; n += 2) rows.Remove(BitConverter.GetBytes(n));
        Assert.InRange(rows.Sizes!.Value.Live, 45L * count, 55L * count);
        using var load = rows.BeginLoad();
        load.AddFiles(_disk.Keep(rows));
        using var restarted = load.Complete();
        Assert.Equal(rows.Sizes!.Value.Live, restarted.Sizes!.Value.Live);
    }

    /// <summary>Flips a bit in the first block of a table, in place, so that all its links have it.</summary>
    static void Rot(string directory, string folder = "")
    {
        var tables = Directory.GetFiles(directory, "*.sst", SearchOption.AllDirectories);
        var path = tables.Where(table => Path.GetDirectoryName(table)!.EndsWith(folder, StringComparison.Ordinal)).Max(StringComparer.Ordinal)!;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var bytes = new byte[1];
        RandomAccess.Read(file, bytes, 100);
        bytes[0] ^= 1;
        RandomAccess.Write(file, bytes, 100);
    }

    static PartitionStateMachine InMemory() => new(0, new TablePart(new MemoryRowStore()), new GrainStatePart()) { KeyRows = new MemoryRowStore() };

    static void AssertSame(PartitionStateMachine expected, PartitionStateMachine actual) =>
        Assert.Equal(StateHasher.Of(expected.Capture()), StateHasher.Of(actual.Capture()));

    static string[] RowsOf(PartitionStateMachine machine)
    {
        _ = machine.Capture(); // writes the rows of the locks
        IRowStore[] stores = [machine.Store.Rows!, ((IPartitionPart)machine.Part<TablePart>()).Rows!, ((IPartitionPart)GrainsOf(machine)).Rows!];
        return [.. stores.SelectMany(store => store.Read([], null)).Select(row => $"{Convert.ToHexString(row.Key)} {row.Value.ToBase64()}")];
    }

    static GrainStatePart GrainsOf(PartitionStateMachine machine) => machine.Part<GrainStatePart>();

    /// <summary>Returns the new partition as every release derives it: from the chunks that its parent holds.</summary>
    static PartitionStateMachine FirstStateOf(PartitionStateMachine parent)
    {
        using var bytes = new MemoryStream();
        parent.Carried!.WriteTo(bytes);
        bytes.Position = 0;
        var machine = InMemory();
        machine.Restore(bytes);
        return machine;
    }

    static void Apply(Pair pair, ByteString command)
    {
        var entry = new Entry { Index = pair.InMemory.AppliedIndex + 1, Term = 1, Kind = EntryKind.Command, Payload = command };
        Assert.Equal(pair.InMemory.Apply(entry), pair.OnDisk.Apply(entry));
    }

    static void Apply(Pair pair, IMessage command) => Apply(
        pair, Commands.Of(command is TableCommand ? TablePart.PartName : GrainStatePart.PartName, command.ToByteString(), null, 0, timeMs: 1));

    PartitionStateMachine OnDisk() => new(0, new TablePart(_disk.NewStore()), new GrainStatePart(_disk.NewStore())) { KeyRows = _disk.NewStore() };

    SnapshotStore OpenStore(string name) => new(_files, Path.Combine(_disk.Root, name))
    {
        VerifyFolder = _disk.Rows.Verify,
        Whole = (_, content, folders) =>
            new WholeSnapshot(content, folders, [new TablePart(_disk.NewStore()), new GrainStatePart(_disk.NewStore())], _disk.NewStore()),
    };

    /// <summary>Returns a partition with rows in files, and with later changes in memory.</summary>
    Pair Filled()
    {
        var pair = new Pair(Parent, OnDisk(), InMemory());
        Apply(pair, new TableCommand { Define = _table });
        Apply(pair, new GrainCommand { Index = new() { Kind = "k", Id = 1, Define = new GrainIndexDefinition { Kind = "k", Id = 1 } } });
        Apply(pair, new GrainCommand { Index = new() { Kind = "k", Id = 1, Scan = new GrainIndexScan { Phase = GrainIndexPhase.Building } } });
        Write(pair);
        Assert.NotEqual(0UL, Keep(pair).FilesBytes);
        Write(pair);
        return pair;
    }

    void Write(Pair pair)
    {
        for (var step = 0; step < 200; step++)
        {
            var name = $"{_random.Next(100)}";
            var put = new KvPut { Key = name, Value = RandomBytes(300), TtlMs = (ulong)_random.Next(2) * 300 };
            var request = _random.Next(5) == 0 ? new KvRequest { Delete = new KvDelete { Key = name } } : new KvRequest { Put = put };
            Apply(pair, Commands.Of(request, session: null, timeMs: 1, clockMs: pair.InMemory.AppliedIndex));
            var order = Orders.Order(name, 1, _random.Next(2) == 0 ? "open" : null);
            Apply(pair, new TableCommand
            {
                Table = new TableRef { Id = _table.Id, Version = _table.Version },
                Write = new WriteItems { Writes = { _random.Next(5) == 0 ? new ItemWrite { Key = order, Delete = true } : Orders.Put(order) } },
            });
            Apply(pair, GrainCommandFor(pair, name));
        }

        AssertSame(pair.InMemory, pair.OnDisk);
    }

    /// <summary>Returns a lock, a dead letter, or a turn with a message, a reminder and a row of a collection.</summary>
    GrainCommand GrainCommandFor(Pair pair, string identity)
    {
        var turn = TurnOf(pair, identity, stateBytes: 300);
        switch (_random.Next(20))
        {
            case 0:
                return new GrainCommand { Transaction = new() { Transaction = new() { Number = 1 }, Grains = { new GrainLock { Turn = turn } } } };
            case < 8:
                var (grain, tick) = (new GrainRef { Kind = "k", Identity = identity }, new ReminderTick { Name = "r", DueMs = 5 });
                var dead = new FailedTick { Grain = grain, Tick = tick, Attempts = new() { Count = 1 }, Failure = new Failure() };
                return new GrainCommand { Progress = new EffectsProgress { DeadTicks = { dead }, MaxDeadLetterBytes = long.MaxValue } };
            case 8:
                turn.Effects = new TurnEffects { DeleteState = true };
                return turn;
            default:
                turn.Effects = new TurnEffects
                {
                    Messages = { new OutgoingMessage { Partition = (uint)_random.Next(3), Kind = "k", Identity = "to" } },
                    Reminders = { new ReminderChange { Name = "r", DueMs = 5 } },
                    Rows = { new CollectionRow { Key = ByteString.CopyFrom(2, (byte)_random.Next(3)), Value = RandomBytes(10) } },
                    RowsHeader = ByteString.CopyFrom(16, 1),
                };
                return turn;
        }
    }

    GrainCommand TurnOf(Pair pair, string identity, int stateBytes) => new()
    {
        Kind = "k",
        Identity = identity,
        Epoch = new() { Term = 99 },
        BaseVersion = GrainsOf(pair.InMemory).Find("k", identity).Version,
        HasState = true,
        State = RandomBytes(stateBytes),
    };

    ByteString RandomBytes(int count)
    {
        var bytes = new byte[count];
        _random.NextBytes(bytes);
        return ByteString.CopyFrom(bytes);
    }

    void ApplySplit(Pair pair, bool sharesFiles = true)
    {
        var place = pair.InMemory.Place;
        var split = new SplitPartition
        {
            At = place.Range.First + ((place.Range.Last - place.Range.First) / 2),
            Partition = (uint)++_groups,
            Group = _groups,
            Generation = place.Generation + 1,
            Voters = { 1 },
            ClosesShards = true,
            SharesFiles = sharesFiles,
        };
        Apply(pair, Commands.Split(split, timeMs: 1));
    }

    /// <summary>Splits a partition, and returns the upper half.</summary>
    Pair Split(Pair parent)
    {
        ApplySplit(parent);
        var (first, read) = (parent.OnDisk.Carried!, _disk.Rows.RowsRead);
        var upper = new Pair(first.Group, OnDisk(), FirstStateOf(parent.InMemory));
        Assert.NotEqual(0UL, _store.Save(first.Group, first.Snapshot, first.Linked!).FilesBytes);
        var letters = GrainsOf(upper.InMemory).Capture().Sum(chunk => GrainStates.Parser.ParseFrom(chunk).DeadLetters.Count);
        Assert.InRange(_disk.Rows.RowsRead - read, 0, letters + 30); // The others are locks and counts.
        upper.OnDisk = AssertSnapshotHolds(first.Group, upper.InMemory);
        Assert.True(upper.OnDisk.HasLeftovers);
        Apply(parent, Commands.DropSplitOff(first.Group, timeMs: 1));
        return upper;
    }

    SnapshotMeta Keep(Pair pair)
    {
        var meta = new SnapshotMeta { Index = pair.OnDisk.AppliedIndex, Term = 1, Config = new GroupConfig { Voters = { 1 } } };
        meta = _store.Save(pair.Group, meta, pair.OnDisk.CaptureToKeep());
        pair.OnDisk.EndKeeping();
        return meta;
    }

    void Restart(Pair pair)
    {
        Assert.NotEqual(0UL, Keep(pair).FilesBytes);
        pair.OnDisk.Dispose();
        pair.OnDisk = AssertSnapshotHolds(pair.Group, pair.InMemory);
    }

    /// <summary>Loads a snapshot in memory, from the stream that other nodes get, and from its files. Returns the latter.</summary>
    PartitionStateMachine AssertSnapshotHolds(GroupId group, PartitionStateMachine expected)
    {
        var (inMemory, onDisk) = (InMemory(), OnDisk());
        foreach (var machine in new[] { inMemory, onDisk })
        {
            _store.Prepare(group, _store.Newest(group)!, machine)();
            AssertSame(expected, machine);
        }

        Assert.False(inMemory.HasLeftovers);
        Assert.All(inMemory.Store.Capture().Entries(), entry => Assert.True(expected.Place.Range.Contains(entry.Key)));
        return onDisk;
    }

    SnapshotMeta Receive(PartitionStateMachine sender, bool hasAllOnDisk, int pieceBytes)
    {
        using MemoryStream sent = new(), rest = new();
        sender.Capture().WriteTo(sent);
        using var unpacker = hasAllOnDisk
            ? new SnapshotUnpacker([new TablePart(_disk.NewStore()), new GrainStatePart(_disk.NewStore())], _disk.NewStore())
            : new SnapshotUnpacker([new TablePart(_disk.NewStore())], keys: null);
        foreach (var piece in sent.ToArray().Chunk(pieceBytes)) unpacker.Add(piece, rest);
        var meta = new SnapshotMeta { Index = sender.AppliedIndex, Term = 1, Config = new GroupConfig { Voters = { 1 } } };
        meta = _store.Save(new GroupId(1), meta, unpacker.Complete(meta.Index, rest.WriteTo));
        Assert.NotEqual(0UL, meta.FilesBytes);
        return meta;
    }

    /// <summary>Two replicas of a partition that apply the same entries.</summary>
    sealed class Pair(GroupId group, PartitionStateMachine onDisk, PartitionStateMachine inMemory)
    {
        public GroupId Group => group;

        public PartitionStateMachine OnDisk { get; set; } = onDisk;

        public PartitionStateMachine InMemory => inMemory;
    }
}
