using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using ActorCluster.TableStore;
using Google.Protobuf;

namespace ActorCluster.Tables.Tests;

/// <summary>Tests a partition's automatic table maintenance, entry by entry.</summary>
public class TableMaintenanceTests
{
    const ulong Start = 1_800_000_000_000;

    readonly TablePart _part = new(new MemoryRowStore());
    readonly TableDefinition _table = Orders.Table();
    ulong _index;
    ulong _nowMs = Start;

    /// <summary>Writes continue while an index is built, and the result equals an index that existed from the start.</summary>
    [Fact]
    public void An_index_built_later_equals_one_that_existed_from_the_start()
    {
        var random = new Random(14);
        var plain = _table.Clone();
        plain.Indexes.Clear();
        var (later, always) = (_part, new TablePart(new MemoryRowStore()));
        _table.Version = 2;
        Apply(later, new TableCommand { Define = plain });
        Apply(always, new TableCommand { Define = _table });

        var version = 1u;
        for (var i = 0; i < 6000; i++)
        {
            if (i == 5000) Apply(later, new TableCommand { Define = _table });
            if (i == 5000) version = 2;
            if (i == 5200) Apply(later, new TableCommand { Chores = new DoChores() });
            var write = RandomWrite(random);
            Apply(later, Writes(version, write));
            Apply(always, Writes(2, write), _index);
        }

        Assert.Contains(Look(later).Indexes, s => s.IsBuilding);
        DoAll(later);
        Assert.Equal(always.Capture(), later.Capture());
        Assert.Equal((ulong)Range(always, Orders.ByState).Count, Look(later).Indexes.Single(s => s.Index == Orders.ByState).Items);
    }

    [Fact]
    public void A_dropped_index_leaves_no_rows()
    {
        var plain = _table.Clone();
        plain.Indexes.Clear();
        plain.Version = 2;
        Apply(_part, new TableCommand { Define = _table });
        for (var n = 1; n <= 100; n++) Apply(_part, Writes(1, Orders.Put(Orders.Order("ann", n, "open"))));
        var rows = Rows(_part);

        Apply(_part, new TableCommand { Define = plain });
        DoAll(_part);

        Assert.Equal(rows - 100, Rows(_part));
        Assert.Equal([0u], Look(_part, 2).Indexes.Select(i => i.Index));
    }

    /// <summary>Item history is kept for the table's retention period and removed when it is no longer needed.</summary>
    [Fact]
    public void Item_history_is_kept_for_the_retention_period()
    {
        const ulong day = 24 * 60 * 60 * 1000;
        _table.History = new TableHistory { SinceMs = Start, Days = 2 };
        Apply(_part, new TableCommand { Define = _table });
        Apply(_part, Writes(1, Orders.Put(Orders.Order("ann", 1, "open"))));
        _nowMs = Start + day;
        Apply(_part, Writes(1, Orders.Put(Orders.Order("ann", 1, "paid"))));
        var rows = Rows(_part);

        Assert.Equal(Start + (2 * day), DoAll(_part));
        _nowMs = Start + (2 * day);
        Assert.Equal(Start + (3 * day), DoAll(_part));
        Assert.Equal(rows - 1, Rows(_part));

        (_table.Version, _table.History) = (2, null);
        Apply(_part, new TableCommand { Define = _table });
        Assert.Equal(ulong.MaxValue, DoAll(_part));
        Assert.Equal(rows - 2, Rows(_part));
    }

