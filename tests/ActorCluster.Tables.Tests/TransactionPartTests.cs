using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using ActorCluster.TableStore;
using Google.Protobuf;

namespace ActorCluster.Tables.Tests;

/// <summary>Tests a partition's replicated transaction state, entry by entry, as a participant and as a transaction coordinator.</summary>
public class TransactionPartTests
{
    const ulong Minute = 60_000;

    readonly TableDefinition _table = Orders.Table();
    readonly TablePart _part = new(new MemoryRowStore());
    ulong _index;
    ulong _timeMs = 1_000_000;

    public TransactionPartTests()
    {
        Apply(new TableCommand { Define = _table });
        Prepare(null, Orders.Put(Orders.Order("ann", 1, "open")), Orders.Put(Orders.Order("ann", 2, "open")));
    }

    [Fact]
    public void A_prepared_item_keeps_its_old_value_and_stays_locked_until_the_commit()
    {
        var id = Name(1);
        Assert.False(Prepare(id, Orders.Set(Orders.Order("ann", 1), "state", "closed"), new ItemWrite
        {
            Key = Orders.Order("ann", 2),
            Delete = true,
        }).Refused);

        var other = Prepare(null, Orders.Put(Orders.Order("ann", 3)), Orders.Put(Orders.Order("ann", 1)));
        Assert.Equal([WriteRefusal.Accepted, WriteRefusal.Conflict], other.Items.Select(i => i.Refusal));
        Assert.Equal(id, other.Items[1].LockedBy);
        Assert.Equal([("open", id), ("open", id), (null, null)], Read(1, 2, 3));

        Resolve(id, commit: true);
        Assert.Equal([("closed", null), (null, null), (null, null)], Read(1, 2, 3));
        Assert.Equal(["1"], Range(new ReadRange { Index = Orders.ByState }).Items.Select(NumberOf));
        Assert.False(_part.HasTransactions);
        Resolve(id, commit: true); // a retry has no effect
        Assert.False(Prepare(null, Orders.Put(Orders.Order("ann", 1))).Refused);
    }

    [Fact]
    public void An_aborted_transaction_leaves_nothing()
    {
        Prepare(Name(1), Orders.Put(Orders.Order("ann", 1, "closed")), Orders.Put(Orders.Order("ann", 3)));
        Resolve(Name(1), commit: false);

        Assert.Equal([("open", null), (null, null)], Read(1, 3));
        Assert.False(_part.HasTransactions);
    }

    [Fact]
    public void Only_transactions_that_would_change_a_range_block_it()
    {
        Prepare(Name(1), Orders.Put(Orders.Order("ann", 5)), new ItemWrite { Key = Orders.Order("ann", 1), Check = true });
        Prepare(Name(2), Orders.Put(Orders.Order("ann", 7, "closed")));

        Assert.Equal([Name(1), Name(2)], Range(new ReadRange()).LockedBy.OrderBy(t => t.Number));
        Assert.Empty(Range(new ReadRange { Limit = 2 }).LockedBy); // it ends before them
        Assert.Equal(
            [Name(2)],
            Range(new ReadRange { Limit = 1, Index = Orders.ByState, To = Bytes(new KeyWriter().Add(AttributeValues.Text("d"))) }).LockedBy);
        Assert.Empty(Range(new ReadRange { Index = Orders.ByState, From = Bytes(new KeyWriter().Add(AttributeValues.Text("d"))) }).LockedBy);
        Assert.Equal([Name(1), Name(2)], Range(new ReadRange { Limit = 1, Backwards = true }).LockedBy.OrderBy(t => t.Number));
    }

    /// <summary>A leader of release 0.2.0 copies the times of a newer client into the log, and its own replica ignores them.</summary>
    [Fact]
    public void Times_change_nothing_unless_the_leader_has_marked_the_command()
    {
        Assert.Equal(StateAfter(0), StateAfter(5_000_000));

        IEnumerable<ByteString> StateAfter(ulong timeMs)
        {
            var part = new TablePart(new MemoryRowStore());
            var resolved = new ResolvedTransaction { Transaction = Name(2), Commit = true, CommitMs = timeMs };
            TableCommand[] commands =
            [
                new() { Decide = new DecideTransaction { Transaction = Name(1), Commit = true, EarliestMs = timeMs } },
                new() { Resolve = new ResolveTransactions { Transactions = { resolved } } },
            ];
            foreach (var (index, command) in commands.Index()) part.Apply(command.ToByteString(), new ApplyContext((ulong)index + 1, 1, 1000));
            return part.Capture();
        }
    }

