using ActorCluster.Web.OpenId;

namespace ActorCluster.Access;

/// <summary>Reads the settings of an OpenID Connect issuer from the options.</summary>
static class IssuerSettingsReader
{
    /// <returns>The settings, or null if no issuer is configured.</returns>
    public static OpenIdSettings? Of(ActorClusterOptions options)
    {
        if (string.IsNullOrEmpty(options.Issuer)) return null;
        ClaimRights.TryRead(options.IssuerRoles, out var rights);
        var client = options.IssuerClient;
        var secret = string.IsNullOrEmpty(options.IssuerClientSecret) ? null : File.ReadAllText(options.IssuerClientSecret).Trim();
        string?[] audiences = [options.IssuerAudience, client];
        return new OpenIdSettings(options.Issuer, [
            .. audiences.OfType<string>().Where(audience => audience.Length > 0),
        ], options.IssuerNameClaim, options.IssuerRoleClaim, rights)
        {
            Client = string.IsNullOrEmpty(client) ? null : new OpenIdClient(client, secret, options.IssuerScope),
        };
    }

    /// <summary>Returns the issuer settings that are missing or invalid.</summary>
    public static IEnumerable<OptionProblem> Check(ActorClusterOptions options)
    {
        if (string.IsNullOrEmpty(options.Issuer))
        {
            if (!string.IsNullOrEmpty(options.IssuerClient) || !string.IsNullOrEmpty(options.IssuerAudience))
                yield return new(nameof(options.Issuer), null, "the URL of the issuer, because IssuerClient or IssuerAudience is set");
            yield break;
        }

        if (!Uri.TryCreate(options.Issuer, UriKind.Absolute, out var issuer) || !OpenIdSettings.IsSafe(issuer))
            yield return new(
                nameof(options.Issuer),
                options.Issuer,
                "an https URL, exactly as it appears in the issuer's tokens (http is allowed only on this machine)");
        if (AccessSettings.ModeOf(options) == Protocol.Membership.AccessMode.Open)
            yield return new(nameof(options.Tokens), "false", "true, or a ClusterSecret, because Issuer requires token authentication");
        if (string.IsNullOrEmpty(options.IssuerAudience) && string.IsNullOrEmpty(options.IssuerClient))
            yield return new(nameof(options.IssuerAudience), null, "the audience that accepted tokens must have, unless IssuerClient is set");
        if (!ClaimRights.TryRead(options.IssuerRoles, out _)) yield return new(nameof(options.IssuerRoles), options.IssuerRoles, ClaimRights.Allowed);
        if (!string.IsNullOrEmpty(options.IssuerClientSecret) && !File.Exists(options.IssuerClientSecret))
            yield return new(nameof(options.IssuerClientSecret), options.IssuerClientSecret, "a file with the secret of IssuerClient");
    }
}