    /// <summary>The partition counts a share of the other half's history but holds none of its rows.</summary>
    [Fact]
    public void A_split_partition_without_history_reports_when_its_first_history_row_expires()
    {
        _table.History = new TableHistory { SinceMs = Start, Days = 2 };
        Apply(_part, new TableCommand { Define = _table });
        var orders = Enumerable.Range(1, 20).Select(n => Orders.Order($"customer {n}", n)).OrderBy(HashOf).ToArray();
        Apply(_part, Writes(1, Orders.Put(orders[0])));
        var (kept, gone) = HashRange.All.DivideAt(HashOf(orders[0]) + 1);
        var half = new TablePart(new MemoryRowStore());
        var restore = half.BeginRestore();
        foreach (var chunk in _part.Divide(new Division(0, kept, gone, new GroupId(2000)))) restore.Add(chunk);
        restore.Complete();
        half.Hold(gone);

        var toldMs = ulong.MaxValue;
        Assert.Equal(ulong.MaxValue, half.Watch(ms => toldMs = Math.Min(toldMs, ms)));
        Apply(half, Writes(1, Orders.Put(orders[1])));
        Assert.Equal(Start + (2 * 24 * 60 * 60 * 1000), toldMs);

        ulong HashOf(Item order) => StableHash.Of(TableKeys.RouteOf(_table, order));
    }

    /// <summary>A client on a link can send any request.</summary>
    [Fact]
    public void Reading_the_history_of_a_table_returns_no_rows_beyond_it()
    {
        _table.History = new TableHistory { SinceMs = Start, Days = 2 };
        Apply(_part, new TableCommand { Define = _table });
        Apply(_part, Writes(1, Orders.Put(Orders.Order("ann", 1))));
        Apply(_part, Writes(1, new ItemWrite { Key = Orders.Order("ann", 1), Delete = true }));
        var past = Stream(new ReadStream { History = true });
        Assert.Equal(2, past.Records.Count);
        Assert.Equal(past, Stream(new ReadStream { History = true, Before = ByteString.CopyFrom(0xff) }));
    }

    [Fact]
    public void Items_are_removed_when_they_expire()
    {
        Apply(_part, new TableCommand { Define = _table });
        Apply(_part, Writes(1, Until(1, Start - 5_000))); // written before `until` becomes the expiry attribute
        _table.Version = 2;
        _table.Expiry = new TableIndex { Id = 9, Key = new TableKey { Partition = { new KeyAttribute { Name = "until", Type = KeyType.Number } } } };
        Apply(_part, new TableCommand { Define = _table });
        Apply(
            _part,
            Writes(
                2,
                Until(2, Start + 5_000),
                Until(3, Start + 60_000),
                Until(4, Start - 6UL * 365 * 24 * 3600 * 1000),
                Orders.Put(Orders.Order("ann", 5))));
        var text = Orders.Order("ann", 6);
        text.Set("until", AttributeValues.Text("1"));
        Apply(_part, Writes(2, Orders.Put(text)));

        Assert.Equal(Start + 5_000, DoAll(_part));
        Assert.Equal(["2", "3", "4", "5", "6"], Numbers(2));
        _nowMs = Start + 6_000;
        Assert.Equal(Start + 60_000, DoAll(_part));
        Assert.Equal(["3", "4", "5", "6"], Numbers(2));
        Assert.Equal(4ul, Look(_part, 2).Indexes.Single(i => i.Index == 0).Items);

        // A leader that is unsure of the time expires nothing.
        _nowMs = Start + 70_000;
        Apply(_part, new TableCommand { Chores = new DoChores() });
        Assert.Equal(["3", "4", "5", "6"], Numbers(2));
    }

