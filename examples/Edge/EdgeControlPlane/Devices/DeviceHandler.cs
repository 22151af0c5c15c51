using System.Security.Claims;
using System.Security.Cryptography;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Options;

namespace EdgeControlPlane;

/// <summary>
/// Authenticates devices by their tokens, <c>device_{id}_{secret}</c>. Each token is valid for one device, and only its hash is stored.
/// </summary>
public sealed class DeviceHandler(IGrainCaller grains, IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
{
    public const string Name = "Device";

    /// <summary>The policy for endpoints that only devices call.</summary>
    public static AuthorizationPolicy OnlyDevices { get; } = new AuthorizationPolicyBuilder(Name).RequireRole(Name).Build();

    public static string NewToken(string device) => $"device_{device}_{RandomNumberGenerator.GetHexString(64, lowercase: true)}";

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        if (BearerHandler.CredentialsOf(Request) is not ["Bearer", var token]) return AuthenticateResult.NoResult();
        if (token.Split('_') is not ["device", var id, _] || !Rules.IsName(id)) return AuthenticateResult.NoResult();
        var hash = NodeTokens.HashOf(token);
        if (!ChecksTokenAttribute.IsAt(Context) && !await grains.Device(id).Recognize(hash)) return AuthenticateResult.Fail("the token is invalid");
        var identity = new ClaimsIdentity(
            [new Claim(ClaimTypes.Name, id), new Claim(ClaimTypes.Role, Name), new Claim(ChecksTokenAttribute.Hash, hash)],
            Name);
        return AuthenticateResult.Success(new AuthenticationTicket(new ClaimsPrincipal(identity), Name));
    }
}
