using ActorCluster.Protocol.Access;

namespace ActorCluster.Web.OpenId;

/// <summary>Specifies the issuer whose tokens are accepted in addition to the cluster's own, and how their claims are interpreted.</summary>
/// <param name="Issuer">The issuer exactly as it appears in its tokens. It is the base URL of the discovery metadata.</param>
/// <param name="Audiences">The accepted audiences. A token must have one of them.</param>
/// <param name="NameClaim">The claim that identifies the user.</param>
/// <param name="RoleClaim">The claim whose values grant rights. Use a dot to name a nested claim.</param>
/// <param name="Rights">The rights for each claim value. A user with several values gets the first matching entry.</param>
sealed record OpenIdSettings(
    string Issuer, IReadOnlyList<string> Audiences, string NameClaim, string RoleClaim, IReadOnlyList<ClaimRights> Rights)
{
    /// <summary>Gets the client with which the dashboard signs users in at the issuer, or null to disable that sign-in.</summary>
    public OpenIdClient? Client { get; init; }

    /// <summary>Returns whether an issuer address is secure: HTTPS, or HTTP on loopback.</summary>
    public static bool IsSafe(Uri address) => address.Scheme == Uri.UriSchemeHttps || (address.Scheme == Uri.UriSchemeHttp && address.IsLoopback);
}

/// <summary>The dashboard's client registration at the issuer.</summary>
/// <param name="Id">The client id, which is the audience of the tokens that it receives.</param>
/// <param name="Secret">The client secret, or null if only PKCE protects the authorization code.</param>
/// <param name="Scope">The requested scopes.</param>
sealed record OpenIdClient(string Id, string? Secret, string Scope);

/// <summary>The rights of users whose role claim has a given value.</summary>
/// <param name="Value">The claim value.</param>
/// <param name="Role">The granted role.</param>
/// <param name="Limits">The restrictions, or null for none.</param>
sealed record ClaimRights(string Value, AccessRole Role, AccessLimits? Limits)
{
    /// <summary>A human-readable description of the format that <see cref="TryRead"/> parses.</summary>
    public const string Allowed = "VALUE=ROLE with commas between, such as sre=operator,shop=writer keys=orders/ table=music kind=cart";

    /// <summary>Parses the rights for all claim values.</summary>
    public static bool TryRead(string text, out IReadOnlyList<ClaimRights> all)
    {
        var read = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(ReadOne).ToList();
        all = [.. read.OfType<ClaimRights>()];
        return all.Count > 0 && all.Count == read.Count;
    }

    static ClaimRights? ReadOne(string text)
    {
        var parts = text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Pair).ToList();
        if (RoleOf(parts[0].Right) is not { } role || parts.Any(part => part.Left.Length == 0 || part.Right.Length == 0)) return null;
        var limits = new AccessLimits();
        foreach (var (what, name) in parts.Skip(1))
        {
            switch (what)
            {
                case "keys": limits.Keys.Add(name); break;
                case "table": limits.Tables.Add(name); break;
                case "kind": limits.Kinds.Add(name); break;
                default: return null;
            }
        }

        // An operator cannot be restricted, because operator actions are not about individual keys.
        if (parts.Count > 1 && role == AccessRole.Operator) return null;
        return new ClaimRights(parts[0].Left, role, parts.Count == 1 ? null : limits);
    }

    static (string Left, string Right) Pair(string text) => text.LastIndexOf('=') is >= 0 and var at ? (text[..at], text[(at + 1)..]) : (text, "");

    static AccessRole? RoleOf(string text) => text switch
    {
        "reader" => AccessRole.Reader,
        "writer" => AccessRole.Writer,
        "operator" => AccessRole.Operator,
        _ => null,
    };
}