    [Fact]
    public void The_first_decision_is_final()
    {
        Assert.Equal(TransactionStanding.Undecided, Ask(Name(1)).Standing);
        Assert.Equal(TransactionStanding.Aborted, Decide(Name(1), commit: false).Standing);
        Assert.Equal(TransactionStanding.Aborted, Decide(Name(1), commit: true).Standing);
        Assert.Equal(TransactionStanding.Committed, Decide(Name(2), commit: true).Standing);
        Assert.Equal(TransactionStanding.Committed, Decide(Name(2), commit: false).Standing);
        Assert.Equal(TransactionStanding.Committed, Ask(Name(2)).Standing);
    }

    [Fact]
    public void A_token_commits_one_transaction()
    {
        Decide(Name(1), commit: true, "token", hash: 7);
        var second = Decide(Name(2), commit: true, "token", hash: 8);

        Assert.Equal((TransactionStanding.Aborted, 7UL), (second.Standing, second.FirstRequestHash));
        Assert.False(Decide(Name(1), commit: true, "token", hash: 7).HasFirstRequestHash); // a retry is the same transaction
        Assert.Equal(7UL, _part.Read(new TableRequest { AskTransaction = new AskTransaction { Token = "token" } }).Transaction.FirstRequestHash);
    }

    [Fact]
    public void Decisions_and_tokens_expire_in_batches_without_new_transactions_but_an_unfinished_commit_stays()
    {
        Assert.Equal(ulong.MaxValue, _part.DecisionsDueMs);
        Decide(Name(0), commit: true);
        var before = _part.Bytes;
        var names = Enumerable.Range(1, 2_500).Select(number => Name((ulong)number)).ToList();
        foreach (var name in names) Decide(name, commit: true, $"token {name.Number}", hash: 7);
        Apply(new TableCommand { Finish = new FinishTransactions { Transactions = { names } } });
        var (stored, expire) = (_part.Bytes, new TableCommand { ExpireDecisions = new() });

        for (var step = 0; step < 6; step++)
        {
            _timeMs = _part.DecisionsDueMs;
            Apply(expire);
        }

        Assert.InRange(_part.Bytes, stored, stored + 16);
        _timeMs = _part.DecisionsDueMs;
        Assert.Equal((0UL, _timeMs + 8_000), (Apply(expire).Chores.NextMs, Apply(expire).Chores.NextMs));
        Assert.InRange(_part.Bytes, before, before + 16);
        Assert.Equal(TransactionStanding.Committed, Ask(Name(0)).Standing);
    }

    [Fact]
    public void A_commit_is_retained_until_all_participants_have_it_and_it_expires()
    {
        Decide(Name(1), commit: true, "token", hash: 7);
        Decide(Name(2), commit: false);
        Pass(Minute + 1);
        Assert.Equal(TransactionStanding.Committed, Ask(Name(1)).Standing);
        Assert.Equal(Name(1), Assert.Single(_part.Transactions(10).Unfinished).Transaction);
        Assert.Equal(TransactionStanding.Aborted, Decide(Name(3), commit: true).Standing); // it comes too late

        Apply(new TableCommand { Finish = new FinishTransactions { Transactions = { Name(1) } } });
        Pass(1);
        Assert.Equal(TransactionStanding.Aborted, Ask(Name(1)).Standing); // no partition has its items prepared, so none will act on this
        Assert.False(_part.HasTransactions);
        Assert.False(Decide(Name(9, until: 20 * Minute), commit: true, "token", hash: 8).HasFirstRequestHash);
    }

    [Fact]
    public void A_jump_of_the_leaders_clock_does_not_expire_decisions()
    {
        Decide(Name(1), commit: true, "token", hash: 7);
        _timeMs += 1000 * Minute;
        Assert.Equal(7UL, Decide(Name(2), commit: true, "token", hash: 8).FirstRequestHash);
    }

    [Fact]
    public void A_coordinator_applies_its_own_decision_immediately()
    {
        Prepare(Name(1), Orders.Set(Orders.Order("ann", 1), "state", "closed"));
        Decide(Name(1), commit: true);
        Assert.Equal([("closed", null)], Read(1));
    }

    [Fact]
    public void A_snapshot_holds_transactions_in_progress()
    {
        Prepare(Name(1), Orders.Set(Orders.Order("ann", 1), "state", "closed"));
        Decide(Name(2), commit: true);
        var copy = new TablePart(new MemoryRowStore());
        var restore = copy.BeginRestore();
        foreach (var chunk in _part.Capture()) restore.Add(chunk);
        restore.Complete();

        Assert.Equal(Name(1), Assert.Single(copy.Transactions(10).Prepared));
        Assert.Equal(Name(2), Assert.Single(copy.Transactions(10).Unfinished).Transaction);
    }

