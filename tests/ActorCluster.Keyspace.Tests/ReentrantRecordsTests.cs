using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests;

/// <summary>Tests the session records of calls that commit in several commands.</summary>
public class ReentrantRecordsTests
{
    readonly SessionTable _sessions = new();
    readonly IdempotencyTable _answered = new();
    ulong _executed;

    public ReentrantRecordsTests() => _sessions.Open(1, new OpenSession(), 0);

    [Theory]
    [InlineData("")]
    [InlineData("key")]
    public void A_call_begins_once_and_its_final_reply_replaces_the_first_until_it_expires(string key)
    {
        var call = new SessionRef { SessionId = 1, Sequence = 1, IdempotencyKey = key };
        Apply(call, CallRecord.First, "begun");
        Assert.Equal(ErrorCode.Conflict, Apply(call, CallRecord.First, "again").Failure.Code);
        Apply(call, CallRecord.Final, "the final reply");
        _sessions.Look(call, 0, out var stored);
        Assert.Equal(("the final reply", 2UL), ((stored ?? _answered.Find(key, 0))!.PartReply.ToStringUtf8(), _executed));

        _sessions.Begin(new SessionRef { SessionId = 1, Sequence = 2, LowestPending = 2 }, 0, 0, out _);
        while (_answered.Count > 0) _answered.Pass(IdempotencyTable.MaxStepMs);
        Assert.Equal((0, 0), (_sessions.ReplyBytes, _answered.Bytes));
    }

    [Fact]
    public void A_snapshot_keeps_the_reply_that_it_captured()
    {
        var call = new SessionRef { SessionId = 1, Sequence = 1 };
        Apply(call, CallRecord.First, "begun");
        var captured = _sessions.Capture();
        Apply(call, CallRecord.Final, "ended");
        Assert.Equal("begun", captured.Single().Save().Replies.Single().Reply.PartReply.ToStringUtf8());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_call_whose_number_or_session_is_gone_commits_without_a_record(ulong session)
    {
        _sessions.Begin(new SessionRef { SessionId = 1, Sequence = 2, LowestPending = 2 }, 0, 0, out _);
        Assert.Null(Apply(new SessionRef { SessionId = session, Sequence = 1 }, CallRecord.First, "begun").Failure);
        Assert.Equal((1UL, 0), (_executed, _sessions.ReplyBytes));
    }

    CommandReply Apply(SessionRef call, CallRecord record, string reply) => new ReentrantRecords(_sessions, _answered, new(), 0).Apply(
        new PartitionCommand { Calls = { new BatchedCall { Session = call, Record = record, PartReply = ByteString.CopyFromUtf8(reply) } } },
        _ => new CommandReply { Version = ++_executed });
}
