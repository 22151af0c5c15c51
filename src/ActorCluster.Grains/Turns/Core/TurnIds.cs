using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>Computes the IDs that all runs of a handler share. They are idempotency keys, so no caller must be able to produce another's.</summary>
static class TurnIds
{
    /// <summary>How long before its loss was noticed a run is taken to have made its calls.</summary>
    const uint LostRunMs = 10_000;

    /// <summary>Computes <see cref="Turn.Id"/>.</summary>
    public static string Of(Turn turn, GrainRequest request, uint partition) => FormattableString.Invariant(Format(turn, request, partition));

    /// <summary>Returns what the calls of a turn have in common, or null if its own call is never retried or cannot be recognized.</summary>
    public static NestedRequest? OriginOfCalls(Turn turn)
    {
        if (turn.Request.Call is not { Transaction: null } call || NameOf(call) is not { } name) return null;
        var (high, low) = Digest($"{turn.Grain.Kind}\n{name}\n{turn.Grain.Identity}");
        var patienceMs = Math.Max(call.PatienceMs, (uint)turn.Timeout.TotalMilliseconds);
        var isDelivery = turn.Request.Origin.IsDelivery();
        var isRetriedLater = isDelivery || turn.Request.Origin == CallOrigin.KeyedCall;
        var origin = new NestedRequest
        {
            ParentHigh = high,
            ParentLow = low,
            Run = RunOf(turn),
            KeepMs = Math.Max(Math.Max(patienceMs, isRetriedLater ? GrainLimits.FirstRepliesMs : 0), call.Nested?.KeepMs ?? 0),
            Follows = call.Nested?.Follows ?? ByteString.Empty,

            // An idempotency key alone is no evidence of an earlier run.
            IsRetry = call is { MayRunAgain: true },
            IsOfDelivery = isDelivery || call.Nested is { IsOfDelivery: true },
            RetryWindowMs = RetryWindowOf(call, turn.Now, isDelivery ? 0 : patienceMs),
        };
        if (call.KeyedRun is { } first)
        {
            origin.Slot = first.Slot;
            origin.Ancestors = first.Ancestors;
            return origin;
        }

        // Slots do not depend on values, so a callee also sees a difference in a call above it that has committed nothing itself. Calls that no
        // handler awaits can form an endless chain, whose path must begin again.
        origin.Slot = low | 1;
        if (call.Nested is not { Slot: not 0 } above || CallPath.Length(above.Ancestors) >= Turn.MaxChain) return origin;
        origin.Slot = above.Slot;
        origin.Ancestors = CallPath.Of(above);
        origin.ReusesSlot = above.ReusesSlot;
        return origin;
    }

    /// <summary>Returns what the retries of a call with an idempotency key share.</summary>
    public static KeyedRun KeyedRunOf(Turn turn, GrainCall call, NestedRequest origin) => call.KeyedRun ?? new KeyedRun
    {
        Name = NameOf(call),
        Slot = origin.Slot,
        Ancestors = origin.Ancestors,
        RequestHash = turn.Request.Hash,
        RequestedMs = (ulong)turn.RequestedAt.ToUnixTimeMilliseconds(),
        BeganMs = (ulong)turn.Now.ToUnixTimeMilliseconds(),
    };

    /// <summary>Returns the key under which the late calls of a failed message or tick are stored. No caller's key contains a tab.</summary>
    public static SessionRef KeyOfDelivery(string kind, string identity, GrainCall call)
    {
        var (high, low) = Digest($"{NameOf(call)}");
        return PartitionRequest.SessionOf($"failed\t{high:x16}{low:x16}", kind, identity);
    }

    /// <summary>Returns the request that records the start of a turn's handler, or null if its call is never retried.</summary>
    public static RecordStart? StartOf(Turn turn)
    {
        var start = turn.Request.Call is { } call ? StartOf(turn.Grain.Kind, turn.Grain.Identity, call) : null;
        start?.Run = RunOf(turn);
        return start;
    }

    /// <summary>Returns that request without a run.</summary>
    public static RecordStart? StartOf(string kind, string identity, GrainCall call)
    {
        // A caller that calls again with the same idempotency key means the same call.
        var name = call.Session is { IdempotencyKey.Length: > 0 } session
            ? $"{Math.Max(session.Principal, Principals.Node):x}{session.IdempotencyKey}"
            : NameOf(call);
        if (name is null) return null;
        var (high, low) = Digest(name);
        return new RecordStart { Kind = kind, Identity = identity, CallHigh = high, CallLow = low };
    }

