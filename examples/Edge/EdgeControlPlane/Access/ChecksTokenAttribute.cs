using System.Security.Claims;

namespace EdgeControlPlane;

/// <summary>
/// Marks the most frequent endpoints, whose grain checks the token in the same turn that handles the request. The grain receives the token's hash and
/// returns null if the token is no longer valid for its node or device. All other endpoints need an extra grain call to authenticate.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ChecksTokenAttribute : Attribute
{
    /// <summary>The claim that holds the token's hash.</summary>
    public const string Hash = "token_hash";

    public static bool IsAt(HttpContext request) => request.GetEndpoint()?.Metadata.GetMetadata<ChecksTokenAttribute>() is not null;
}

public static class TokenClaims
{
    public static string TokenHash(this ClaimsPrincipal caller) => caller.FindFirst(ChecksTokenAttribute.Hash)!.Value;
}
