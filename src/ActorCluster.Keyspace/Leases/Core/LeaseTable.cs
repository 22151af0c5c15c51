using System.Buffers.Binary;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Leases;

/// <summary>
/// The cluster's leases, stored in the partition of <see cref="LeaseIds.Home"/>; the table is empty in all other partitions. It does not track the
/// leases' keys. Deterministic. Invariant: an ended lease never becomes live again, except by restoring a backup, so a report that it ended is safe
/// to act on however late.
/// </summary>
sealed class LeaseTable
{
    /// <summary>The leases, keyed by ID, with the TTL as the value.</summary>
    readonly KvStore _leases = new();

    /// <inheritdoc cref="_leases"/>
    internal KvStore Store => _leases;

    /// <summary>Gets the table's estimated memory size, in bytes.</summary>
    public long Bytes => _leases.Bytes;

    /// <summary>Gets the time at which the next lease expires by the partition's clock, or 0 if there are no leases.</summary>
    public ulong NextDeadlineMs => _leases.NextDeadlineMs;

    /// <summary>Returns whether a lease is live at a given value of the partition's clock.</summary>
    public bool Lives(string id, ulong clockMs) => _leases.TryGet(id, out var entry) && entry.ExpiresMs > clockMs;

    /// <summary>Returns a lease as of a given value of the partition's clock, or null if it has ended, even if it is still stored.</summary>
    public KvLease? Find(string id, ulong clockMs) => _leases.TryGet(id, out var entry) && entry.ExpiresMs > clockMs
        ? new KvLease { Id = id, TtlMs = TtlOf(entry), LeftMs = entry.ExpiresMs - clockMs }
        : null;

    /// <summary>Creates the failure for a request that needs a lease that has ended.</summary>
    public static Failure Ended(string id) => Failures.NotExecuted(ErrorCode.LeaseEnded, $"lease \"{id}\" has ended, or was never granted");

    /// <summary>Applies a grant, a keep-alive or a revocation.</summary>
    internal CommandReply Apply(KvLeaseRequest request, in ApplyContext context, ulong clockMs)
    {
        switch (request.OpCase)
        {
            case KvLeaseRequest.OpOneofCase.Grant:
                return _leases.Count < LeaseRules.MaxLeases
                    ? Begin(LeaseIds.Of(request.Grant.Prefix, context.TimeMs, context.Index), request.Grant.TtlMs, clockMs)
                    : new CommandReply
                    {
                        Failure = Failures.NotExecuted(
                            ErrorCode.Overloaded,
                            $"the cluster has {_leases.Count} leases; at most {LeaseRules.MaxLeases} are allowed"),
                    };
            case KvLeaseRequest.OpOneofCase.KeepAlive:
                return Find(request.KeepAlive, clockMs) is { } lease
                    ? Begin(lease.Id, lease.TtlMs, clockMs)
                    : new CommandReply { Failure = Ended(request.KeepAlive) };
            default:
                return new CommandReply { Found = _leases.Delete(request.Revoke, out var entry) && entry.ExpiresMs > clockMs };
        }
    }

    /// <summary>Removes a bounded number of expired leases.</summary>
    internal void Pass(ulong clockMs)
    {
        for (var left = PartitionStateMachine.MaxExpired; left > 0 && _leases.TryGetDue(clockMs, out var id); left--) _leases.Delete(id, out _);
    }

    /// <summary>Stores a lease, replacing any previous entry.</summary>
    internal void Put(string id, ulong ttlMs, ulong expiresMs)
    {
        Span<byte> ttl = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(ttl, ttlMs);
        _leases.Put(id, new KvEntry(ByteString.CopyFrom(ttl), Version: 0, ExpiresMs: expiresMs));
    }

    /// <summary>Captures all stored leases, ordered by ID. Any thread may read the result.</summary>
    internal IEnumerable<LeaseState> Capture() => Read(_leases.Capture());

    internal static LeaseState StateOf(string id, in KvEntry entry) => new() { Id = id, TtlMs = TtlOf(entry), ExpiresMs = entry.ExpiresMs };

    static IEnumerable<LeaseState> Read(KeyView leases)
    {
        foreach (var (id, entry) in leases.Entries()) yield return StateOf(id, entry);
    }

    CommandReply Begin(string id, ulong ttlMs, ulong clockMs)
    {
        Put(id, ttlMs, clockMs + ttlMs);
        return new CommandReply { Found = true, Lease = Find(id, clockMs) };
    }

    static ulong TtlOf(in KvEntry entry) => BinaryPrimitives.ReadUInt64BigEndian(entry.Value.Span);
}
