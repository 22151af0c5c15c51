using ActorCluster.Grains.Execution;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests.InMemory;

public sealed class RecentRepliesTests
{
    const ulong Hash = 7;

    readonly RecentReplies _replies = new();

    [Fact]
    public void A_reply_is_found_only_by_the_same_caller_with_the_same_request()
    {
        var reply = Add(Call(1, 2));
        Assert.Same(reply, _replies.Find(Call(1, 2), Hash, isRepeated: false));
        Assert.Null(_replies.Find(Call(1, 1), Hash, isRepeated: true));
        Assert.Null(_replies.Find(new SessionRef(Call(1, 2)) { Principal = 9 }, Hash, isRepeated: true));
        Assert.Equal(ErrorCode.InvalidArgument, _replies.Find(Call(1, 2), Hash + 1, isRepeated: true)!.Failure.Code);
    }

    [Fact]
    public void A_late_duplicate_of_an_acknowledged_call_does_not_run()
    {
        Add(Call(1, 1));
        Add(Call(1, 2, lowestPending: 2));
        Assert.Equal(OutcomeKind.Unknown, _replies.Find(Call(1, 1), Hash, isRepeated: false)!.Failure.Outcome);
    }

    [Theory]
    [InlineData(1, 10, RecentReplies.MaxBytes / 3)]
    [InlineData(3 * RecentReplies.MaxSessions, 2, 1)]
    public void Beyond_the_limits_no_retry_runs_again_and_new_calls_still_do(int sessions, int callsPerSession, int replyBytes)
    {
        var calls = (from sequence in Enumerable.Range(1, callsPerSession)
                     from id in Enumerable.Range(1, sessions)
                     select Call(id, sequence)).ToList();
        foreach (var call in calls)
        {
            Assert.Null(_replies.Find(call, Hash, isRepeated: false));
            Add(call, replyBytes);
        }

        var found = calls.ConvertAll(call => Assert.IsType<GrainReply>(_replies.Find(call, Hash, isRepeated: true)));
        Assert.Equal((OutcomeKind.Unknown, null), (found[0].Failure.Outcome, found[^1].Failure));
        Assert.InRange(found.Sum(reply => reply.Message.Length), 1, RecentReplies.MaxBytes);
    }

    [Fact]
    public void A_dropped_session_that_returns_with_an_older_call_cannot_repeat_a_newer_one()
    {
        Add(Call(1, 5));
        for (var id = 2; id <= RecentReplies.MaxSessions + 1; id++) Add(Call(id, 1));
        Add(Call(1, 4));
        Assert.NotNull(_replies.Find(Call(1, 5), Hash, isRepeated: true));
    }

    static SessionRef Call(int session, int sequence, ulong lowestPending = 1) =>
        new() { SessionId = (ulong)session, Sequence = (ulong)sequence, LowestPending = lowestPending };

    GrainReply Add(SessionRef call, int bytes = 1)
    {
        var reply = new GrainReply { Message = ByteString.CopyFrom(new byte[bytes]) };
        _replies.Add(call, Hash, reply);
        return reply;
    }
}
