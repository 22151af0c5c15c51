using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>Builds the commands of a partition's log from validated requests.</summary>
static class Commands
{
    /// <summary>Builds the command for a write or an <c>open_session</c> request.</summary>
    /// <param name="request">A request that passed <see cref="RequestValidation"/>.</param>
    /// <param name="session">The session, or null.</param>
    /// <param name="timeMs">The proposer's Unix time in milliseconds.</param>
    /// <param name="clockMs">The partition's clock, if the command involves keys that expire.</param>
    /// <param name="leaseHasEnded">For a put, whether the lease that it names has ended.</param>
    public static ByteString Of(KvRequest request, SessionRef? session, ulong timeMs, ulong clockMs = 0, bool leaseHasEnded = false)
    {
        var command = new PartitionCommand
        {
            Session = session,
            IdempotencyKey = request.IdempotencyKey,
            Principal = request.Principal,
            TimeMs = timeMs,
            ClockMs = clockMs,
            RequestHash = session is null && request.IdempotencyKey.Length == 0 ? 0 : HashOf(request),
        };
        switch (request.OpCase)
        {
            case KvRequest.OpOneofCase.Put:
                (command.Put, command.LeaseHasEnded) = (request.Put, leaseHasEnded);
                break;
            case KvRequest.OpOneofCase.Delete:
                command.Delete = request.Delete;
                break;
            case KvRequest.OpOneofCase.Add:
                command.Add = request.Add;
                break;
            case KvRequest.OpOneofCase.Extend:
                command.Extend = request.Extend;
                break;
            case KvRequest.OpOneofCase.Lease:
                command.Lease = request.Lease;
                break;
            case KvRequest.OpOneofCase.OpenSession:
                command.OpenSession = request.OpenSession;
                break;
            default:
                throw new ArgumentException($"{request.OpCase} is not a command", nameof(request));
        }

        return command.Serialize();
    }

    /// <summary>Builds a command for a registered part.</summary>
    /// <param name="part">The part's name.</param>
    /// <param name="payload">The payload that the part applies.</param>
    /// <param name="session">The session, or null.</param>
    /// <param name="requestHash">The hash that a retry must match.</param>
    /// <param name="timeMs">The proposer's time.</param>
    /// <param name="place">
    /// The hash that selected the partition, or the last hash of the target range. If null, the part itself checks that the partition is the right
    /// one.
    /// </param>
    public static ByteString Of(string part, ByteString payload, SessionRef? session, ulong requestHash, ulong timeMs, ulong? place = null)
    {
        var command = new PartitionCommand
        {
            Session = session,
            TimeMs = timeMs,
            RequestHash = requestHash,
            Part = new PartCommand { Part = part, Payload = payload },
        };
        command.Principal = session?.Principal ?? Principals.None;
        if (place is { } hash) command.Place = hash;
        return command.Serialize();
    }

    /// <summary>Builds a command for a registered part that several calls share.</summary>
    internal static ByteString OfBatch(string part, ByteString payload, IEnumerable<BatchedCall> calls, ulong timeMs) =>
        new PartitionCommand { Calls = { calls }, TimeMs = timeMs, Part = new PartCommand { Part = part, Payload = payload } }.Serialize();

    /// <summary>Builds the leader's command that expires idle sessions.</summary>
    public static ByteString Expire(IEnumerable<ulong> sessions, ulong idleMs, ulong timeMs) => new PartitionCommand
    {
        TimeMs = timeMs,
        ExpireSessions = new ExpireSessions { SessionIds = { sessions }, IdleMs = idleMs },
    }.Serialize();

    /// <summary>Builds a command that advances the partition's clock, so that expired keys are removed.</summary>
    public static ByteString PassTime(ulong clockMs, ulong timeMs) =>
        new PartitionCommand { TimeMs = timeMs, ClockMs = clockMs, PassTime = new PassTime() }.Serialize();

    /// <summary>Builds a command that keeps the record of a handler's call for another period.</summary>
    internal static ByteString Renew(NestedRequest request, ulong timeMs) =>
        new PartitionCommand { TimeMs = timeMs, PassTime = new PassTime(), Renews = request }.Serialize();

    /// <summary>Builds a command that removes the keys of ended leases.</summary>
    public static ByteString DropLeased(LeaseList ended, ulong timeMs) => new PartitionCommand { TimeMs = timeMs, DropLeased = ended }.Serialize();

    /// <summary>Builds a command that opens a channel's session, or returns the existing one.</summary>
    /// <param name="from">The sending partition.</param>
    /// <param name="timeMs">The proposer's time.</param>
    public static ByteString OpenChannel(uint from, ulong timeMs) => new PartitionCommand
    {
        TimeMs = timeMs,
        OpenSession = new OpenSession { Channel = from + 1, Label = $"outbox of partition {from}" },
    }.Serialize();

