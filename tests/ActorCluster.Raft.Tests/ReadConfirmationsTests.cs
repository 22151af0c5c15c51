using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Support;

namespace ActorCluster.Raft.Tests;

/// <summary>A leader's node confirms reads with the support epochs of two other nodes. The test carries the pings.</summary>
public sealed class ReadConfirmationsTests
{
    const int TimeoutTicks = 10;
    const int Withdrawals = 4;

    static readonly NodeUid Leader = new(1);
    static readonly NodeUid Second = new(2);
    static readonly NodeUid Third = new(3);

    readonly ReadConfirmations<string> _reads = new(lastPing: 100, TimeoutTicks);
    readonly Dictionary<NodeUid, SupportEpochs> _nodes = new() { [Second] = new(1, Withdrawals), [Third] = new(1, Withdrawals) };

    [Fact]
    public void One_ping_confirms_the_reads_of_all_groups()
    {
        for (ulong group = 1; group <= 100; group++) _reads.Add($"read {group}", SupportOf(group));

        Deliver(Assert.Single(TakePings()));

        Assert.Equal(100, TakeEnded().Count(read => read.IsConfirmed));
    }

    [Fact]
    public void C8_A_ping_that_was_sent_before_a_read_arrived_does_not_confirm_it()
    {
        _reads.Add("early", SupportOf(1));
        var first = Assert.Single(TakePings());
        _reads.Add("late", SupportOf(1));

        Deliver(first);
        Assert.Equal([("early", true)], TakeEnded());

        var second = Assert.Single(TakePings());
        Deliver(first);
        Assert.Empty(TakeEnded());

        Deliver(second);
        Assert.Equal([("late", true)], TakeEnded());
    }

    [Fact]
    public void C8_Withdrawn_support_confirms_no_read_of_its_group()
    {
        _reads.Add("deposed", SupportOf(1));
        _reads.Add("other", SupportOf(2));
        foreach (var node in _nodes.Values) node.Withdraw(Leader, new GroupId(1));

        DeliverAll();

        Assert.Equal([("other", true), ("deposed", false)], TakeEnded());
    }

    [Fact]
    public void Support_that_is_given_after_a_withdrawal_counts()
    {
        foreach (var node in _nodes.Values) node.Withdraw(Leader, new GroupId(1));
        _reads.Add("read", SupportOf(1));

        DeliverAll();

        Assert.Equal([("read", true)], TakeEnded());
    }

    [Fact]
    public void C8_A_restart_withdraws_all_support()
    {
        _reads.Add("read", SupportOf(1));
        (_nodes[Second], _nodes[Third]) = (new(2, Withdrawals), new(2, Withdrawals));

        DeliverAll();

        Assert.Equal([("read", false)], TakeEnded());
    }

    [Fact]
    public void C8_A_withdrawal_that_has_left_the_bounded_list_still_counts()
    {
        _reads.Add("read", SupportOf(1));
        foreach (var node in _nodes.Values)
        {
            for (ulong group = 1; group <= Withdrawals + 1; group++) node.Withdraw(Leader, new GroupId(group));
        }

        DeliverAll();

        Assert.Equal([("read", false)], TakeEnded());
    }

    [Fact]
    public void A_read_asks_the_other_voter_after_one_tick()
    {
        _reads.Add("read", SupportOf(1));
        var lost = Assert.Single(TakePings());

        _reads.Tick(now: 0);
        var other = Assert.Single(TakePings());
        Deliver(other);

        Assert.NotEqual(lost.To, other.To);
        Assert.Equal([("read", true)], TakeEnded());
    }

    [Fact]
    public void A_read_without_any_response_ends_unconfirmed()
    {
        _reads.Add("read", SupportOf(1));

        for (var tick = 0; tick <= TimeoutTicks; tick++)
        {
            TakePings();
            _reads.Tick(now: 0);
        }

        Assert.Equal([("read", false)], TakeEnded());
    }

