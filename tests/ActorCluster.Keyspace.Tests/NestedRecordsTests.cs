using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests;

/// <summary>Tests the records behind guarantee G12. Each request has a new sequence number, as it has when its handler runs again.</summary>
public sealed class NestedRecordsTests
{
    const uint KeepMs = 5_000;
    const uint CapacityKib = 64;

    readonly TestPartition _partition = new(captureEvery: 1);
    readonly ulong _session;
    ulong _sequence;

    public NestedRecordsTests() => _session = _partition.OpenSession();

    [Fact]
    public void A_repeated_request_gets_its_first_reply_also_from_a_snapshot()
    {
        var first = Count(request: 1);

        Assert.Equal(first, Count(request: 1));
        Assert.NotEqual(first, Count(request: 2));
        Assert.Equal(2, _partition.Effects("charge"));
    }

    [Fact]
    public void Another_request_in_a_slot_is_rejected_alone_and_in_a_batch_until_the_record_expires()
    {
        _partition.Count("charge", InSlot(request: 1));

        Assert.True(_partition.Count("charge", InSlot(request: 2)).Failure.WouldRepeat);
        Assert.False(_partition.Machine.Batches.AreNew([new BatchedCall { Session = InSlot(request: 2) }]));
        Assert.Null(_partition.Count("charge", InSlot(request: 1)).Failure);
        Assert.Equal(1, _partition.Effects("charge"));

        while (_partition.Machine.Nested.Count > 0) _partition.Machine.Nested.Pass(NestedRecords.MaxStepMs);
        Assert.Equal([true, false], _partition.Machine.Batches.FindNew([new() { Session = InSlot(2) }, new() { Session = InSlot(3) }]));

        SessionRef InSlot(ulong request) => SessionOf(new NestedRequest(Request(request)) { Slot = 7 });
    }

    [Fact]
    public void A_read_is_kept_as_long_as_the_record_that_carries_it()
    {
        var read = new NestedRead { ReplyType = "balance" };
        var request = new NestedRequest(Request(1)) { ReadRequests = ByteString.CopyFrom(2, 0, 0, 0, 0, 0, 0, 0) };
        request.ReadReplies = new NestedReads { Replies = { read } }.ToByteString();
        _partition.Count("charge", SessionOf(request));
        Assert.Equal(read, _partition.Machine.Nested.FindRead(Request(2)));
        Count(request: 3);
        Assert.Equal(read, _partition.Machine.Nested.FindRead(Request(2)));
        Assert.Null(_partition.Machine.Nested.Find(Request(2)));

        while (_partition.Machine.Nested.Count > 0) _partition.Machine.Nested.Pass(NestedRecords.MaxStepMs);
        Assert.Null(_partition.Machine.Nested.FindRead(Request(2)));
    }

    [Fact]
    public void A_record_expires_after_its_time_but_not_because_a_clock_jumps()
    {
        Count(request: 1);
        _partition.TimeMs += 1_000_000;
        Count(request: 1);
        Assert.Equal(1, _partition.Effects("charge"));

        _partition.TimeMs += KeepMs + NestedRecords.MarginMs - NestedRecords.MaxStepMs;
        _partition.Put("key", "value");
        Assert.Equal((0, 0), (_partition.Machine.Nested.Count, _partition.Machine.Nested.Bytes));
    }

    [Fact]
    public void A_renewed_record_lasts_one_more_period_also_from_a_snapshot()
    {
        var original = new NestedRecords();
        original.Store(SessionOf(Request(1)), new CommandReply());
        original.Store(SessionOf(Request(2)), new CommandReply());
        original.Renew(Request(1));
        var records = new NestedRecords();
        foreach (var record in original.Capture()) records.Restore(record);
        Assert.Equal(original.Bytes, records.Bytes);

        PassPeriod();
        Assert.NotNull(records.Find(Request(1)));
        Assert.Null(records.Find(Request(2)));
        PassPeriod();
        Assert.Equal((0, 0), (records.Count, records.Bytes));

        void PassPeriod()
        {
            records.Pass(NestedRecords.MaxStepMs);
            records.Pass(NestedRecords.MaxStepMs);
        }
    }

