using System.Diagnostics.CodeAnalysis;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests.Collections;

/// <summary>Tests the rows of durable collections through snapshots, splits, merges, backups and deletion.</summary>
public sealed class CollectionStorageTests
{
    static readonly int Entries = Sweep.Size("COLLECTION_ENTRIES", usual: 10_000, large: 1_000_000);

    readonly CountingStore _rows = new(new MemoryRowStore(), new int[1]);
    readonly GrainStatePart _part;

    public CollectionStorageTests() => _part = new GrainStatePart(_rows);

    internal static GrainStatePart Restored(IEnumerable<ByteString> chunks)
    {
        var part = new GrainStatePart();
        var restore = part.BeginRestore();
        foreach (var chunk in chunks) restore.Add(chunk);
        restore.Complete();
        return part;
    }

    [Fact]
    public void The_rows_and_log_bytes_of_a_turn_do_not_depend_on_the_size_of_the_collection()
    {
        var (small, large) = (Filled("a", 200), Filled("b", Entries));
        Action<ScriptGrain>[] scripts =
        [
            grain => grain.Texts[5] = "changed",
            grain => grain.Texts.Remove(6),
            grain => grain.Texts.Add(-1, grain.Texts.From(100).Take(3).Last().Value),
        ];
        foreach (var script in scripts)
        {
            var touched = _rows.Count(() => small.Write(script));
            Assert.InRange(touched, 1, 25);
            Assert.Equal(touched, _rows.Count(() => large.Write(script)));
            Assert.InRange(large.LastEntryBytes, 1, 300);
        }
    }