    /// <summary>The other voter may be able to confirm a ReadIndex round, as a node of an earlier release is.</summary>
    [Fact]
    public void Reads_do_not_wait_for_a_supporter_whose_ping_has_timed_out_until_it_responds()
    {
        var support = SupportOf(1) with { Supporters = [(Second, _nodes[Second].Current)] };
        _reads.Add("first", support);
        TakePings();
        for (var tick = 0; tick < TimeoutTicks; tick++) _reads.Tick(now: 0);
        Assert.Equal([("first", false)], TakeEnded());

        _reads.Add("second", support);
        Assert.Equal([("second", false)], TakeEnded());

        DeliverAll();
        _reads.Add("third", support);
        DeliverAll();
        Assert.Equal([("third", true)], TakeEnded());
    }

    [Fact]
    public void A_supporters_stamp_replaces_its_ping()
    {
        _reads.Add("of three", SupportOf(1), StampOf(Third));
        Assert.Equal([("of three", true)], TakeEnded());
        Assert.Empty(TakePings());

        _reads.Add("of five", SupportOf(1) with { Needed = 2 }, StampOf(Second));
        Assert.Empty(TakeEnded());
        var ping = Assert.Single(TakePings());
        Assert.Equal(Third, ping.To);
        Deliver(ping);
        Assert.Equal([("of five", true)], TakeEnded());
    }

    [Fact]
    public void An_unknown_stamp_fetches_the_withdrawals_and_then_counts_only_for_support_that_stands()
    {
        var (withdrawn, standing) = (SupportOf(1), SupportOf(2));
        var named = _reads.Name(standing, earlier: null);
        _nodes[Third].Withdraw(Leader, withdrawn.Group);
        var proof = new CallerProof(StampOf(Third), CallerConfirms: true);
        Assert.False(named.NeedsNoPing(proof, out _));

        _reads.Add("first", standing, proof.Stamp);
        Assert.Empty(TakeEnded());
        DeliverAll();

        Assert.True(_reads.Name(standing, named).NeedsNoPing(proof, out var condition));
        Assert.Null(condition);
        Assert.False(_reads.Name(withdrawn, earlier: null).NeedsNoPing(proof, out _));
    }

    [Fact]
    public void A_condition_names_only_the_support_that_stands()
    {
        var support = SupportOf(1);
        var proof = new CallerProof(new SupportStamp { Node = 9 }, CallerConfirms: true);
        _nodes[Second].Withdraw(Leader, support.Group);
        _reads.Add("read", support);
        DeliverAll();

        Assert.True(_reads.Name(support, earlier: null).NeedsNoPing(proof, out var condition));
        Assert.Equal([StampOf(Third)], condition!.Stamps);
        Assert.False(_reads.Name(support with { Needed = 2 }, earlier: null).NeedsNoPing(proof, out _));
        Assert.False(_reads.Name(support, earlier: null).NeedsNoPing(proof with { CallerConfirms = false }, out _));
    }

    SupportStamp StampOf(NodeUid node) => _nodes[node].Current.ToStamp(node);

    LeaderSupport SupportOf(ulong group) =>
        new(new GroupId(group), Term: 1, ConfigIndex: 1, Needed: 1, [.. _nodes.Select(node => (node.Key, node.Value.Current))]);

    List<(NodeUid To, SupportPing Ping)> TakePings()
    {
        var pings = new List<(NodeUid, SupportPing)>();
        _reads.TakePings(now: 0, pings);
        return pings;
    }

    void Deliver((NodeUid To, SupportPing Ping) sent)
    {
        var node = _nodes[sent.To];
        _reads.Receive(sent.To, node.Current.Incarnation, node.Respond(Leader, sent.Ping), now: 0);
    }

    void DeliverAll()
    {
        while (_reads.HasPings) TakePings().ForEach(Deliver);
    }

    List<(string Name, bool IsConfirmed)> TakeEnded() => [.. (_reads.TakeEnded() ?? []).Select(read => (read.Read, read.Confirmation is not null))];
}
