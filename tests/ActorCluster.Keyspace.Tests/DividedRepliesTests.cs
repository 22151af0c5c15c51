using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests;

/// <summary>Tests which idempotency records each half of a split has.</summary>
public sealed class DividedRepliesTests
{
    const ulong Middle = 1UL << 63;

    /// <summary>One idempotency key for every kind of target, by two callers, with the characters that separate the parts of a record's ID.</summary>
    static readonly (string Target, PartitionCommand Command)[] Requests =
    [
        .. from i in Enumerable.Range(0, 20)
           from target in new[] { $"plain {i}", $"a/b/{i}", $"line\n{i}/x", $"\n{i}" }
           from principal in new[] { 7UL, 8UL }
           from command in new[] { Put(target, principal), Call(target, principal) }
           select (target, command),
    ];

    readonly PartitionStateMachine _lower = new(0, new TestPartition.EchoPart());
    ulong _groups = 2000;

    [Fact]
    public void Five_splits_leave_one_copy_of_the_replies_of_one_grain()
    {
        for (var i = 0; i < 450; i++) Apply(_lower, Call("hot", Principals.None, $"key {i}", replyBytes: 3_000));
        var (before, hash) = (_lower.Answered.Bytes, StableHash.Of("hot"));
        List<PartitionStateMachine> all = [_lower];
        for (var i = 0; i < 5; i++)
        {
            var owner = all.Single(partition => partition.Place.Range.Contains(hash));
            all.Add(Split(owner, owner.Place.Range.First + ((owner.Place.Range.Last - owner.Place.Range.First) / 2)));
        }

        Assert.Equal(before, all.Sum(partition => partition.Answered.Bytes));
        Assert.Equal(450, all.Single(partition => partition.Place.Range.Contains(hash)).Answered.Count);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void A_retry_gets_its_first_reply_after_a_split_and_a_merge(bool dividesReplies, int copies)
    {
        var first = Requests.Select(request => Apply(_lower, request.Command)).ToArray();
        Assert.Equal(Requests.Length, first.Select(reply => reply.Version).Distinct().Count());

        var upper = Split(_lower, Middle, dividesReplies);
        Assert.Equal(copies * Requests.Length, _lower.Answered.Count + upper.Answered.Count);
        Assert.Equal(first, Requests.Select(request => Apply(StableHash.Of(request.Target) < Middle ? _lower : upper, request.Command)));

        var merged = TestMerge.Restore(_lower, upper, TestMerge.Begin(_lower, upper, new GroupId(++_groups)), new TestPartition.EchoPart());
        Assert.Equal(first, Requests.Select(request => Apply(merged, request.Command)));
        Assert.Equal(Requests.Length, merged.Answered.Count);
    }

    [Theory]
    [InlineData(1UL)]
    [InlineData(Middle)]
    [InlineData(ulong.MaxValue)]
    public void Replies_keep_their_remaining_time_also_if_one_half_gets_all_of_them(ulong at)
    {
        Apply(_lower, Call("older", Principals.None));
        var nowMs = Pass(_lower, 0, minutes: 4);
        foreach (var (_, command) in Requests) Apply(_lower, command);
        nowMs = Pass(_lower, nowMs, minutes: 7);

        PartitionStateMachine[] halves = [Split(_lower, at), _lower, TestPartition.Restored(_lower)];
        foreach (var half in halves) Pass(half, nowMs, minutes: 2);
        Assert.Equal(Requests.Length, halves[0].Answered.Count + halves[1].Answered.Count);
        Assert.Equal(TestPartition.Snapshot(halves[1]), TestPartition.Snapshot(halves[2]));

        foreach (var half in halves) Pass(half, half.TimeMs, minutes: 1);
        Assert.All(halves, half => Assert.Equal((0, 0), (half.Answered.Count, half.Answered.Bytes)));
    }

    [Fact]
    public void Both_halves_keep_a_reply_whose_ID_names_no_grain()
    {
        var call = Call("any", Principals.None);
        call.Session.IdempotencyKey = "built by another client";
        Apply(_lower, call);
        Assert.Equal((1, 1), (Split(_lower, Middle).Answered.Count, _lower.Answered.Count));
    }

    static PartitionCommand Put(string key, ulong principal) => PartitionCommand.Parser.ParseFrom(
        Commands.Of(new KvRequest { Put = new KvPut { Key = key }, IdempotencyKey = "same/key", Principal = principal }, null, timeMs: 0));

    static PartitionCommand Call(string identity, ulong principal, string key = "same/key", int replyBytes = 0)
    {
        var session = PartitionRequest.SessionOf(BoundKey.Of(key, principal), "kind", identity);
        var payload = ByteString.CopyFromUtf8(replyBytes > 0 ? new string('x', replyBytes) : "count calls");
        return PartitionCommand.Parser.ParseFrom(Commands.Of("echo", payload, session, requestHash: 1, timeMs: 0));
    }

    static CommandReply Apply(PartitionStateMachine partition, PartitionCommand command) => TestMerge.Apply(partition, command.ToByteString());

    static ulong Pass(PartitionStateMachine partition, ulong nowMs, int minutes)
    {
        for (var i = 0; i < minutes; i++) TestMerge.Apply(partition, Commands.PassTime(0, nowMs += 60_000));
        return nowMs;
    }

    PartitionStateMachine Split(PartitionStateMachine whole, ulong at, bool dividesReplies = true)
    {
        var split = new SplitPartition { At = at, Group = ++_groups, Generation = whole.Place.Generation + 1, DividesReplies = dividesReplies };
        TestMerge.Apply(whole, Commands.Split(split, timeMs: 0));
        var state = new MemoryStream();
        whole.Carried!.WriteTo(state);
        state.Position = 0;
        var half = new PartitionStateMachine((uint)_groups, new TestPartition.EchoPart());
        half.Restore(state);
        return half;
    }
}
