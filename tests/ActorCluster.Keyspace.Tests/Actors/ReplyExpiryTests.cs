using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests.Actors;

/// <summary>Tests that stored replies expire while no write succeeds.</summary>
public sealed class ReplyExpiryTests
{
    readonly SetClock _clock = new();
    readonly PartitionStateMachine _machine = new(0, new TestPartition.EchoPart());
    readonly KeyspaceOptions _options = new() { Memory = new MemoryBudget(1L << 20), MaxPartitionBytes = 1 << 20 };
    readonly PartitionReplica _replica;

    public ReplyExpiryTests() => _replica = new PartitionReplica(
        new PartitionView(0, 0, new GroupId(GroupId.FirstPartition), 1, [new NodeUid(1)], [], 1, [new NodeUid(1)], 1),
        new OnlyReplica(_machine),
        _machine,
        _options,
        _clock);

    [Fact]
    public async Task A_node_that_replies_have_filled_accepts_writes_again_after_their_ten_minutes()
    {
        for (var i = 0; _replica.Full() is null; i++) await StoreAsync(new SessionRef { IdempotencyKey = $"\n{i}\nkind/grain" });
        Assert.True(_replica.IdempotencyBytes > _options.MaxPartitionBytes, "only the node's memory limits idempotency records");
        Assert.Equal(0, _replica.DataBytes);
        var stored = _machine.Answered.Count;

        await PassAsync(TimeSpan.FromSeconds(599));
        Assert.Equal((stored, ErrorCode.Overloaded), (_machine.Answered.Count, await PutAsync()));

        await PassAsync(TimeSpan.FromSeconds(46));
        Assert.Equal(0, _machine.Answered.Count);
        var index = _machine.AppliedIndex;
        await PassAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(index, _machine.AppliedIndex);
        Assert.Null(await PutAsync());
    }

    [Fact]
    public async Task The_first_replies_to_a_handler_expire_on_time()
    {
        var nested = new NestedRequest { ParentLow = 1, Request = 2, KeepMs = 60_000 };
        await StoreAsync(new SessionRef { IdempotencyKey = "\nkey\nkind/grain", Nested = nested, NestedCapacityKib = 1024 });
        await PassAsync(TimeSpan.FromSeconds(89));
        Assert.Equal(1, _machine.Nested.Count);
        await PassAsync(TimeSpan.FromSeconds(16));
        Assert.Equal(0, _machine.Nested.Count);
    }

    [Fact]
    public async Task A_clock_that_jumps_ahead_expires_no_reply()
    {
        Assert.Null(await PutAsync());
        _clock.Ahead = TimeSpan.FromDays(1);
        await PassAsync(TimeSpan.FromMinutes(8));
        Assert.Equal(1, _machine.Answered.Count);
    }

    async Task StoreAsync(SessionRef session)
    {
        var command = Commands.Of("echo", ByteString.CopyFrom(new byte[100_000]), session, requestHash: 1, _replica.NowMs);
        Assert.Null((await _replica.ProposeWithIndexAsync(command, CancellationToken.None)).Reply!.Failure);
        _options.Memory.State.Measured(_replica.Bytes);
    }

    async Task<ErrorCode?> PutAsync() =>
        (await _replica.ExecuteAsync(new() { Put = new() { Key = "key" }, IdempotencyKey = "put" }, null, CancellationToken.None)).Failure?.Code;

    async Task PassAsync(TimeSpan time)
    {
        for (var end = _clock.Now + time; _clock.Now < end;)
        {
            _clock.Now += TimeSpan.FromSeconds(1);
            await _replica.ExpireRepliesAsync(CancellationToken.None);
            _options.Memory.State.Measured(_replica.Bytes);
        }
    }
}