    /// <summary>The splits in the logs of release 0.2.0 lack the flag, and their replay must give the state that they gave then.</summary>
    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 2)]
    public void Only_a_split_that_says_so_closes_the_shards_of_a_stream(bool closesShards, int listedShards)
    {
        _table.Stream = new TableStream { Id = 3, HasNew = true };
        var rows = new MemoryRowStore();
        var part = new TablePart(rows);
        Apply(part, new TableCommand { Define = _table });
        var (kept, gone) = HashRange.All.DivideAt(1UL << 63);

        Assert.NotEmpty(part.Divide(new Division(0, kept, gone, new GroupId(2000)) { ClosesShards = closesShards }));

        Assert.Equal(listedShards, StreamShards.Read(rows, _table.Id, _table.Stream.Id).Shards.Count);
    }

    [Fact]
    public void Changes_are_recorded_for_a_day()
    {
        _table.Stream = new TableStream { Id = 3, HasOld = true, HasNew = true };
        Apply(_part, new TableCommand { Define = _table });
        Apply(_part, Writes(1, Orders.Put(Orders.Order("ann", 1)), Orders.Put(Orders.Order("ann", 2))));
        Apply(_part, Writes(1, Orders.Put(Orders.Order("ann", 1)))); // changes nothing
        _nowMs += 3_600_000;
        Apply(_part, Writes(1, Orders.Put(Orders.Order("ann", 1, "open"))));
        Apply(_part, Writes(1, new ItemWrite { Key = Orders.Order("ann", 1), Delete = true }));

        var read = Stream(new ReadStream { Stream = 3, Limit = 3 });
        Assert.Equal([StreamEvent.Inserted, StreamEvent.Inserted, StreamEvent.Modified], read.Records.Select(r => r.Event));
        Assert.Equal(
            (Orders.Order("ann", 1), Orders.Order("ann", 1, "open")),
            (Item.Parser.ParseFrom(read.Records[2].Old), Item.Parser.ParseFrom(read.Records[2].New)));
        var removed = Assert.Single(Stream(new ReadStream { Stream = 3, From = read.Next }).Records);
        Assert.Equal((StreamEvent.Removed, Orders.Order("ann", 1)), (removed.Event, removed.Key));

        _nowMs = Start + (24 * 3_600_000);
        Assert.Equal(_nowMs + 3_600_000, DoAll(_part));
        read = Stream(new ReadStream { Stream = 3 });
        Assert.Equal(2, read.Records.Count);
        Assert.InRange(read.Oldest, 2ul, read.Records[0].Position);
    }

    static ItemWrite RandomWrite(Random random)
    {
        var order = Orders.Order("customer " + random.Next(40), random.Next(100), random.Next(4) switch { 0 => null, var s => "state " + s });
        return random.Next(5) == 0 ? new ItemWrite { Key = order, Delete = true } : Orders.Put(order);
    }

    static ItemWrite Until(int number, ulong timeMs)
    {
        var order = Orders.Order("ann", number);
        order.Set("until", Orders.Number((int)(timeMs / 1000)));
        return Orders.Put(order);
    }

    TableCommand Writes(uint version, params ItemWrite[] writes) =>
        new() { Table = new TableRef { Id = _table.Id, Version = version }, Write = new WriteItems { Writes = { writes } } };

    /// <returns>The time when more maintenance is due.</returns>
    ulong DoAll(TablePart part)
    {
        while (true)
        {
            var next = Apply(part, new TableCommand { Chores = new DoChores { NowMs = _nowMs } }).Chores.NextMs;
            if (next > 0) return next;
        }
    }

    TableReply Apply(TablePart part, TableCommand command, ulong? index = null)
    {
        var reply = part.Apply(command.ToByteString(), new ApplyContext(index ?? ++_index, 1, _nowMs));
        Assert.Null(reply.Failure);
        return TableReply.Parser.ParseFrom(reply.PartReply);
    }

    TableState Look(TablePart part, uint version = 2) =>
        part.Read(new TableRequest { Table = new TableRef { Id = _table.Id, Version = version }, Look = new LookAtTable() }).State;

    RangeRead Range(TablePart part, uint index, uint version = 2)
    {
        using var reader = part.Look(new TableRef { Id = _table.Id, Version = version }).Reader!;
        return reader.Read(new ReadRange { Index = index });
    }

    StreamRead Stream(ReadStream request)
    {
        using var reader = _part.Look(new TableRef { Id = _table.Id, Version = 1 }).Reader!;
        return reader.Read(request);
    }

    IEnumerable<string> Numbers(uint version) => Range(_part, 0, version).Items.Select(i => Item.Parser.ParseFrom(i).Find("number")!.N);

    static int Rows(TablePart part) => part.Capture().Sum(c => TableRows.Parser.ParseFrom(c).Rows.Count);
}
