using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests;

/// <summary>Tests the state of a partition that is split and merged, and the partition map.</summary>
public class SplitTests
{
    static readonly NodeUid[] Nodes = [new(1), new(2), new(3)];

    [Fact]
    public void Partitions_that_split_and_merge_behave_like_one_and_retries_execute_once()
    {
        var merges = 0;
        for (var seed = 1; seed <= 40; seed++) merges += new World(seed).Run();
        Assert.True(merges > 40, $"there were {merges} merges");
    }

    [Fact]
    public void A_split_partition_rejects_moved_keys_and_continues_from_the_parent_state()
    {
        var world = new World(0);
        var whole = world.Partitions[0];
        world.Put("a", 1);
        var key = Enumerable.Range(0, 100).Select(i => $"key {i}").First(k => StableHash.Of(k) >= 1UL << 63);
        world.Put(key, 2);
        var half = world.Split(whole, 1UL << 63);

        Assert.Equal(ErrorCode.WrongPartition, World.Apply(whole, World.PutOf(key, "late", null)).Failure?.Code);
        Assert.Equal(ErrorCode.WrongPartition, World.Apply(half, World.PutOf(Enumerable.Range(0, 100).Select(i => $"{i}")
            .First(k => StableHash.Of(k) < 1UL << 63), "late", null)).Failure?.Code);
        Assert.Equal((2u, 2u), (whole.Place.Generation, half.Place.Generation));
        Assert.True(half.Store.TryGet(key, out var kept));
        var version = World.Apply(half, World.PutOf(key, "new", null)).Version;
        Assert.True(version > kept.Version, "versions of a key rise");

        // The two halves never issue the same session ID, and both know the sessions from before the split.
        var open = new PartitionCommand { OpenSession = new OpenSession() }.ToByteString();
        Assert.Empty(Enumerable.Range(0, 50).Select(_ => World.Apply(whole, open).SessionId).Intersect(
            Enumerable.Range(0, 50).Select(_ => World.Apply(half, open).SessionId)));
        Assert.NotNull(half.Sessions.Find(world.Session));

        // The parent carries the child's initial state, also in its snapshots, until it is released.
        var restored = TestPartition.Restored(whole);
        Assert.Equal(Bytes(whole.Carried!), Bytes(restored.Carried!));
        Assert.Equal(whole.Carried!.Snapshot, restored.Carried!.Snapshot);
        World.Apply(restored, Commands.DropSplitOff(restored.Carried.Group, 1));
        Assert.Null(restored.Carried);
    }

    [Fact]
    public void A_split_of_the_map_gives_the_upper_hashes_to_a_new_partition_whose_leader_ends_it()
    {
        var part = new PartitionMapPart();
        part.Apply(new PartitionMapCommand { Map = PartitionMapView.BuildFirst(4, 3, Nodes) });
        var before = part.Current!;

        Assert.Null(part.Apply(new PartitionMapCommand { Split = new PlanSplit { Partition = 1, Generation = 1 } }).Failure);
        var (old, half) = (part.Current!.ById(1)!, part.Current.ById(4)!);
        Assert.Equal((before.Version + 1, 5), (part.Current.Version, part.Current.Partitions.Count));
        Assert.Equal((2u, 2u), (old.Generation, half.Generation));
        Assert.Equal(before.RangeOf(before.ById(1)!), new HashRange(part.Current.RangeOf(old).First, part.Current.RangeOf(half).Last));
        Assert.Equal(part.Current.RangeOf(old).Last + 1, half.FirstHash);
        Assert.Equal(old.Replicas, half.Replicas);
        Assert.Equal((old.Group, 1u, false), (half.CarriedBy, half.Root, half.IsSettled));
        Assert.Same(half, part.Current.CarriedBy(old.Group));

        // Neither is split again before the new partition runs, or by a request that predates the split.
        Assert.Equal(
            ErrorCode.Conflict,
            part.Apply(new PartitionMapCommand { Split = new PlanSplit { Partition = 1, Generation = 2 } }).Failure?.Code);
        Assert.Equal(
            ErrorCode.Conflict,
            part.Apply(new PartitionMapCommand { Split = new PlanSplit { Partition = 4, Generation = 2 } }).Failure?.Code);
        part.Apply(new PartitionMapCommand { Settled = new ReplicasSettled { Partition = 4, ReplicasVersion = 1, Index = 9 } });
        Assert.True(part.Current.ById(4) is { IsSettled: true, CarriedBy: null, IsFromSplit: true });
        Assert.Equal(
            ErrorCode.Conflict,
            part.Apply(new PartitionMapCommand { Split = new PlanSplit { Partition = 4, Generation = 1 } }).Failure?.Code);
        Assert.Equal(
            ErrorCode.InvalidArgument,
            part.Apply(new PartitionMapCommand { Split = new PlanSplit { Partition = 4, Generation = 2, At = 1 } }).Failure?.Code);
        Assert.Null(part.Apply(new PartitionMapCommand { Split = new PlanSplit { Partition = 4, Generation = 2, At = half.FirstHash + 1 } }).Failure);
        Assert.Equal(1u, part.Current.ById(5)!.Root);

        var restored = new PartitionMapPart();
        restored.Restore(part.Save());
        Assert.Equal(part.Current.Map, restored.Current!.Map);
    }

