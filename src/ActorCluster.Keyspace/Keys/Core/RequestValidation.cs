using System.Security.Cryptography;
using System.Text;
using ActorCluster.Keyspace.Leases;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// The single place where request limits are checked, before a request is proposed. Apply is a pure function of the log and never rejects a command
/// for its size.
/// </summary>
static class RequestValidation
{
    /// <summary>The maximum length of a session label, in UTF-16 code units.</summary>
    public const int MaxLabelLength = KeyspaceLimits.SessionLabelLength;

    /// <summary>The maximum length of a content type or an idempotency key.</summary>
    public const int MaxHeaderLength = KeyspaceLimits.HeaderLength;

    /// <summary>The maximum number of versions in a condition.</summary>
    public const int MaxVersions = KeyspaceLimits.ConditionVersions;

    /// <summary>The maximum TTL, in milliseconds: 100 years.</summary>
    public const ulong MaxTtlMs = KeyspaceLimits.KeyTtlMs;

    /// <summary>The maximum number of keys or changes in one response.</summary>
    public const int MaxRows = KeyspaceLimits.ResponseRows;

    /// <summary>The maximum size of the keys and values in one response, in bytes. The last row may exceed it.</summary>
    public const int MaxAnswerBytes = KeyspaceLimits.ResponseBytes;

    /// <summary>The maximum time that a request may wait for an event, in milliseconds: 10 minutes.</summary>
    public const int MaxWaitMs = KeyspaceLimits.WaitMs;

    /// <summary>Validates a request. Returns a <c>NotExecuted</c> failure, or null.</summary>
    public static Failure? Check(KvRequest request)
    {
        if (request.Session is { } session && (Check(session) ?? CheckCaller(session)) is { } invalid) return invalid;
        if (request.IdempotencyKey.Length > 0 && CheckIdempotencyKey(request) is { } wrong) return wrong;
        // A partition that was never split accepts any key, so the key that the token was authorized for must select the partition.
        if (request.HasPartition && request.Lease is null && Commands.KeyOf(request) is not null)
            return Invalid("partition cannot be set for a request with a key; the key determines the partition");
        if (request.Turn is { } turn)
        {
            if (request.Put?.Condition?.NoneMatch?.Any != true)
                return Invalid("only a put that requires the key to be absent (If-None-Match: *) can wait for the key");
            if (CheckWait("turn.wait_ms", turn.WaitMs) is { } tooLong) return tooLong;
        }

        return request.OpCase switch
        {
            KvRequest.OpOneofCase.Put => CheckKey(request.Put.Key)
                ?? CheckValue("value", request.Put.Value.Length)
                ?? CheckHeader("content_type", request.Put.ContentType)
                ?? CheckTtl(request.Put.TtlMs)
                ?? (request.Put.Lease.Length > 0 ? LeaseRules.Check(request.Put) : null)
                ?? CheckCondition(request.Put.Condition),
            KvRequest.OpOneofCase.Get => CheckKey(request.Get.Key),
            KvRequest.OpOneofCase.Delete => CheckKey(request.Delete.Key) ?? CheckCondition(request.Delete.Condition),
            KvRequest.OpOneofCase.Add => CheckKey(request.Add.Key) ?? CheckTtl(request.Add.TtlMs) ?? CheckCondition(request.Add.Condition),
            KvRequest.OpOneofCase.Extend => CheckKey(request.Extend.Key) ?? CheckTtl(request.Extend.TtlMs)
                ?? CheckCondition(request.Extend.Condition),
            KvRequest.OpOneofCase.Scan => CheckRange(request.Scan.Range) ?? CheckBound("after", request.Scan.After) ?? CheckLimit(request.Scan.Limit)
                ?? (request.Scan.Lease.Length > 0 ? LeaseRules.CheckId(request.Scan.Lease) : null),
            KvRequest.OpOneofCase.Lease => LeaseRules.Check(request),
            KvRequest.OpOneofCase.Watch => CheckRange(request.Watch.Range) ?? CheckWait("wait_ms", request.Watch.WaitMs)
                ?? CheckLimit(request.Watch.Limit),
            KvRequest.OpOneofCase.OpenSession => request.OpenSession.Channel > 0 ? Invalid("open_session.channel is for nodes only")
                : request.OpenSession.Label.Length > MaxLabelLength
                    ? Invalid($"label has {request.OpenSession.Label.Length} characters; at most {MaxLabelLength} are allowed")
                : null,
            _ => Invalid("op is missing; expected put, get, delete, add, extend, scan, watch, lease or open_session"),
        };
    }

    /// <summary>Validates a session reference. Returns the failure, or null.</summary>
    public static Failure? Check(SessionRef session) =>
        session.IdempotencyKey.Length > 0 ? Invalid("session.idempotency_key is only valid for grain calls")
        : CheckReserved(session) ?? CheckNumbers(session);

    /// <summary>Validates the session reference of a grain call. Returns the failure, or null.</summary>
    public static Failure? CheckCall(SessionRef session) => session.IdempotencyKey.Length > KeyspaceLimits.CallIdLength
        ? Invalid($"session.idempotency_key has {session.IdempotencyKey.Length} characters; at most {KeyspaceLimits.CallIdLength} are allowed")
        : CheckUnbound(session.IdempotencyKey.AsSpan().TrimStart('\n')) ?? CheckNumbers(session);

    /// <summary>Rejects a key in a message that imitates the stored form of another caller's key.</summary>
    internal static Failure? CheckUnbound(ReadOnlySpan<char> key) =>
        BoundKey.IsBound(key) ? Invalid("idempotency_key must contain only printable ASCII characters") : null;