    /// <summary>Computes <see cref="Turn.NewGuid"/>, as a UUID of version 8.</summary>
    public static Guid GuidOf(Turn turn, int number)
    {
        // A split changes the partition in the turn's ID, but not the name of its call.
        var call = turn.Request.Call is { Transaction: null } envelope ? NameOf(envelope) : null;
        var cluster = turn.Request.Call?.Restored?.ClusterId ?? turn.Grain.Scope.ClusterId();
        var name = $"{cluster}\n{turn.Grain.Kind}\n{number:x}\n{call ?? turn.Id}\n{turn.Grain.Identity}";
        var bytes = SHA256.HashData(Encoding.UTF8.GetBytes(name));
        bytes[6] = (byte)((bytes[6] & 0x0f) | 0x80);
        bytes[8] = (byte)((bytes[8] & 0x3f) | 0x80);
        return new Guid(bytes.AsSpan(0, 16), bigEndian: true);
    }

    /// <summary>Returns <see cref="Turn.RequestedAt"/> in milliseconds since 1970, or null if the call has no valid time.</summary>
    public static long? RequestedMsOf(GrainCall? call)
    {
        var ms = call?.Tick is { } tick ? FirstDueMsOf(tick) : call?.KeyedRun?.RequestedMs ?? call?.RequestedMs ?? 0;
        return ms > 0 && ms <= (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? (long)ms : null;
    }

    static FormattableString Format(Turn turn, GrainRequest request, uint partition)
    {
        if (request.Call?.Transaction is { Origin.Length: > 0 } transaction) return $"{transaction.Origin}#{transaction.Path:x16}";
        if (request.Call?.Restored is { } restored) return $"{restored.Partition}/{restored.SessionId}/{restored.Sequence}";
        if (request.Call?.Nested is { } nested && request.Session is not { IdempotencyKey.Length: > 0 })
            return $"{NameOf(nested)}/{nested.Rejections}";
        if (request.Session is { } session)
        {
            var first = request.Call?.FirstSession ?? session;
            if (session.Principal > Principals.Node) return $"{partition}/{first.SessionId}/{first.Sequence}/{session.Principal:x}";
            return $"{partition}/{first.SessionId}/{first.Sequence}";
        }

        if (request.Call?.Tick is { } tick) return $"{turn.Grain.Kind}/{turn.Grain.Identity}/{tick.Name}/{FirstDueMsOf(tick)}";
        return $"{turn.Grain.Address}/{turn.Number}";
    }

    /// <summary>Returns <see cref="NestedRequest.RetryWindowMs"/>. A run whose time is unknown is taken to have just been lost.</summary>
    static uint RetryWindowOf(GrainCall call, DateTimeOffset now, uint patienceMs)
    {
        var earlierMs = call.KeyedRun?.BeganMs ?? call.EarlierRunMs;
        var ageMs = earlierMs == 0 ? 0 : Math.Max(0, now.ToUnixTimeMilliseconds() - (long)earlierMs);
        var ownMs = earlierMs > 0 || call.MayRunAgain ? ageMs + Math.Max(patienceMs, LostRunMs) : 0;
        return (uint)Math.Clamp(ownMs, call.Nested?.RetryWindowMs ?? 0, uint.MaxValue);
    }

    static ulong FirstDueMsOf(ReminderTick tick) => tick.FirstDueMs > 0 ? tick.FirstDueMs : tick.DueMs;

    static ulong RunOf(Turn turn) => turn.Grain.FirstEpoch.HashWith(turn.Number);

    static string NameOf(NestedRequest nested) => $"{nested.ParentHigh:x16}{nested.ParentLow:x16}/{nested.Request:x16}";

    static string? NameOf(GrainCall call) => call switch
    {
        { KeyedRun: { } first } => first.Name,
        { Nested: { } nested } => NameOf(nested),
        { Restored: { } first } => $"{first.SessionId:x}/{first.Sequence:x}/{first.Round + call.Round:x}/{Principals.Node:x}",
        { Session: { } session } => NameOf(call.FirstSession ?? session, call.Round, session.Principal),
        { Tick: { } tick } => $"tick/{FirstDueMsOf(tick):x}/{call.Round:x}/{tick.Name.Length:x}/{tick.Name}",
        _ => null,
    };

    /// <summary>The principal is always that of the current session, because the node has verified only that one.</summary>
    static string NameOf(SessionRef first, ulong round, ulong principal) =>
        $"{first.SessionId:x}/{first.Sequence:x}/{round:x}/{Math.Max(principal, Principals.Node):x}";

    static (ulong High, ulong Low) Digest(string name)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(name), hash);
        return (BinaryPrimitives.ReadUInt64LittleEndian(hash), BinaryPrimitives.ReadUInt64LittleEndian(hash[sizeof(ulong)..]));
    }
}
