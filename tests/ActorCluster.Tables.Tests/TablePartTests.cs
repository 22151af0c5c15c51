using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using ActorCluster.TableStore;
using Google.Protobuf;

namespace ActorCluster.Tables.Tests;

/// <summary>Tests a partition's replicated table state, entry by entry.</summary>
public class TablePartTests
{
    readonly TableDefinition _table = Orders.Table();
    readonly TablePart _part;
    ulong _index;

    public TablePartTests() => _part = new TablePart(NewStore());

    /// <summary>The store that holds the rows.</summary>
    private protected virtual IRowStore NewStore() => new MemoryRowStore();

    [Fact]
    public void A_partition_requires_the_table_definition_before_it_accepts_items()
    {
        var write = new TableCommand { Table = Ref(1), Write = new WriteItems { Writes = { Orders.Put(Orders.Order("ann", 1)) } } };

        Assert.Equal(ErrorCode.TableUnknown, Apply(write).Failure.Code);
        Apply(new TableCommand { Define = _table });
        Assert.Null(Apply(write).Failure);
        write.Table.Version = 2;
        Assert.Equal(ErrorCode.TableUnknown, Apply(write).Failure.Code);
    }

    [Fact]
    public void Writes_in_one_entry_are_atomic()
    {
        Define();
        Write(Orders.Put(Orders.Order("ann", 1, "open")));

        var refused = Write(Orders.Put(Orders.Order("ann", 2)), Orders.Put(Orders.Order("ann", 1), Orders.Missing("customer")));

        Assert.True(refused.Refused);
        Assert.Equal([WriteRefusal.Accepted, WriteRefusal.ConditionFailed], refused.Items.Select(i => i.Refusal));
        Assert.Equal(["1"], Numbers(index: 0));
    }

    [Fact]
    public void An_index_follows_its_items()
    {
        Define();
        Write(Orders.Put(Orders.Order("ann", 2, "open")), Orders.Put(Orders.Order("bob", 1, "open")), Orders.Put(Orders.Order("ann", 3)));
        Assert.Equal(["1", "2"], Numbers(Orders.ByState));

        Write(new ItemWrite { Key = Orders.Order("bob", 1), Update = new ItemUpdate { Removes = { DocumentPaths.To("state") } } });
        Write(new ItemWrite
        {
            Key = Orders.Order("ann", 3),
            Update = new ItemUpdate
            {
                Sets = { new SetAction { Path = DocumentPaths.To("state"), Value = new SetValue { Constant = AttributeValues.Text("open") } } },
            }
        });
        Assert.Equal(["2", "3"], Numbers(Orders.ByState));

        Write(new ItemWrite { Key = Orders.Order("ann", 2), Delete = true });
        Assert.Equal(["3"], Numbers(Orders.ByState));
        Assert.Equal("One or more parameter values were invalid: Type mismatch for Index Key state Expected: S Actual: BOOL IndexName: by-state",
            Write(new ItemWrite
            {
                Key = Orders.Order("ann", 3),
                Update = new ItemUpdate
                {
                    Sets = { new SetAction { Path = DocumentPaths.To("state"), Value = new SetValue { Constant = AttributeValues.Boolean(true) } } },
                }
            }).Items[0].Message);
    }

    [Fact]
    public void A_snapshot_holds_everything()
    {
        Define();
        Write([.. Enumerable.Range(1, 100).Select(n => Orders.Put(Orders.Order("ann", n, n % 2 == 0 ? "open" : null)))]);
        var copy = new TablePart(NewStore());
        var restore = copy.BeginRestore();
        foreach (var chunk in _part.Capture()) restore.Add(chunk);
        restore.Complete();

        Assert.Equal(_part.Capture(), copy.Capture());
        Assert.Equal(50, Range(copy, new ReadRange { Index = Orders.ByState }).Items.Count);
    }