    /// <summary>The copied partition has not learned of the commit yet, but the transaction coordinator has.</summary>
    [Fact]
    public void A_copy_of_the_cluster_has_all_of_a_committed_transaction()
    {
        Prepare(Name(1), Orders.Set(Orders.Order("ann", 1), "state", "closed"), new ItemWrite { Key = Orders.Order("ann", 2), Delete = true });
        Prepare(Name(2), Orders.Put(Orders.Order("ann", 3)));
        var home = new TablePart(new MemoryRowStore());
        home.Apply(
            new TableCommand { Decide = new DecideTransaction { Transaction = Name(1), Commit = true } }.ToByteString(),
            new ApplyContext(1, 1, 1));
        var rows = new TableRows();
        foreach (var chunk in _part.Capture().Concat(home.Capture())) rows.MergeFrom(chunk);

        var copy = new TablePart(new MemoryRowStore());
        copy.Import(rows.ToByteString(), new HashRange(0, ulong.MaxValue), new ApplyContext(1, 1, 1));

        using var reader = copy.Look(Ref()).Reader!;
        Assert.Equal("closed", Item.Parser.ParseFrom(Assert.Single(reader.Read(new ReadRange()).Items)).Find("state")!.S);
        Assert.False(copy.HasTransactions);
    }

    /// <summary>Each partition has its own clock, and a transaction ID uses the clock of its coordinator.</summary>
    [Fact]
    public void A_coordinator_merged_with_an_older_one_expires_no_decision_early()
    {
        Pass(20 * Minute);
        var (lower, upper) = HashRange.All.DivideAt(1UL << 63);
        ByteString[] older = [.. _part.Capture()];
        var union = new Union(0, lower, 1, upper, new Protocol.GroupId(2000));
        var restore = _part.BeginRestore();
        foreach (var chunk in lower.Contains(TableKeys.RouteOf(Name(1).Home)) ? _part.Unite([], older, union) : _part.Unite(older, [], union))
            restore.Add(chunk);
        restore.Complete();

        Assert.Equal(TransactionStanding.Undecided, Ask(Name(1)).Standing);
        Assert.Equal(TransactionStanding.Committed, Decide(Name(1), commit: true).Standing);
        Assert.Equal(20 * Minute, Ask(Name(2)).HomeMs); // new IDs use the older partition's clock
        Pass(Minute + 1);
        Assert.Equal(TransactionStanding.Aborted, Decide(Name(2), commit: true).Standing);
    }

    [Fact]
    public void Dropping_a_table_removes_its_prepared_items()
    {
        Prepare(Name(1), Orders.Put(Orders.Order("ann", 3)));
        Apply(new TableCommand { Table = Ref(), Drop = new DropTable() });
        Resolve(Name(1), commit: true);
        Assert.False(_part.HasTransactions);
    }

    static TransactionId Name(ulong number, ulong until = Minute) => new() { UntilMs = until, Home = 1, Number = number };

    /// <summary>Advances the coordinator's clock with decision entries.</summary>
    void Pass(ulong ms)
    {
        for (var left = ms; left > 0; left -= Math.Min(left, 10_000))
        {
            _timeMs += Math.Min(left, 10_000);
            Decide(Name(1000 + _index, until: 30 * Minute), commit: false);
        }
    }

    ItemsWritten Prepare(TransactionId? transaction, params ItemWrite[] writes) => Apply(new TableCommand
    {
        Prepare = new PrepareItems { Transaction = transaction, Tables = { Ref() }, Writes = { writes.Select(w => new TableWrite { Write = w }) } },
    }).Written;

    TransactionState Decide(TransactionId transaction, bool commit, string token = "", ulong hash = 0) =>
        Apply(new TableCommand
        {
            Decide = new DecideTransaction { Transaction = transaction, Commit = commit, Token = token, RequestHash = hash },
        }).Transaction;

    void Resolve(TransactionId transaction, bool commit) =>
        Apply(new TableCommand
        {
            Resolve = new ResolveTransactions { Transactions = { new ResolvedTransaction { Transaction = transaction, Commit = commit } } },
        });

    TransactionState Ask(TransactionId transaction) =>
        _part.Read(new TableRequest { AskTransaction = new AskTransaction { Transaction = transaction } }).Transaction;

    TableReply Apply(TableCommand command) =>
        TableReply.Parser.ParseFrom(_part.Apply(command.ToByteString(), new ApplyContext(++_index, 1, _timeMs)).PartReply);

    IEnumerable<(string? State, TransactionId? LockedBy)> Read(params int[] numbers) => _part
        .Read(new TableRequest { Table = Ref(), Read = new ReadItems { Keys = { numbers.Select(n => Orders.Order("ann", n)) } } }).Read.Items
        .Select(i => (i.Found ? Item.Parser.ParseFrom(i.Item).Find("state")!.S : null, (TransactionId?)i.LockedBy));

    RangeRead Range(ReadRange range)
    {
        using var reader = _part.Look(Ref()).Reader!;
        return reader.Read(range);
    }

    static ByteString Bytes(KeyWriter key) => ByteString.CopyFrom(key.ToArray());

    static string NumberOf(ByteString item) => Item.Parser.ParseFrom(item).Find("number")!.N;

    TableRef Ref() => new() { Id = _table.Id, Version = _table.Version };
}
