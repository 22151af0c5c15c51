using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Web.Keys;

/// <summary>The query parameters of a request for one key, such as <c>?ttl=30s</c>.</summary>
readonly record struct KvOptions
{
    /// <summary>Gets the key's time to live. Zero means that it does not expire.</summary>
    public ulong? TtlMs { get; private init; }

    /// <summary>Gets the lease to which a put attaches the key.</summary>
    public string? Lease { get; private init; }

    /// <summary>Gets the hash that the key's current value must have.</summary>
    public ByteString? IfValueSha256 { get; private init; }

    /// <summary>Gets how long a put may wait for its turn.</summary>
    public TimeSpan Wait { get; private init; }

    public long? Add { get; private init; }

    public static Failure? TryRead(HttpContext http, out KvOptions options)
    {
        options = default;
        if (!http.Request.QueryString.HasValue) return null;
        var query = http.Request.Query;
        if (query["ttl"] is [{ } ttl])
        {
            if (!TimeText.TryRead(ttl, out var time)) return Invalid("ttl", ttl, $"{TimeText.ShapeFor(ttl)}, or 0s for a key that never expires");
            options = options with { TtlMs = (ulong)Math.Ceiling(time.TotalMilliseconds) }; // Rounding down to zero would mean forever.
        }

        if (query["wait"] is [{ } wait])
        {
            if (!TimeText.TryRead(wait, out var time) || time > TimeSpan.FromMinutes(10))
                return Invalid("wait", wait, $"{TimeText.ShapeFor(wait)}, up to 10m");
            options = options with { Wait = time };
        }

        if (query["add"] is [{ } add])
        {
            if (!long.TryParse(add.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
                return Invalid("add", add, $"a whole number from {long.MinValue} to {long.MaxValue}");
            options = options with { Add = number };
        }

        if (TryReadLease(query, out var lease) is { } wrong) return wrong;
        options = options with { Lease = lease };
        if (query["if-value"] is [{ } value])
            options = options with { IfValueSha256 = ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(value))) };
        return null;
    }

    /// <summary>Reads the lease parameter. An empty or duplicate one is rejected, because ignoring it would leave a key that never expires.</summary>
    public static Failure? TryReadLease(IQueryCollection query, out string? lease)
    {
        var named = query["lease"];
        lease = named is [{ Length: > 0 } id] ? id : null;
        return lease is null && named.Count > 0 ? Invalid("lease", named.ToString(), "the id of one lease") : null;
    }

    /// <summary>Adds the requirement on the value, if any, to a condition.</summary>
    public KvCondition? AddTo(KvCondition? condition)
    {
        if (IfValueSha256 is null) return condition;
        condition ??= new KvCondition();
        condition.ValueSha256 = IfValueSha256;
        return condition;
    }

    /// <summary>Sets the operation of a PATCH request, or returns a failure that names the missing parameter.</summary>
    public Failure? TryPatch(KvRequest request, string key, KvCondition? condition)
    {
        if (Add is { } amount)
        {
            request.Add = new KvAdd { Key = key, Amount = amount, Condition = condition };
            if (TtlMs is { } ttl) request.Add.TtlMs = ttl;
            return null;
        }

        if (TtlMs is not { } left)
            return Failures.NotExecuted(
                ErrorCode.InvalidArgument,
                "PATCH requires ?add=NUMBER to add to a number, or ?ttl=TIME to set the key's time to live");
        request.Extend = new KvExtend { Key = key, TtlMs = left, Condition = condition };
        return null;
    }

    internal static Failure Invalid(string name, string text, string allowed) =>
        Failures.NotExecuted(ErrorCode.InvalidArgument, $"{name} is \"{text}\"; expected {allowed}");
}