    /// <summary>The partition's parts divide their counters in proportion to the hash ranges.</summary>
    [Fact]
    public void A_partition_that_is_divided_for_the_first_time_learns_where_it_begins_and_ends()
    {
        var part = new PartitionMapPart();
        part.Apply(new PartitionMapCommand { Map = PartitionMapView.BuildFirst(4, 3, Nodes) });
        part.Apply(new PartitionMapCommand { Split = new PlanSplit { Partition = 1, Generation = 1 } });
        var (map, machine) = (part.Current!, new PartitionStateMachine(1, new TestPartition.EchoPart()));
        TestMerge.Apply(machine, SplitSteps.Next(map, map.ById(1)!, machine.Place, null, timeMs: 1, clockMs: 0)!);
        Assert.Equal(map.RangeOf(map.ById(1)!), machine.Place.Range);

        var state = new MemoryStream();
        machine.Carried!.WriteTo(state);
        state.Position = 0;
        var half = new PartitionStateMachine(4, new TestPartition.EchoPart());
        half.Restore(state);
        Assert.Equal(map.RangeOf(map.ById(4)!), half.Place.Range);
    }

    static byte[] Bytes(SplitOff state)
    {
        var bytes = new MemoryStream();
        state.WriteTo(bytes);
        return bytes.ToArray();
    }

    /// <summary>The same requests go to a partition that is split now and then, and to a plain model.</summary>
    sealed class World
    {
        readonly Random _random;
        readonly Dictionary<string, int> _model = [];
        readonly List<(string Key, int Value, SessionRef Reference, ulong Version)> _sent = [];
        int _merges;
        ulong _groups = GroupId.FirstPartition + 100;
        ulong _sequence;

        public World(int seed)
        {
            _random = new Random(seed);
            Partitions = [new PartitionStateMachine(0, new TestPartition.EchoPart())];
            Session = Apply(Partitions[0], new PartitionCommand { OpenSession = new OpenSession() }.ToByteString()).SessionId;
        }

        public List<PartitionStateMachine> Partitions { get; }

        public ulong Session { get; }

