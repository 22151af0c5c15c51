using System.Text.Json;
using ActorCluster.Keyspace.Leases;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Web.Keys;

/// <summary>Serves leases. POST /v1/leases grants a lease; GET, PATCH and DELETE on /v1/leases/{id} read, renew and revoke it.</summary>
sealed class LeasesHandler(IKvOperations kv, Deadlines deadlines)
{
    public const string Path = "/v1/leases";

    /// <summary>Decodes a lease ID, which is encoded like a key. An undecodable ID becomes empty and is later rejected as invalid.</summary>
    public static string IdOf(ReadOnlySpan<char> encoded) => KvPath.TryDecode(encoded, out var id) is null ? id : "";

    public ValueTask GrantAsync(HttpContext http) => HandleAsync(http, new KvLeaseRequest { Grant = new KvGrant() }, id: null);

    public ValueTask GetAsync(HttpContext http, string id) => HandleAsync(http, new KvLeaseRequest { Look = id }, id);

    public ValueTask RenewAsync(HttpContext http, string id) => HandleAsync(http, new KvLeaseRequest { KeepAlive = id }, id);

    public ValueTask RevokeAsync(HttpContext http, string id) => HandleAsync(http, new KvLeaseRequest { Revoke = id }, id);

    async ValueTask HandleAsync(HttpContext http, KvLeaseRequest lease, string? id)
    {
        if ((deadlines.TryRead(http, out var timeout) ?? (lease.Grant is { } grant ? TryRead(http, grant) : null)) is { } wrong)
        {
            await JsonResponse.WriteAsync(http, wrong);
            return;
        }

        var request = new KvRequest { Lease = lease, IdempotencyKey = lease.HasLook ? "" : IdempotencyKey.Of(http) };
        var reply = await KvHandler.ExecuteAsync(kv, LeaseIds.Home, request, deadlines.After(timeout));
        if (reply.Failure is { } failure) await JsonResponse.WriteAsync(http, failure);
        else if (lease.HasRevoke) await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, reply.Found, WriteRevoked);
        else if (reply.Found) await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, reply.Lease, Write);
        else await JsonResponse.WriteAsync(http, new Failure(LeaseTable.Ended(id!)) { Outcome = OutcomeKind.Result });
    }

    static Failure? TryRead(HttpContext http, KvGrant grant)
    {
        var ttl = http.Request.Query["ttl"].ToString();
        if (!TimeText.TryRead(ttl, out var time)) return KvOptions.Invalid("ttl", ttl, TimeText.ShapeFor(ttl));
        (grant.TtlMs, grant.Prefix) = ((ulong)time.TotalMilliseconds, http.Request.Query["prefix"].ToString());
        return null;
    }

    static void Write(Utf8JsonWriter json, KvLease lease)
    {
        json.WriteStartObject();
        json.WriteString("id"u8, lease.Id);
        json.WriteNumber("ttlMs"u8, lease.TtlMs);
        json.WriteNumber("leftMs"u8, lease.LeftMs);
        json.WriteEndObject();
    }

    static void WriteRevoked(Utf8JsonWriter json, bool existed)
    {
        json.WriteStartObject();
        json.WriteBoolean("existed"u8, existed);
        json.WriteEndObject();
    }
}