    [Fact]
    public void A_range_is_read_in_pages_both_ways()
    {
        Define();
        Write([.. Enumerable.Range(1, 10).Select(n => Orders.Put(Orders.Order("ann", n)))]);
        Write(Orders.Put(Orders.Order("anna", 1)));
        var start = TableKeys.StartOf(_table, Orders.Order("ann", 0)).ToArray();
        var range = new ReadRange { From = ByteString.CopyFrom(start), To = ByteString.CopyFrom(KeyWriter.After(start)), Limit = 4 };

        var first = Range(_part, range);
        Assert.Equal(["1", "2", "3", "4"], first.Items.Select(NumberOf));
        Assert.Equal("4", first.Last.Find("number")!.N);
        range.From = ByteString.CopyFrom([.. first.LastPosition, 0]);
        Assert.Equal(["5", "6", "7", "8"], Range(_part, range).Items.Select(NumberOf));
        range.Backwards = true;
        Assert.Equal(["10", "9", "8", "7"], Range(_part, range).Items.Select(NumberOf));
    }

    [Fact]
    public void Split_partitions_show_only_their_hash_range_before_and_after_cleanup()
    {
        Define();
        var orders = Enumerable.Range(1, 200).Select(n => Orders.Order($"customer {n}", n, "open")).ToArray();
        foreach (var some in orders.Chunk(50)) Write([.. some.Select(o => Orders.Put(o))]);
        var (kept, gone) = HashRange.All.DivideAt(1UL << 63);
        var half = new TablePart(new MemoryRowStore());
        var restore = half.BeginRestore();
        foreach (var chunk in _part.Divide(new Division(0, kept, gone, new GroupId(2000)))) restore.Add(chunk);
        restore.Complete();
        _part.Hold(kept);
        half.Hold(gone);

        Check();
        var captured = _part.Capture().ToArray();
        while (_part.Tidy(7))
        {
        }

        Check();
        Assert.Equal(captured, _part.Capture());
        Assert.Contains(orders, o =>
            Apply(new TableCommand { Table = Ref(1), Write = new WriteItems { Writes = { Orders.Put(o) } } }).Failure
                is { Code: ErrorCode.WrongPartition });

        void Check()
        {
            foreach (var index in new[] { 0U, Orders.ByState })
            {
                var both = new[] { _part, half }.Select(part => Range(part, new ReadRange { Index = index }).Items).ToArray();
                Assert.All(both, Assert.NotEmpty);
                Assert.Equal(orders.Select(o => o.ToByteString()).ToHashSet(), both.SelectMany(t => t).ToHashSet());
                Assert.Equal(orders.Length, both.Sum(t => t.Count));
            }
        }
    }

    /// <summary>One half knows a new index and is building it; the other does not know it.</summary>
    [Fact]
    public void Merged_halves_equal_an_unsplit_partition()
    {
        Define();
        var orders = Enumerable.Range(1, 200).Select(n => Orders.Order($"customer {n}", n, "open")).ToArray();
        foreach (var some in orders.Chunk(50)) Write([.. some.Select(o => Orders.Put(o))]);
        var whole = Copy(_part.Capture());
        var (kept, gone) = HashRange.All.DivideAt(1UL << 63);
        var half = Copy(_part.Divide(new Division(0, kept, gone, new GroupId(2000))));
        _part.Hold(kept);
        half.Hold(gone);
        var wider = _table.Clone();
        wider.Version = 2;
        wider.Indexes.Add(new TableIndex(wider.Indexes[0]) { Id = 2, Name = "again" });
        var closed = orders.Where(o => gone.Contains(TableKeys.RouteOf(_table, o))).Take(5).Select(o => Orders.Set(o, "state", "closed"));
        var write = new TableCommand { Table = Ref(1), Write = new WriteItems { Writes = { closed } } }.ToByteString();
        Apply(new TableCommand { Define = wider });
        Assert.Null(half.Apply(write, new ApplyContext(900, 1, 0)).Failure);

        var both = Copy(_part.Unite(_part.Capture(), half.Capture(), new Union(0, kept, 1, gone, new GroupId(2001))));

        whole.Apply(write, new ApplyContext(900, 1, 0));
        whole.Apply(new TableCommand { Define = wider }.ToByteString(), new ApplyContext(901, 1, 0));
        whole.Apply(new TableCommand { Chores = new DoChores() }.ToByteString(), new ApplyContext(902, 1, 0));
        Assert.Equal(whole.Capture(), both.Capture());
    }

