using ActorCluster.Links.Access;
using ActorCluster.Links.Http;
using ActorCluster.Protocol;
using ActorCluster.Web.Access;
using ActorCluster.Web.Keys;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Web.OpenId;

/// <summary>Serves /v1/session/issuer, which needs no token. It names the issuer, starts a sign-in and handles the callback.</summary>
/// <param name="issuer">The issuer, or null if users sign in only with cluster tokens.</param>
/// <param name="origins">Decides which pages may start a sign-in.</param>
/// <param name="log">Logs failed sign-ins.</param>
sealed partial class SignInHandler(OpenIdIssuer? issuer, OriginPolicy origins, ILogger log)
{
    public const string Path = SessionHandler.Path + "/issuer";

    /// <summary>The dashboard's URL relative to <see cref="Path"/>, which works under any path prefix.</summary>
    const string Dashboard = "../../dashboard";

    const string Cookie = "actorcluster-sign-in";

    static readonly TimeSpan LongestAttempt = TimeSpan.FromMinutes(10);

    /// <summary>Completes a sign-in if the issuer redirected the browser here, and otherwise returns the issuer.</summary>
    public ValueTask GetAsync(HttpContext http) => HttpMethods.IsGet(http.Request.Method) && http.Request.Query.ContainsKey("state")
        ? HandleCallbackAsync(http)
        : JsonResponse.WriteAsync(http, StatusCodes.Status200OK, issuer?.Settings, static (json, settings) =>
        {
            json.WriteStartObject();
            if (settings?.Client is not null) json.WriteString("issuer"u8, settings.Issuer);
            json.WriteEndObject();
        });

    /// <summary>Starts a sign-in and returns the authorization URL to the page.</summary>
    public async ValueTask SendAsync(HttpContext http)
    {
        if (issuer?.Settings.Client is not { } client)
        {
            await JsonResponse.WriteAsync(
                http,
                Failures.NotExecuted(ErrorCode.InvalidArgument, "OpenID Connect sign-in is disabled, because IssuerClient is not set on this node"));
            return;
        }

        if (!HttpGate.IsOwnPage(http.Request, origins))
        {
            await JsonResponse.WriteAsync(http, HttpGate.ForeignPage(origins));
            return;
        }

        if ((await issuer.FindAsync())?.AuthorizationEndpoint is not { } authorization)
        {
            await JsonResponse.WriteAsync(
                http,
                Failures.NotExecuted(ErrorCode.IssuerAway, $"{issuer.Settings.Issuer} is unreachable or has no authorization endpoint"));
            return;
        }

        // The redirect URI is the one that the browser sees: a proxy may terminate TLS, rewrite Host and strip a path prefix.
        var attempt = SignInAttempt.To(PublicAddress.DashboardUrl(http.Request) is { } root
            ? root + Path[1..]
            : http.Request.Headers.Origin + KvPath.PathOf(http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget).ToString());
        http.Response.Cookies.Append(Cookie, attempt.ToString(), OptionsFor(http));
        await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, attempt.AddressAt(new Uri(authorization), client), static (json, address) =>
        {
            json.WriteStartObject();
            json.WriteString("location"u8, address);
            json.WriteEndObject();
        });
    }

    async ValueTask HandleCallbackAsync(HttpContext http)
    {
        var query = http.Request.Query;
        var attempt = SignInAttempt.Parse(http.Request.Cookies[Cookie]);
        http.Response.Cookies.Delete(Cookie, OptionsFor(http));
        var problem = attempt is null || !attempt.IsAnsweredBy(query["state"].ToString())
            ? "this browser did not start the sign-in, or started it more than 10 minutes ago"
            : query["code"].ToString() is not { Length: > 0 } code ? $"the issuer returned {query["error"]}: {query["error_description"]}"
            : await ExchangeAsync(http, attempt, code);
        if (problem is not null) LogFailed(Printable.Of(problem));
        http.Response.Redirect(problem is null ? Dashboard : Dashboard + "?sign-in=failed");
    }

    /// <returns>Why the exchange failed, or null if the token was stored in the session cookie.</returns>
    async Task<string?> ExchangeAsync(HttpContext http, SignInAttempt attempt, string code)
    {
        if (issuer?.Settings.Client is not { } client || (await issuer.FindAsync())?.TokenEndpoint is not { } endpoint)
            return "the issuer is unreachable or has no token endpoint";
        try
        {
            var (token, accessToken) = await attempt.ExchangeAsync(issuer.Http, new Uri(endpoint), client, code, http.RequestAborted);
            var (identity, problem) = await issuer.ReadAsync(token);
            if (identity is null) return $"the issuer's token is invalid: {problem}";
            if (identity.Nonce != attempt.Nonce) return "the issuer's token is for another sign-in";
            // By default Keycloak puts roles only into the access token. It counts only if the node would accept it as a bearer token.
            if (identity.Rights is null && accessToken is not null && (await issuer.ReadAsync(accessToken)).Token is { Rights: not null })
                token = accessToken;
            if (token.Length > Credential.MaxIssuedLength)
                return $"the issuer's token has {token.Length} characters, and the limit is {Credential.MaxIssuedLength}; remove claims from it";
            SessionCookie.Write(http, token, attempt.IsHttps || PublicAddress.IsHttps(http.Request));
            return null;
        }
        catch (Exception e) when (!http.RequestAborted.IsCancellationRequested)
        {
            return $"the token request to the issuer failed: {e.Message}";
        }
    }

    /// <summary>Returns the cookie options. SameSite is Lax, because the redirect from the issuer is a cross-site request.</summary>
    static CookieOptions OptionsFor(HttpContext http) => new()
    {
        HttpOnly = true,
        SameSite = SameSiteMode.Lax,
        Secure = PublicAddress.IsHttps(http.Request),
        Path = "/",
        MaxAge = LongestAttempt,
        IsEssential = true,
    };

    [LoggerMessage(Level = LogLevel.Warning, Message = "sign-in failed: {Problem}")]
    partial void LogFailed(string problem);
}
