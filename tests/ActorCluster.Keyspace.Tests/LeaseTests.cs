using ActorCluster.Keyspace.Leases;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests;

/// <summary>Tests how a partition's log entries affect leases and their keys.</summary>
public class LeaseTests
{
    static readonly string Unknown = LeaseIds.Of("a/", 1, 1);

    PartitionStateMachine _machine = new(0, new TestPartition.EchoPart());

    public static TheoryData Refused => new TheoryData<KvRequest, string>
    {
        { new() { Lease = new() { Grant = new() { TtlMs = 999 } } }, "ttl_ms of a lease is 999; 1000 to 2592000000" },
        { new() { Lease = new() { Grant = new() { TtlMs = LeaseRules.MaxTtlMs + 1 } } }, "ttl_ms of a lease is 2592000001" },
        {
            new() { Lease = new() { Grant = new() { TtlMs = 1000, Prefix = new string('ü', 129) } } },
            "prefix of a lease has 258 bytes of UTF-8; at most 256"
        },
        { new() { Lease = new() { Revoke = "" } }, "lease is not a valid lease ID" },
        { new() { Lease = new() }, "lease.op is missing" },
        { new() { Lease = new() { Look = Unknown }, Partition = 1 }, "partition cannot be set for a lease request" },
        { new() { Put = new() { Key = "b/1", Lease = Unknown } }, "key does not begin with \"a/\"" },
        { new() { Put = new() { Key = "a/1", Lease = Unknown, TtlMs = 5 } }, "ttl_ms and lease cannot both be set" },
        { new() { Scan = new() { Limit = 1, Lease = "7" } }, "lease is not a valid lease ID" },
    };

    [Theory]
    [MemberData(nameof(Refused), DisableDiscoveryEnumeration = true)]
    internal void An_invalid_lease_request_is_rejected_with_the_field_name(KvRequest request, string said) =>
        Assert.Contains(said, RequestValidation.Check(request)?.Message, StringComparison.Ordinal);

    [Fact]
    public void A_keep_alive_renews_a_lease_but_never_revives_an_expired_one()
    {
        var id = Grant(clockMs: 1);
        Assert.Equal(1000UL, Apply(new() { Lease = new() { KeepAlive = id } }, clockMs: 1000).Lease.LeftMs);
        _machine = TestPartition.Restored(_machine);
        Assert.Equal((2000UL, 1UL), (_machine.NextDeadlineMs, _machine.Leases.Find(id, 1999)?.LeftMs));

        Assert.Equal(ErrorCode.LeaseEnded, Apply(new() { Lease = new() { KeepAlive = id } }, clockMs: 2000).Failure?.Code);
        // by a leader whose clock is behind
        Assert.Equal(ErrorCode.LeaseEnded, Apply(new() { Lease = new() { KeepAlive = id } }, clockMs: 5).Failure?.Code);
        Assert.Equal((0UL, 0L), (_machine.NextDeadlineMs, _machine.Bytes));
        Assert.NotEqual(id, Grant(clockMs: 2000));
    }

    [Fact]
    public void An_expired_lease_cannot_be_renewed_while_its_removal_is_pending()
    {
        var last = Enumerable.Range(0, PartitionStateMachine.MaxExpired + 1).Select(_ => Grant(clockMs: 1)).ToArray()[^1];
        Assert.Equal(ErrorCode.LeaseEnded, Apply(new() { Lease = new() { KeepAlive = last } }, clockMs: 1001).Failure?.Code);
    }

    [Fact]
    public void A_key_expires_with_the_lease_of_its_last_write()
    {
        var (ending, other) = (Grant(), Grant());
        foreach (var key in (string[])["stays its", "added", "put", "other", "extended", "added for a time", "deleted", "refused"]) Put(key, ending);
        Apply(new() { Add = new() { Key = "added", Amount = 1 } });
        Put("put", "");
        Put("other", other);
        Apply(new() { Extend = new() { Key = "extended" } });
        Apply(new() { Add = new() { Key = "added for a time", TtlMs = 60_000 } });
        Apply(new() { Delete = new() { Key = "deleted" } });
        Apply(new() { Add = new() { Key = "deleted" } });
        Assert.NotNull(Apply(new() { Put = new() { Key = "refused", Condition = new() { NoneMatch = new() { Any = true } } } }).Failure);
        _machine = TestPartition.Restored(_machine);

        Assert.False(Drop(_machine, ending));
        Assert.Equal(["added for a time", "deleted", "extended", "other", "put"], KeysOf(_machine));
        Assert.Equal([other], _machine.Leased.Latest.Leases());
    }

    [Fact]
    public void A_put_with_an_ended_lease_changes_nothing_and_a_retry_gets_the_first_reply()
    {
        var put = new KvRequest { Put = new() { Key = "a/1", Lease = Unknown }, IdempotencyKey = "once" };
        var version = Apply(put).Version;
        Assert.Equal(version, Apply(put, leaseHasEnded: true).Version);

        put.Put.Key = "a/2";
        Assert.Equal(ErrorCode.LeaseEnded, Apply(put, leaseHasEnded: true).Failure?.Code);
        Assert.Equal(["a/1"], KeysOf(_machine));
    }

    [Fact]
    public void One_entry_removes_a_bounded_number_of_keys_and_says_that_there_are_more()
    {
        var id = Grant();
        for (var i = 0; i < PartitionStateMachine.MaxExpired + 5; i++) Put($"{i}", id);
        Assert.Equal((true, 5), (Drop(_machine, id), _machine.Store.Count));
        Assert.Equal((false, 0), (Drop(_machine, id), _machine.Store.Count));
        Assert.Equal((true, 0L), (_machine.Leased.Latest.IsEmpty, _machine.Leased.Bytes));
    }

