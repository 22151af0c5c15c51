using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests;

public class RequestValidationTests
{
    static KvRequest Put(string key, int size = 1) => new() { Put = new KvPut { Key = key, Value = ByteString.CopyFrom(new byte[size]) } };

    [Theory]
    [InlineData(1024, 'k', true)]
    [InlineData(1025, 'k', false)]
    [InlineData(512, 'ü', true)]
    [InlineData(513, 'ü', false)]
    public void A_key_is_measured_in_bytes_of_utf8(int length, char c, bool valid)
    {
        var failure = RequestValidation.Check(Put(new string(c, length)));
        Assert.Equal(valid ? null : ErrorCode.KeyTooLong, failure?.Code);
        if (!valid) Assert.Contains("1024", failure!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Limits.MaxImportedKeys, 1, 0, 0, null)]
    [InlineData(Limits.MaxImportedKeys + 1, 1, 0, 0, "piece has 3001 keys")]
    [InlineData(13, 1, Limits.MaxValueBytes, 0, "piece has 136")]
    [InlineData(1, 0, 0, 0, "key is empty")]
    [InlineData(1, 1, Limits.MaxValueBytes + 1, 0, "value has")]
    [InlineData(1, 1, 0, 65_536, "content_type")]
    public void A_backup_chunk_has_the_same_limits_as_a_put(int keys, int keyBytes, int valueBytes, int typeBytes, string? wrong)
    {
        var item = new KvItem { Key = new('k', keyBytes), Value = ByteString.CopyFrom(new byte[valueBytes]), ContentType = new('t', typeBytes) };
        var failure = RequestValidation.CheckPiece(new PartitionSnapshot { Items = { Enumerable.Repeat(item, keys) } });
        Assert.Equal(wrong, failure?.Message[..(wrong?.Length ?? 0)]);
    }

    [Fact]
    public void A_value_over_the_limit_is_rejected_with_the_limit()
    {
        Assert.Null(RequestValidation.Check(Put("k", Limits.MaxValueBytes)));
        var failure = RequestValidation.Check(Put("k", Limits.MaxValueBytes + 1))!;
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.ValueTooLarge), (failure.Outcome, failure.Code));
        Assert.Contains("1048576", failure.Message, StringComparison.Ordinal);
    }

    public static TheoryData Bad => new TheoryData<string, KvRequest>
    {
        { "key", Put("") },
        { "op", new KvRequest() },
        { "session_id", With(new SessionRef { Sequence = 1 }) },
        { "sequence", With(new SessionRef { SessionId = 1 }) },
        { "lowest_pending", With(new SessionRef { SessionId = 1, Sequence = 2, LowestPending = 3 }) },
        { "label", new KvRequest { OpenSession = new OpenSession { Label = new string('x', 129) } } },
    };

    [Theory]
    [MemberData(nameof(Bad))]
    internal void The_error_names_the_invalid_field(string field, KvRequest request)
    {
        var failure = RequestValidation.Check(request)!;
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.InvalidArgument), (failure.Outcome, failure.Code));
        Assert.Contains(field, failure.Message, StringComparison.Ordinal);
    }

    static KvRequest With(SessionRef session)
    {
        var request = Put("k");
        request.Session = session;
        return request;
    }

    [Fact]
    public void Requests_that_differ_in_operation_key_or_value_have_different_hashes()
    {
        KvRequest[] requests =
        [
            Put("a"), Put("b"), Put("a", 2), Put("a", 9), Put("ab"), Put("a", 8),
            new() { Delete = new KvDelete { Key = "a" } },
            new() { Delete = new KvDelete { Key = "b" } },
        ];
        Assert.Equal(requests.Length, requests.Select(Commands.HashOf).Distinct().Count());
        Assert.Equal(Commands.HashOf(Put("a")), Commands.HashOf(Put("a").Clone()));
        // Stored in logs and snapshots: changing this would reject retries across an upgrade.
        Assert.Equal(GoldenPutHash, Commands.HashOf(Put("golden", 11)));
    }

    const ulong GoldenPutHash = 577838984407530040;

    [Fact]
    public void Only_the_message_of_a_grain_can_have_a_message_key()
    {
        var session = new SessionRef { SessionId = 1, Sequence = 1, MessageKey = "k" };
        Assert.Null(RequestValidation.CheckCall(session));
        Assert.Contains("message_key", RequestValidation.CheckCaller(session)?.Message, StringComparison.Ordinal);
        Assert.Contains("message_key", RequestValidation.Check(session)?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_call_of_a_grain_can_be_nested()
    {
        var session = new SessionRef { SessionId = 1, Sequence = 1, Nested = new NestedRequest() };
        Assert.Null(RequestValidation.CheckCall(session));
        Assert.Contains("session.nested", RequestValidation.CheckCaller(session)?.Message, StringComparison.Ordinal);
        Assert.Contains("session.nested", RequestValidation.Check(session)?.Message, StringComparison.Ordinal);
    }
}