        public int Run()
        {
            for (var step = 0; step < 400; step++)
            {
                var key = $"key {_random.Next(60)}";
                if (_random.Next(80) == 0 && Partitions.Count < 6)
                {
                    var old = Partitions[_random.Next(Partitions.Count)];
                    var range = old.Place.Range;
                    Split(old, range.First + 1 + (ulong)(_random.NextDouble() * (range.Last - range.First - 1)));
                }
                else if (_random.Next(60) == 0 && Partitions.Count > 1)
                {
                    var lower = Partitions.Where(p => p.Place.Range.Last < ulong.MaxValue).ElementAt(_random.Next(Partitions.Count - 1));
                    Merge(lower, Partitions.Single(p => p.Place.Range.First == lower.Place.Range.Last + 1));
                }
                else if (_random.Next(4) == 0 && _sent.Count > 0) Repeat();
                else if (_random.Next(5) == 0) Delete(key);
                else Put(key, step);
                if (_random.Next(20) == 0) Partitions[0].Tidy(7);
                if (_random.Next(50) != 0) continue;
                var at = _random.Next(Partitions.Count);
                Partitions[at] = TestPartition.Restored(Partitions[at]);
            }

            foreach (var partition in Partitions)
                Assert.Equal(TestPartition.Snapshot(partition), TestPartition.Snapshot(TestPartition.Restored(partition)));
            foreach (var partition in Partitions)
            {
                while (partition.Tidy(10))
                {
                }
            }

            Assert.Equal(_model.Count, Partitions.Sum(p => p.Store.Count));
            foreach (var (key, value) in _model)
                Assert.Equal($"{value}", Of(key).Store.TryGet(key, out var entry) ? entry.Value.ToStringUtf8() : null);
            return _merges;
        }

        public void Put(string key, int value)
        {
            var reference = new SessionRef { SessionId = Session, Sequence = ++_sequence, LowestPending = _sequence > 50 ? _sequence - 50 : 1 };
            var reply = Apply(Of(key), PutOf(key, $"{value}", reference));
            Assert.Null(reply.Failure);
            _sent.Add((key, value, reference, reply.Version));
            _model[key] = value;
        }

        public PartitionStateMachine Split(PartitionStateMachine old, ulong at)
        {
            Apply(
                old,
                Commands.Split(
                    new SplitPartition
                    {
                        At = at,
                        Partition = (uint)++_groups,
                        Group = _groups,
                        Generation = old.Place.Generation + 1,
                        Voters = { 1, 2, 3 },
                    },
                    1));
            var state = new MemoryStream(Bytes(old.Carried!));
            var half = new PartitionStateMachine((uint)_groups, new TestPartition.EchoPart());
            half.Restore(state);
            Assert.Equal(old.Carried!.Snapshot.Index, half.AppliedIndex);
            Partitions.Add(half);
            return half;
        }

        /// <summary>Once ended, each partition rejects all requests and no longer changes.</summary>
        void Merge(PartitionStateMachine lower, PartitionStateMachine upper)
        {
            var result = TestMerge.Begin(lower, upper, new GroupId(++_groups));
            Assert.Equal(ErrorCode.NotLeader, Apply(upper, PutOf("late", "late", null)).Failure?.Code);
            var state = UnitedState.Of(TestPartition.Restored(lower).Ended!, upper.Ended!, result);
            Assert.Equal(Bytes(state), Bytes(UnitedState.Of(lower.Ended!, TestPartition.Restored(upper).Ended!, result)));
            var both = new PartitionStateMachine(lower.Partition, new TestPartition.EchoPart());
            both.Restore(new MemoryStream(Bytes(state)));
            Assert.Equal((state.Snapshot.Index, result.Generation), (both.AppliedIndex, both.Place.Generation));
            Partitions.Remove(upper);
            Partitions[Partitions.IndexOf(lower)] = both;
            _merges++;
        }

        void Delete(string key)
        {
            Apply(Of(key), Commands.Of(new KvRequest { Delete = new KvDelete { Key = key } }, null, 1));
            _model.Remove(key);
        }

        /// <summary>The partition that now owns the key returns the first reply again.</summary>
        void Repeat()
        {
            var (key, value, reference, version) = _sent[Math.Max(0, _sent.Count - 1 - _random.Next(40))];
            Assert.Equal(version, Apply(Of(key), PutOf(key, $"{value}", reference)).Version);
        }

        PartitionStateMachine Of(string key) => Partitions.Single(p => p.Place.Range.Contains(key));

        public static ByteString PutOf(string key, string value, SessionRef? reference) =>
            Commands.Of(new KvRequest { Put = new KvPut { Key = key, Value = ByteString.CopyFromUtf8(value) } }, reference, 1);

        public static CommandReply Apply(PartitionStateMachine partition, ByteString command) =>
            (CommandReply)partition.Apply(new Entry { Index = partition.AppliedIndex + 1, Term = 1, Kind = EntryKind.Command, Payload = command })!;
    }
}
