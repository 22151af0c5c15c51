using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;

namespace EdgeControlPlane;

/// <summary>
/// Authenticates the caller. <c>Authorization: Bearer …</c> carries a node token or an API key; <c>Authorization: Signed …</c> carries a signature
/// created with an API key.
/// </summary>
public sealed class BearerHandler(
    NodeTokens tokens,
    ApiKeys keys,
    IGrainCaller grains,
    IOptionsMonitor<AccessOptions> access,
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory logs,
    UrlEncoder encoder)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
{
    public const string Name = "Bearer";
    public const string Project = "project";
    public const string PerMinute = "per_minute";

    /// <summary>Splits the Authorization header into scheme and credentials. The scheme is case-insensitive (RFC 9110, section 11.1).</summary>
    public static string[] CredentialsOf(HttpRequest request)
    {
        var parts = request.Headers.Authorization.ToString().Split(' ', 2, StringSplitOptions.TrimEntries);
        if (parts[0].Equals(Name, StringComparison.OrdinalIgnoreCase)) parts[0] = Name;
        return parts;
    }

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        var first = access.CurrentValue.OperatorKey;
        switch (CredentialsOf(Request))
        {
            case ["Bearer", var token] when !string.IsNullOrEmpty(first) && ApiKeys.HashOf(token) == ApiKeys.HashOf(first):
                return Is("the first operator", nameof(ApiRole.Operator));
            case ["Bearer", var token] when token.StartsWith("ey", StringComparison.Ordinal):
                return await ReadNodeAsync(token);
            case ["Bearer", var token] when token.StartsWith("device_", StringComparison.Ordinal):
                return AuthenticateResult.NoResult(); // left to DeviceHandler
            case ["Bearer", var token]:
                return await keys.ReadAsync(token) is { } key ? Is(key) : Bad;
            case ["Signed", var signed]:
                return await keys.ReadSignedAsync(signed, Request) is { } signer ? Is(signer, Signatures.ClaimOf(signed)) : Bad;
            default:
                return string.IsNullOrEmpty(first) ? Is("anybody", nameof(ApiRole.Operator)) : AuthenticateResult.NoResult();
        }
    }

    async Task<AuthenticateResult> ReadNodeAsync(string token)
    {
        if (await tokens.ReadAsync(token) is not { } node) return Bad;
        var hash = NodeTokens.HashOf(token);
        var isGood = ChecksTokenAttribute.IsAt(Context) || await grains.EdgeNode(node).Recognize(hash);
        return isGood ? Is(node, Access.Node, new Claim(ChecksTokenAttribute.Hash, hash)) : Bad;
    }

    static AuthenticateResult Bad => AuthenticateResult.Fail("the token is invalid");

    static AuthenticateResult Is(ApiKeyInfo key, params Claim[] more) =>
        Is(key.Id, key.Role.ToString(), [.. key.Projects.Select(p => new Claim(Project, p)), new Claim(PerMinute, $"{key.PerMinute}"), .. more]);

    static AuthenticateResult Is(string name, string role, params Claim[] more)
    {
        var identity = new ClaimsIdentity([new Claim(ClaimTypes.Name, name), new Claim(ClaimTypes.Role, role), .. more], Name);
        return AuthenticateResult.Success(new AuthenticationTicket(new ClaimsPrincipal(identity), Name));
    }
}
