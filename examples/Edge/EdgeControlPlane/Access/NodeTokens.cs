using System.Security.Cryptography;
using System.Text;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace EdgeControlPlane;

/// <summary>Issues and validates node tokens: JWTs signed with the control plane's key, each valid for one node for 90 days.</summary>
public sealed class NodeTokens(IGrainCaller grains, TimeProvider time)
{
    public static readonly TimeSpan Life = TimeSpan.FromDays(90);

    readonly JsonWebTokenHandler _handler = new() { SetDefaultTimesOnTokenCreation = false };
    SymmetricSecurityKey? _key;

    public async Task<string> IssueAsync(string node)
    {
        var now = time.GetUtcNow().UtcDateTime;
        return _handler.CreateToken(new SecurityTokenDescriptor
        {
            Claims = new Dictionary<string, object> { ["sub"] = node, ["role"] = "node", ["jti"] = Guid.CreateVersion7().ToString("N") },
            IssuedAt = now,
            Expires = now + Life,
            SigningCredentials = new SigningCredentials(await KeyAsync(), SecurityAlgorithms.HmacSha256),
        });
    }

    /// <returns>
    /// The ID of the token's node, or null if the token is invalid or expired. Only the node's grain knows whether the token has been replaced.
    /// </returns>
    public async Task<string?> ReadAsync(string token)
    {
        var read = await _handler.ValidateTokenAsync(token, new TokenValidationParameters
        {
            IssuerSigningKey = await KeyAsync(),
            ValidAlgorithms = [SecurityAlgorithms.HmacSha256],
            ValidateIssuer = false,
            ValidateAudience = false,
            LifetimeValidator = (_, expires, _, _) => expires > time.GetUtcNow().UtcDateTime,
        });
        return read is { IsValid: true, SecurityToken: JsonWebToken { Subject: { Length: > 0 } node } } ? node : null;
    }

    /// <summary>Returns the hash that is stored instead of a token. Tokens are long and random, so one round of SHA-256 is enough.</summary>
    public static string HashOf(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    async Task<SymmetricSecurityKey> KeyAsync() => _key ??= new SymmetricSecurityKey(await grains.SigningKey("tokens").Get());
}

/// <summary>A random key that all nodes of the control plane share.</summary>
public interface ISigningKey : IGrain
{
    Task<byte[]> Get();
}

public sealed record KeyState
{
    public byte[]? Key { get; set; }
}

public sealed class SigningKeyGrain : Grain<KeyState>, ISigningKey
{
    public Task<byte[]> Get() => Task.FromResult(State.Key ??= RandomNumberGenerator.GetBytes(32));
}