    /// <summary>Stream records are addressed by the partition that recorded them.</summary>
    [Fact]
    public void A_partition_with_records_of_changes_is_not_merged_into_another()
    {
        _table.Stream = new TableStream { Id = 1 };
        Define();
        Assert.Null(_part.WhyNotMerged);
        Write(Orders.Put(Orders.Order("ann", 1)));
        Assert.NotNull(_part.WhyNotMerged);
    }

    TablePart Copy(IEnumerable<ByteString> chunks)
    {
        var copy = new TablePart(NewStore());
        var restore = copy.BeginRestore();
        foreach (var chunk in chunks) restore.Add(chunk);
        restore.Complete();
        return copy;
    }

    [Fact]
    public void Partitions_of_another_cluster_import_the_items_in_their_hash_range()
    {
        Define();
        var orders = Enumerable.Range(1, 40).Select(n => Orders.Order($"customer {n}", n, "open")).ToArray();
        Write([.. orders.Select(o => Orders.Put(o))]);
        TablePart[] others = [new(new MemoryRowStore()), new(new MemoryRowStore())];
        HashRange[] ranges = [new(0, ulong.MaxValue / 3), new((ulong.MaxValue / 3) + 1, ulong.MaxValue)];
        foreach (var chunk in _part.Capture())
            foreach (var (other, range) in others.Zip(ranges)) other.Import(chunk, range, new ApplyContext(1000, 1, 0));

        foreach (var index in new[] { 0U, Orders.ByState })
        {
            var taken = others.Select(other => Range(other, new ReadRange { Index = index }).Items).ToArray();
            Assert.All(taken, Assert.NotEmpty);
            Assert.Equal(orders.Select(o => o.ToByteString()).ToHashSet(), taken.SelectMany(t => t).ToHashSet());
            Assert.Equal(orders.Length, taken.Sum(t => t.Count));
        }
    }

    [Fact]
    public void A_dropped_table_never_comes_back()
    {
        Define();
        Write([.. Enumerable.Range(1, 10).Select(n => Orders.Put(Orders.Order("ann", n, "open")))]);
        Apply(new TableCommand { Table = Ref(1), Drop = new DropTable() });
        Apply(new TableCommand { Chores = new DoChores() });

        Define();
        Assert.Equal(
            ErrorCode.TableChanged,
            Apply(new TableCommand { Table = Ref(1), Write = new WriteItems { Writes = { Orders.Put(Orders.Order("ann", 1)) } } }).Failure.Code);
        Assert.Single(TableRows.Parser.ParseFrom(Assert.Single(_part.Capture())).Rows);
    }

    void Define() => Apply(new TableCommand { Define = _table });

    ItemsWritten Write(params ItemWrite[] writes) =>
        TableReply.Parser.ParseFrom(Apply(new TableCommand { Table = Ref(1), Write = new WriteItems { Writes = { writes } } }).PartReply).Written;

    CommandReply Apply(TableCommand command) => _part.Apply(command.ToByteString(), new ApplyContext(++_index, 1, 0));

    IEnumerable<string> Numbers(uint index) => Range(_part, new ReadRange { Index = index }).Items.Select(NumberOf);

    RangeRead Range(TablePart part, ReadRange range)
    {
        using var reader = part.Look(Ref(1)).Reader!;
        return reader.Read(range);
    }

    static string NumberOf(ByteString item) => Item.Parser.ParseFrom(item).Find("number")!.N;

    TableRef Ref(uint version) => new() { Id = _table.Id, Version = version };
}