    [Fact]
    public void A_queue_reads_only_its_head()
    {
        var rig = new CollectionRig(_part);
        rig.Write(grain => Enumerable.Range(0, 2000).ToList().ForEach(i => grain.Jobs.Enqueue(new StringValue { Value = $"{i}" })));
        var first = _rows.Count(() => rig.Write(grain => grain.Jobs.Dequeue()));
        rig.Write(grain => Enumerable.Range(0, 1990).ToList().ForEach(_ => grain.Jobs.Dequeue()));
        Assert.Equal(first, _rows.Count(() => rig.Write(grain => Assert.Equal("1991", grain.Jobs.Dequeue().Value))));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Removing_a_large_collection_is_a_small_step_and_its_rows_are_swept_later(bool deletesState)
    {
        var rig = Filled("a", Entries);
        var reader = rig.BeginRead();
        Assert.InRange(_rows.Count(() => rig.Write(deletesState ? grain => grain.Delete() : grain => grain.Texts.Clear())), 1, 600);
        Assert.InRange(rig.LastEntryBytes, 1, 200);
        rig.Activate();
        rig.Write(grain => Assert.True(grain.Texts.TryAdd(1, "again")));
        var snapshot = _part.Capture().ToList();
        Assert.InRange(snapshot.Sum(chunk => chunk.Length), 1, 500);

        using var machine = new PartitionStateMachine(0, _part);
        Assert.True(((IPartitionPart)_part).HasGarbage);
        for (var hasMore = true; hasMore;) Assert.InRange(_rows.Count(() => hasMore = machine.Tidy(1000)), 1, 2100);
        Assert.False(((IPartitionPart)_part).HasGarbage);
        Assert.Equal(snapshot, _part.Capture());
        Assert.Equal(Restored(snapshot).Bytes, _part.Bytes);
        rig.Read(grain => Assert.Equal(["again"], grain.Texts.Values));
        CollectionRig.Succeeded(reader(grain => AssertFilled(grain, Entries)));
    }

    [Fact]
    public void A_large_grain_is_spread_over_bounded_snapshot_chunks()
    {
        Filled("a", Entries);
        var chunks = _part.Capture().ToList();
        Assert.True(chunks.Sum(chunk => (long)chunk.Length) > Limits.MaxValueBytes);
        Assert.All(chunks, chunk => Assert.InRange(chunk.Length, 1, 300 * 1024));
        var restored = Restored(chunks);
        Assert.Equal(chunks, restored.Capture());
        new CollectionRig(restored).Read(grain => AssertFilled(grain, Entries));
        Assert.Throws<InvalidDataException>(() => Restored([chunks[0], chunks[2], chunks[1]]));
    }

    [Fact]
    public void Collections_follow_their_grains_through_a_split_and_a_merge()
    {
        var rigs = Enumerable.Range(0, 12).Select(i => Filled($"grain {i}", 30)).ToList();
        var (kept, gone) = HashRange.All.DivideAt(1UL << 63);
        Assert.InRange(rigs.Count(rig => kept.Contains(rig.Identity)), 1, rigs.Count - 1);
        Assert.InRange(_part.Weigh().Where(weight => weight.Hash == StableHash.Of("grain 0")).Sum(weight => weight.Bytes), 3000, 6000);

        var moved = _part.Divide(new Division(0, kept, gone, new GroupId(2000)));
        _part.Hold(kept);
        var lower = _part.Capture().ToList();
        while (_part.Tidy(7))
        {
        }

        var upper = Restored(moved);
        Assert.Equal(lower, _part.Capture());
        Assert.Equal(Restored(lower).Bytes, _part.Bytes);
        foreach (var rig in rigs)
        {
            var hasMoved = gone.Contains(rig.Identity);
            new CollectionRig(upper, rig.Identity).Read(grain => AssertFilled(grain, hasMoved ? 30 : 0));
            if (hasMoved) CollectionRig.Failed(rig.BeginRead()(grain => _ = grain.Texts.Count), "superseded");
            else rig.Read(grain => AssertFilled(grain, 30));
        }

        var united = Restored(_part.Unite(lower, upper.Capture(), new Union(0, kept, 1, gone, new GroupId(2001))));
        foreach (var rig in rigs) new CollectionRig(united, rig.Identity).Read(grain => AssertFilled(grain, 30));
    }

    [Fact]
    public void A_backup_replaces_the_collections_of_a_grain_when_its_last_row_arrives()
    {
        var rig = Filled("a", 4000);
        var backup = _part.Capture().ToList();
        rig.Write(grain =>
        {
            grain.Texts[-1] = "after the backup";
            grain.Numbers.Add(1);
        });

        foreach (var target in new[] { new GrainStatePart(), _part })
        {
            foreach (var chunk in backup)
            {
                var before = target.Find("kind", "a").Version;
                target.Import(chunk, HashRange.All, CollectionRig.NextEntry());
                Assert.True(target.Find("kind", "a").Version > before);
                ((IPartitionPart)target).Sweep(10);
                new CollectionRig(target).Read(grain => AssertFilled(grain, ReferenceEquals(chunk, backup[^1]) ? 4000 : 0));
            }

            Assert.False(((IPartitionPart)target).Sweep(int.MaxValue));
            Assert.Equal(backup.Skip(1), target.Capture().Skip(1));
        }
    }

    static string TextOf(int key) => $"{key}".PadRight(100, '.');

    static void AssertFilled(ScriptGrain grain, int count)
    {
        Assert.Equal((count, 0), (grain.Texts.Count, grain.Numbers.Count));
        Assert.True(grain.Texts.SequenceEqual(Enumerable.Range(0, count).Select(key => KeyValuePair.Create(key, TextOf(key)))));
    }

    CollectionRig Filled(string identity, int count)
    {
        var rig = new CollectionRig(_part, identity);
        foreach (var keys in Enumerable.Range(0, count).Chunk(5000)) rig.Write(grain => Array.ForEach(keys, key => grain.Texts[key] = TextOf(key)));
        return rig;
    }

    /// <summary>Counts the rows that are read or written, in the store and in its views.</summary>
    sealed class CountingStore(IRowReader rows, int[] touched) : IRowStore, IRowView
    {
        IRowStore Store => (IRowStore)rows;

        public long Bytes => Store.Bytes;

        public int Count(Action action)
        {
            touched[0] = 0;
            action();
            return touched[0];
        }

        public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value) => rows.TryGet(Touch(key), out value);

        public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false) => rows.Read(from, to, backwards).Select(Touch);

        public void Set(byte[] key, ByteString value) => Store.Set(Touch(key), value);

        public void Remove(byte[] key) => Store.Remove(Touch(key));

        public IRowView Capture() => new CountingStore(Store.Capture(), touched);

        public IRowLoad BeginLoad() => Store.BeginLoad();

        public void Dispose() => ((IDisposable)rows).Dispose();

        T Touch<T>(T row)
        {
            touched[0]++;
            return row;
        }
    }
}
