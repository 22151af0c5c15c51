using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace.Leases;

/// <summary>Lease limits, and the lease checks that <see cref="RequestValidation"/> runs before a request is proposed.</summary>
static class LeaseRules
{
    /// <summary>The minimum TTL, in milliseconds. A shorter lease would not survive an election.</summary>
    public const ulong MinTtlMs = KeyspaceLimits.MinLeaseTtlMs;

    /// <summary>The maximum TTL, in milliseconds: 30 days. .NET timers support up to 49 days.</summary>
    public const ulong MaxTtlMs = KeyspaceLimits.LeaseTtlMs;

    /// <summary>
    /// The maximum prefix length, in UTF-8 bytes. The prefix is part of the ID, so it is sent whenever a partition checks the lease.
    /// </summary>
    public const int MaxPrefixBytes = KeyspaceLimits.LeasePrefixBytes;

    /// <summary>The maximum number of leases in a cluster. This is a replicated rule.</summary>
    public const int MaxLeases = KeyspaceLimits.Leases;

    /// <summary>The maximum number of leased keys in one partition. This is a replicated rule.</summary>
    public const int MaxKeysInPartition = KeyspaceLimits.LeasedKeysPerPartition;

    /// <summary>The maximum number of leases that one request checks.</summary>
    public const int MaxSifted = KeyspaceLimits.LeasesPerCheck;

    /// <summary>Validates a lease request. Returns the failure, or null.</summary>
    internal static Failure? Check(KvRequest request)
    {
        // Any other partition would report every lease as ended.
        if (request.HasPartition) return Invalid("partition cannot be set for a lease request; all leases are stored in one partition");
        var lease = request.Lease;
        return lease.OpCase switch
        {
            KvLeaseRequest.OpOneofCase.Grant => CheckTtl("ttl_ms", lease.Grant.TtlMs, MinTtlMs) ?? CheckPrefix(lease.Grant.Prefix),
            KvLeaseRequest.OpOneofCase.Sift => lease.Sift.Ids.Count > MaxSifted
                ? Invalid($"sift has {lease.Sift.Ids.Count} leases; at most {MaxSifted} are allowed")
                : null,
            KvLeaseRequest.OpOneofCase.None => Invalid("lease.op is missing; expected grant, keep_alive, revoke, look or sift"),
            _ => CheckId(SubjectOf(lease)),
        };
    }

    /// <summary>Validates a put that names a lease. Returns the failure, or null.</summary>
    internal static Failure? Check(KvPut put) =>
        put.TtlMs > 0 ? Invalid("ttl_ms and lease cannot both be set; a key expires by only one of them") : CheckPair(put.Lease, put.Key);

    /// <summary>Validates the leases in a piece of a backup. Returns the failure, or null.</summary>
    internal static Failure? Check(PartitionSnapshot piece) => piece.Leases
        .Select(lease => CheckId(lease.Id) ?? CheckTtl("ttl_ms", lease.TtlMs, MinTtlMs) ?? CheckTtl("expires_ms", lease.ExpiresMs, 1))
        .Concat(piece.LeasedKeys.Select(pair => CheckPair(pair.Lease, pair.Key)))
        .FirstOrDefault(wrong => wrong is not null);

    /// <summary>Validates a lease ID. Returns the failure, or null.</summary>
    internal static Failure? CheckId(string id) => LeaseIds.IsId(id)
        ? CheckPrefix(LeaseIds.PrefixOf(id))
        : Invalid($"lease is not a valid lease ID; an ID returned by a grant ends with {LeaseIds.Digits} hexadecimal digits");

    /// <summary>Whether a request goes through the log.</summary>
    internal static bool IsWrite(KvLeaseRequest? request) =>
        request?.OpCase is KvLeaseRequest.OpOneofCase.Grant or KvLeaseRequest.OpOneofCase.KeepAlive or KvLeaseRequest.OpOneofCase.Revoke;

    /// <summary>Returns the lease ID that a request targets, or the prefix for a grant.</summary>
    internal static string SubjectOf(KvLeaseRequest request) => request.OpCase switch
    {
        KvLeaseRequest.OpOneofCase.Grant => request.Grant.Prefix,
        KvLeaseRequest.OpOneofCase.KeepAlive => request.KeepAlive,
        KvLeaseRequest.OpOneofCase.Revoke => request.Revoke,
        _ => request.Look,
    };

    /// <summary>
    /// Checks that a key has its lease's prefix. Leases are authorized by prefix, so a key outside it could be removed by a caller that may not write
    /// it.
    /// </summary>
    static Failure? CheckPair(string lease, string key) => CheckId(lease)
        ?? (key.StartsWith(LeaseIds.PrefixOf(lease), StringComparison.Ordinal)
            ? null
            : Invalid($"key does not begin with \"{LeaseIds.PrefixOf(lease)}\", the prefix of its lease"));

    static Failure? CheckTtl(string field, ulong ms, ulong least) =>
        ms < least || ms > MaxTtlMs ? Invalid($"{field} of a lease is {ms}; {least} to {MaxTtlMs} are allowed (30 days)") : null;

    static Failure? CheckPrefix(string prefix) => Encoding.UTF8.GetByteCount(prefix) is > MaxPrefixBytes and var bytes
        ? Invalid($"prefix of a lease has {bytes} bytes of UTF-8; at most {MaxPrefixBytes} are allowed")
        : null;

    static Failure Invalid(string message) => Failures.NotExecuted(ErrorCode.InvalidArgument, message);
}