    /// <summary>Builds a command that captures the state for a backup checkpoint.</summary>
    public static ByteString Cut(ulong id, ulong timeMs) => new PartitionCommand { TimeMs = timeMs, Cut = id }.Serialize();

    /// <summary>Builds a command that ends a backup checkpoint after all partitions have captured their state.</summary>
    public static ByteString EndCut(ulong id, ulong timeMs) => new PartitionCommand { TimeMs = timeMs, EndCut = id }.Serialize();

    /// <summary>Creates a command that imports the part of a snapshot chunk that lies in a hash range.</summary>
    public static ByteString Import(PartitionSnapshot piece, HashRange range, SessionRef? session, ulong hash, ulong timeMs, ulong clockMs) =>
        Import(new ImportState { Piece = piece, FirstHash = range.First, LastHash = range.Last }, session, hash, timeMs, clockMs);

    internal static ByteString Import(ImportState import, SessionRef? session, ulong hash, ulong timeMs, ulong clockMs) => new PartitionCommand
    {
        Session = session,
        Principal = session?.Principal ?? Principals.None,
        RequestHash = hash,
        TimeMs = timeMs,
        ClockMs = clockMs,
        Import = import,
    }.Serialize();

    /// <summary>
    /// Builds a command that consumes a sequence number, so that a request sent with that number can no longer take effect if it has not already.
    /// </summary>
    /// <param name="sequence">The sequence number.</param>
    /// <param name="timeMs">The proposer's time.</param>
    /// <param name="key">The key that the number was used for. Only the partition that owns the key knows the outcome.</param>
    public static ByteString Close(SessionRef sequence, ulong timeMs, string key = "")
    {
        var command = new PartitionCommand
        {
            Session = sequence,
            TimeMs = timeMs,
            ExpireSessions = new ExpireSessions(), // with no sessions, this is the only no-op command
        };
        if (key.Length > 0) command.Place = StableHash.Of(key);
        return command.Serialize();
    }

    /// <summary>Builds a command that splits a partition. The new partition's clock continues from the given value.</summary>
    public static ByteString Split(SplitPartition split, ulong timeMs, ulong clockMs = 0) =>
        new PartitionCommand { TimeMs = timeMs, ClockMs = clockMs, Split = split }.Serialize();

    /// <summary>Builds a command that drops the initial state held for a split-off partition, once that partition has it.</summary>
    public static ByteString DropSplitOff(GroupId group, ulong timeMs) =>
        new PartitionCommand { TimeMs = timeMs, DropSplitOff = new DropSplitOff { Group = group.Value } }.Serialize();

    /// <summary>Builds a command that ends a partition so that it can merge with its neighbor.</summary>
    public static ByteString End(EndPartition end, ulong timeMs, ulong clockMs) =>
        new PartitionCommand { TimeMs = timeMs, ClockMs = clockMs, End = end }.Serialize();

    /// <summary>Returns the key that a request reads or writes, or null if it does not target a single key.</summary>
    public static string? KeyOf(KvRequest request) => request.OpCase switch
    {
        KvRequest.OpOneofCase.Put => request.Put.Key,
        KvRequest.OpOneofCase.Get => request.Get.Key,
        KvRequest.OpOneofCase.Delete => request.Delete.Key,
        KvRequest.OpOneofCase.Add => request.Add.Key,
        KvRequest.OpOneofCase.Extend => request.Extend.Key,
        KvRequest.OpOneofCase.Lease => LeaseIds.Home,
        _ => null,
    };

    /// <summary>Returns the hash that a retry of the request must match.</summary>
    public static ulong HashOf(KvRequest request)
    {
        var hash = new RequestHash((byte)request.OpCase);
        switch (request.OpCase)
        {
            case KvRequest.OpOneofCase.Put:
                hash.Add(request.Put.Key);
                hash.Add(request.Put.Value.Span);
                if (request.Put.ContentType.Length > 0) hash.Add(request.Put.ContentType);
                if (request.Put.TtlMs > 0) hash.Add(request.Put.TtlMs.ToString(CultureInfo.InvariantCulture));
                if (request.Put.Lease.Length > 0) hash.Add(request.Put.Lease);
                if (request.Put.Condition is { } wanted) hash.Add(wanted.ToByteArray());
                break;
            case KvRequest.OpOneofCase.Delete:
                hash.Add(request.Delete.Key);
                if (request.Delete.Condition is { } needed) hash.Add(needed.ToByteArray());
                break;
            case KvRequest.OpOneofCase.Add:
                hash.Add(request.Add.ToByteArray());
                break;
            case KvRequest.OpOneofCase.Extend:
                hash.Add(request.Extend.ToByteArray());
                break;
            case KvRequest.OpOneofCase.Lease:
                hash.Add(request.Lease.ToByteArray());
                break;
        }

        return hash.Value;
    }
}