    [Fact]
    public void The_oldest_records_are_evicted_at_the_capacity_and_the_eviction_is_known()
    {
        var records = new NestedRecords();
        records.Store(SessionOf(Request(1)), new CommandReply());
        Assert.False(IsForgotten(records, Request(1)));

        for (ulong request = 2; request <= 10_000; request++)
        {
            records.Store(SessionOf(new NestedRequest(Request(request)) { Slot = request }), new CommandReply());
            Assert.InRange(records.Bytes, 1, CapacityKib * 1536);
            if (request == 500) Assert.True(records.Find(Request(1)) is null && !IsForgotten(records, Request(1)), "Its slot is still kept.");
        }

        Assert.Null(records.Find(Request(1)));
        Assert.NotNull(records.Find(Request(10_000)));
        Assert.True(IsForgotten(records, Request(1)));
        Assert.False(records.MarkIfForgotten(Request(1)).MayBeForgotten);
    }

    [Fact]
    public void The_slot_of_an_evicted_record_rejects_other_runs_also_after_a_snapshot_and_a_merge()
    {
        for (ulong slot = 1; slot <= 500; slot++) _partition.Count("charge", SessionOf(InSlot(slot, run: 1)));
        var records = _partition.Machine.Nested;
        Assert.Null(records.Find(InSlot(1, run: 2)));
        Assert.True(IsForgotten(records, InSlot(501, run: 2)), "A snapshot does not show whether older slots have been dropped.");
        Assert.InRange(records.Bytes, CapacityKib * 1024, CapacityKib * 1536);

        Assert.True(_partition.Count("charge", SessionOf(InSlot(1, run: 2))).Failure.WouldRepeat);
        Assert.Equal(500, _partition.Effects("charge"));

        var merged = new NestedRecords();
        var captured = records.Capture().Select(NestedRecords.Parse).ToList();
        foreach (var record in NestedRecords.Unite(captured, captured)) merged.Restore(record.ToByteString());
        Assert.Equal(records.Bytes, merged.Bytes);
        Assert.NotNull(merged.CheckSlot(InSlot(1, run: 2)));
        Assert.Null(merged.CheckSlot(InSlot(1, run: 1)));

        while (merged.Count > 0) merged.Pass(NestedRecords.MaxStepMs);
        Assert.Equal(0, merged.Bytes);

        static NestedRequest InSlot(ulong slot, ulong run) => new(Request(slot)) { Slot = slot, Run = run };
    }

    [Fact]
    public void A_merge_keeps_the_records_of_both_partitions_and_the_newer_reply_of_a_shared_one()
    {
        NestedRecord[] lower = [Record(request: 1, version: 5, ageMs: 30), Record(request: 2, version: 6, ageMs: 10)];
        NestedRecord[] upper = [Record(request: 1, version: 9, ageMs: 30), Record(request: 3, version: 7, ageMs: 20)];

        Assert.Equal([upper[0], upper[1], lower[1]], NestedRecords.Unite(lower, upper));

        static NestedRecord Record(ulong request, ulong version, ulong ageMs) =>
            new() { Request = Request(request), Reply = new CommandReply { Version = version }, AgeMs = ageMs };
    }

    static bool IsForgotten(NestedRecords records, NestedRequest request) =>
        records.MarkIfForgotten(new NestedRequest(request) { RetryWindowMs = KeepMs }).MayBeForgotten;

    static NestedRequest Request(ulong request) => new() { ParentLow = 1, Request = request, KeepMs = KeepMs };

    CommandReply Count(ulong request) => _partition.Count("charge", SessionOf(Request(request)));

    SessionRef SessionOf(NestedRequest request) =>
        new() { SessionId = _session, Sequence = ++_sequence, Nested = request, NestedCapacityKib = CapacityKib };
}
