using System.Globalization;
using System.Text.Json;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Web.Admin;
using Google.Protobuf;

namespace ActorCluster.Web.Access;

/// <summary>Serves /v1/tokens, /v1/tokens/{name} and /v1/audit: token management and the audit log.</summary>
sealed class AccessHandler(IAdminQueries node, Deadlines deadlines)
{
    public const string Audit = "/v1/audit";
    public const string Tokens = "/v1/tokens";

    const uint DefaultAuditLimit = 100;

    public enum Operation { ListTokens, ReadAudit, Create, Rotate, Revoke }

    public static bool Serves(ReadOnlySpan<char> path) =>
        path is Audit || (path.StartsWith(Tokens, StringComparison.Ordinal) && (path.Length == Tokens.Length || path[Tokens.Length] == '/'));

    public async ValueTask HandleAsync(HttpContext http, Operation operation, string name, Caller? caller)
    {
        if (deadlines.TryRead(http, out var timeout) is { } wrong)
        {
            await JsonResponse.WriteAsync(http, wrong);
            return;
        }

        if (node.Access is not { } access)
        {
            await JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.NotAMember, "this node has not started yet"));
            return;
        }

        var isAudit = operation == Operation.ReadAudit;
        string? token = null;
        AccessRequest request;
        try
        {
            switch (operation)
            {
                case Operation.ListTokens or Operation.ReadAudit:
                    request = new AccessRequest { Tell = new TellAccess { Audit = isAudit ? NumberIn(http, "limit", DefaultAuditLimit) : 0 } };
                    break;
                case Operation.Create:
                    token = Credential.NewToken();
                    request = Of(new AccessCommand { Create = new CreateToken { Token = TokenIn(http, name, token), LivesMs = LifetimeIn(http) } });
                    break;
                case Operation.Rotate:
                    token = Credential.NewToken();
                    var (keepOldMs, livesMs) = (TimeIn(http, "keep-old"), LifetimeIn(http));
                    var rotate = new RotateToken { Name = name, Hash = HashOf(token), KeepOldMs = keepOldMs, LivesMs = livesMs };
                    request = Of(new AccessCommand { Rotate = rotate });
                    break;
                case Operation.Revoke:
                    request = Of(new AccessCommand { Revoke = new RevokeToken { Name = name } });
                    break;
                default:
                    throw new ArgumentOutOfRangeException(nameof(operation));
            }
        }
        catch (FormatException e)
        {
            await JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.InvalidArgument, e.Message));
            return;
        }

        var connection = http.Connection;
        var reply = await access.AskAsync(
            request, caller?.Name ?? "", $"{connection.RemoteIpAddress}:{connection.RemotePort}", deadlines.After(timeout));
        if (token is not null) token = Credential.WithAuthority(token, reply.Authority);
        if (reply.Failure is { } failure) await JsonResponse.WriteAsync(http, failure);
        else if (request.Tell is null)
            await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, (name, token), static (json, made) => Write(json, made.name, made.token));
        else await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, (isAudit, reply), static (json, r) => Write(json, r.isAudit, r.reply));
    }

    static AccessRequest Of(AccessCommand command) => new() { Command = command };

    static Token TokenIn(HttpContext http, string name, string token)
    {
        var query = http.Request.Query;
        var made = new Token
        {
            Name = name,
            Hash = HashOf(token),
            Role = RoleIn(query["role"].ToString()),
            Limits = new AccessLimits
            {
                Keys = { query["keys"].OfType<string>() },
                Tables = { query["tables"].OfType<string>() },
                Kinds = { query["kinds"].OfType<string>() },
            },
        };
        if (made.Limits.CalculateSize() == 0) made.Limits = null;
        if (query["rate"].ToString() is not { Length: > 0 } rate) return made;
        if (!RateText.TryRead(rate, out var requests, out var perMs)) throw new FormatException($"rate is \"{rate}\"; expected {RateText.Shape}");
        (made.Requests, made.PerMs) = (requests, perMs);
        return made;
    }

    /// <summary>Parses exactly one role name. <c>Enum.Parse</c> would combine "reader,writer" into the value of the operator role.</summary>
    static AccessRole RoleIn(string text)
    {
        foreach (var role in Enum.GetValues<AccessRole>())
            if (role != AccessRole.Nobody && role.ToString().Equals(text, StringComparison.OrdinalIgnoreCase)) return role;
        throw new FormatException($"role is \"{text}\"; expected reader, writer, application or operator");
    }

    static ByteString HashOf(string token) => ByteString.CopyFrom(Credential.Of(token).ToHash());

    static ulong TimeIn(HttpContext http, string name)
    {
        if (http.Request.Query[name].ToString() is not { Length: > 0 } text) return 0;
        return TimeText.TryRead(text, out var time)
            ? (ulong)time.TotalMilliseconds
            : throw new FormatException($"{name} is \"{text}\"; expected {TimeText.ShapeFor(text)}");
    }

    /// <summary>Reads how long a token is valid. An explicit zero is rejected, because the command would read it as never expiring.</summary>
    static ulong LifetimeIn(HttpContext http)
    {
        var lifetimeMs = TimeIn(http, "expires");
        return lifetimeMs > 0 || !http.Request.Query.ContainsKey("expires")
            ? lifetimeMs
            : throw new FormatException("expires must be at least 1ms; omit it for a token that never expires");
    }

    static uint NumberIn(HttpContext http, string name, uint byDefault)
    {
        if (http.Request.Query[name].ToString() is not { Length: > 0 } text) return byDefault;
        return uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new FormatException($"{name} is \"{text}\"; expected a whole number");
    }

    static void Write(Utf8JsonWriter json, string name, string? token)
    {
        json.WriteStartObject();
        json.WriteString("name"u8, name);
        if (token is not null) json.WriteString("token"u8, token);
        json.WriteEndObject();
    }

    static void Write(Utf8JsonWriter json, bool isAudit, AccessReply reply)
    {
        json.WriteStartObject();
        json.WriteStartArray(isAudit ? "audit"u8 : "tokens"u8);
        if (isAudit) foreach (var deed in reply.Audit) AccessJson.Write(json, deed);
        else foreach (var token in reply.Tokens) AccessJson.Write(json, token);
        json.WriteEndArray();
        json.WriteEndObject();
    }
}