    [Fact]
    public void The_keys_of_a_lease_are_listed_in_both_directions()
    {
        string[] leases = [Grant(), Grant(), Grant()];
        for (var i = 0; i < 9; i++) Put($"{i}", leases[i % 3]);
        Assert.Equal(leases, _machine.Leased.Latest.Leases());
        Assert.Equal("1 4 7", List(new()));
        Assert.Equal("7 4 1", List(new() { Backwards = true }));
        Assert.Equal("4", List(new() { After = "1", Range = new() { To = "7" } }));
        Assert.Equal("4", List(new() { After = "7", Range = new() { From = "2" }, Backwards = true }));

        string List(KvScan scan)
        {
            (scan.Lease, scan.Limit) = (leases[1], 10);
            return string.Join(
                ' ',
                new KeyReader(_machine.Store.Capture(), 0, 0, leased: _machine.Leased.Latest).Read(scan).Rows.Select(row => row.Key));
        }
    }

    [Fact]
    public void Lease_and_leased_key_limits_are_enforced()
    {
        var full = new PartitionSnapshot();
        for (var i = 0UL; i < LeaseRules.MaxLeases; i++)
            full.Leases.Add(new LeaseState { Id = LeaseIds.Of("", 0, i), TtlMs = 1000, ExpiresMs = 1000 });
        var id = full.Leases[0].Id;
        full.Items.Add(Enumerable.Range(0, LeaseRules.MaxKeysInPartition).Select(i => new KvItem { Key = $"{i}" }));
        full.LeasedKeys.Add(full.Items.Select(item => new LeasedKey { Key = item.Key, Lease = id }));
        TestMerge.Apply(_machine, Commands.Import(full, HashRange.All, session: null, hash: 0, timeMs: 1, clockMs: 1));

        Assert.EndsWith(
            "at most 100000 are allowed",
            Apply(new() { Lease = new() { Grant = new() { TtlMs = 1000 } } }).Failure?.Message,
            StringComparison.Ordinal);
        Assert.EndsWith(
            "at most 100000 are allowed", Apply(new() { Put = new() { Key = "one more", Lease = id } }).Failure?.Message, StringComparison.Ordinal);
        Assert.Null(_machine.Find("one more"));
        Put("0", id);
    }

    [Theory]
    [InlineData(0UL)]
    [InlineData(1UL)]
    public void Leases_and_their_keys_survive_a_split_and_a_merge(ulong beyondHome)
    {
        var id = Grant(clockMs: 1);
        var keys = Enumerable.Range(10, 90).Select(i => $"{i}").ToArray();
        foreach (var key in keys) Put(key, id);

        var split = new SplitPartition { At = LeaseIds.HomeHash + beyondHome, Partition = 1, Group = 2000, Generation = 2, Voters = { 1 } };
        TestMerge.Apply(_machine, Commands.Split(split, 1, clockMs: 401));
        var (lower, upper, first) = (_machine, new PartitionStateMachine(1, new TestPartition.EchoPart()), new MemoryStream());
        lower.Carried!.WriteTo(first);
        upper.Restore(new MemoryStream(first.ToArray()));
        var (home, other) = beyondHome == 0 ? (upper, lower) : (lower, upper);
        Assert.Equal((600UL, 0UL), (home.Leases.Find(id, home.ClockMs)?.LeftMs, other.NextDeadlineMs));
        Assert.Equal(
            ErrorCode.WrongPartition,
            TestMerge.Apply(other, Commands.Of(new KvRequest { Lease = new() { KeepAlive = id } }, null, 1, 401)).Failure?.Code);
        foreach (var half in (PartitionStateMachine[])[lower, upper])
        {
            Assert.Equal(keys.Where(half.Place.Range.Contains), half.Leased.Latest.KeysOf(id));
            Assert.False(half.Leased.Latest.IsEmpty);
        }

        TestMerge.Apply(other, Commands.PassTime(clockMs: 50_000, 1));
        _machine = TestPartition.Restored(
            TestMerge.Restore(lower, upper, TestMerge.Begin(lower, upper, new GroupId(2001)), new TestPartition.EchoPart()));
        Assert.Equal(600UL, _machine.Leases.Find(id, _machine.ClockMs)?.LeftMs);
        Assert.Equal(keys, KeysOf(_machine));
        Drop(_machine, id);
        Assert.Empty(KeysOf(_machine));
    }

    string Grant(ulong clockMs = 1) => Apply(new() { Lease = new() { Grant = new() { TtlMs = 1000 } } }, clockMs).Lease.Id;

    void Put(string key, string lease) =>
        Assert.Null(Apply(new() { Put = new() { Key = key, Value = ByteString.CopyFromUtf8("1"), Lease = lease } }).Failure);

    CommandReply Apply(KvRequest request, ulong clockMs = 0, bool leaseHasEnded = false)
    {
        Assert.Null(RequestValidation.Check(request));
        return TestMerge.Apply(_machine, Commands.Of(request, session: null, timeMs: 1, clockMs, leaseHasEnded));
    }

    static bool Drop(PartitionStateMachine machine, string lease) =>
        TestMerge.Apply(machine, Commands.DropLeased(new LeaseList { Ids = { lease } }, 1)).Found;

    static IEnumerable<string> KeysOf(PartitionStateMachine machine) => machine.Store.Capture().Entries().Select(entry => entry.Key);
}