    static Failure? CheckNumbers(SessionRef session)
    {
        if (session.SessionId == 0) return Invalid("session_id is 0; open a session first");
        if (session.Sequence == 0) return Invalid("sequence is 0; sequence numbers start at 1");
        if (session.LowestPending > session.Sequence)
            return Invalid($"lowest_pending {session.LowestPending} is above sequence {session.Sequence}");
        return null;
    }

    /// <summary>Checks that a caller's session is not an outbox session. Returns the failure, or null.</summary>
    public static Failure? CheckCaller(SessionRef session) => SessionTable.IsChannel(session.SessionId)
        ? Invalid($"session_id {session.SessionId} is not an ID returned by open_session")
        : CheckReserved(session);

    static Failure? CheckReserved(SessionRef session) =>
        session.MessageKey.Length > 0 ? Invalid("session.message_key is reserved for the messages of grains; use idempotency_key")
        : session.Nested is not null ? Invalid("session.nested is reserved for the calls of grains")
        : null;

    /// <summary>Validates a piece of a backup, applying the rules for puts to its keys. Returns the failure, or null.</summary>
    public static Failure? CheckPiece(PartitionSnapshot? piece)
    {
        if (piece is null) return Invalid("piece is missing");
        if (piece.Items.Count > Limits.MaxImportedKeys)
            return Invalid($"piece has {piece.Items.Count} keys; at most {Limits.MaxImportedKeys} are allowed");
        if (piece.CalculateSize() is > Limits.MaxTableRequestBytes and var bytes)
            return Invalid($"piece has {bytes} bytes; at most {Limits.MaxTableRequestBytes} are allowed");
        return piece.Items
            .Select(item => CheckKey(item.Key) ?? CheckValue("value", item.Value.Length) ?? CheckHeader("content_type", item.ContentType))
            .FirstOrDefault(wrong => wrong is not null) ?? LeaseRules.Check(piece);
    }

    /// <summary>Checks that a key has 1 to <see cref="Limits.MaxKeyBytes"/> bytes of UTF-8.</summary>
    public static Failure? CheckKey(string key) => Calls.CallLimits.CheckKey("key", key);

    /// <summary>Checks that a value, or a grain's state, message or reply, has at most <see cref="Limits.MaxValueBytes"/> bytes.</summary>
    public static Failure? CheckValue(string field, int bytes) => bytes > Limits.MaxValueBytes
        ? Failures.NotExecuted(ErrorCode.ValueTooLarge, $"{field} has {bytes} bytes; at most {Limits.MaxValueBytes} are allowed")
        : null;

    /// <summary>A caller's own name for a request: printable ASCII. It may be bound to its caller.</summary>
    public static Failure? CheckIdempotencyKey(string text) => CheckHeader("idempotency_key", BoundKey.KeyOf(text));

    static Failure? CheckIdempotencyKey(KvRequest request)
    {
        if (request.Session is not null) return Invalid("session and idempotency_key cannot both be set; either one makes a retry safe");
        return request.OpCase is KvRequest.OpOneofCase.Put or KvRequest.OpOneofCase.Delete or KvRequest.OpOneofCase.Add
            or KvRequest.OpOneofCase.Extend || LeaseRules.IsWrite(request.Lease)
            ? CheckIdempotencyKey(request.IdempotencyKey)
            : Invalid("idempotency_key is for writes only");
    }

    /// <summary>Validates a string that is sent in HTTP headers.</summary>
    static Failure? CheckHeader(string field, string text)
    {
        if (text.Length > MaxHeaderLength) return Invalid($"{field} has {text.Length} characters; at most {MaxHeaderLength} are allowed");
        return text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? Invalid($"{field} must contain only printable ASCII characters") : null;
    }

    static Failure? CheckCondition(KvCondition? condition)
    {
        if (condition is null) return null;
        if (condition.ValueSha256.Length is not (0 or SHA256.HashSizeInBytes))
            return Invalid($"condition.value_sha256 has {condition.ValueSha256.Length} bytes; expected {SHA256.HashSizeInBytes}");
        return Math.Max(condition.Match?.Versions.Count ?? 0, condition.NoneMatch?.Versions.Count ?? 0) is var versions and > MaxVersions
            ? Invalid($"condition names {versions} versions; at most {MaxVersions} are allowed")
            : null;
    }

    static Failure? CheckTtl(ulong ttlMs) => ttlMs > MaxTtlMs ? Invalid($"ttl_ms is {ttlMs}; at most {MaxTtlMs} are allowed (100 years)") : null;

    static Failure? CheckRange(KvRange? range) =>
        range is null ? null : CheckBound("prefix", range.Prefix) ?? CheckBound("from", range.From) ?? CheckBound("to", range.To);

    /// <summary>Validates a range bound. It may be one byte longer than a key, to express the successor of a maximum-length key.</summary>
    static Failure? CheckBound(string field, string text) =>
        text.Length * 3 > Limits.MaxKeyBytes && Encoding.UTF8.GetByteCount(text) > Limits.MaxKeyBytes + 1
        ? Failures.NotExecuted(ErrorCode.KeyTooLong, $"{field} has more than {Limits.MaxKeyBytes} bytes of UTF-8, the maximum length of a key")
        : null;

    static Failure? CheckLimit(uint limit) => limit is 0 or > MaxRows ? Invalid($"limit is {limit}; 1 to {MaxRows} are allowed") : null;

    static Failure? CheckWait(string field, uint waitMs) => waitMs > MaxWaitMs
        ? Invalid($"{field} is {waitMs}; at most {MaxWaitMs} are allowed")
        : null;

    static Failure Invalid(string message) => Failures.NotExecuted(ErrorCode.InvalidArgument, message);
}
