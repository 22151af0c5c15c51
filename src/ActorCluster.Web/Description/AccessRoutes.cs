using System.ComponentModel;
using ActorCluster.Web.Access;
using ActorCluster.Web.OpenId;
using ActorCluster.Web.Routing;
using Microsoft.AspNetCore.Mvc;
using static ActorCluster.Web.Description.Routes;
using Operation = ActorCluster.Web.Access.AccessHandler.Operation;

namespace ActorCluster.Web.Description;

/// <summary>Declares the routes of <see cref="AccessHandler"/>, <see cref="SessionHandler"/> and <see cref="SignInHandler"/>.</summary>
static class AccessRoutes
{
    static readonly RouteGroup Tokens = new("Tokens", 400, 401, 403, 503, 504);
    static readonly RouteGroup Sessions = new("Tokens", 401);

    public static HttpResource[] Declare() =>
    [
        new HttpResource(Tokens, HttpRights.Operator, AccessHandler.Tokens, AccessHandler.Tokens + "/")
            .Get("ListTokens", Run(Operation.ListTokens), signature =>
                signature(([AsParameters] Timed timed) => Returns<TokenList>()).Is("Lists the tokens and when each was last used")),

        new HttpResource(Tokens, HttpRights.Operator, AccessHandler.Tokens + "/{*name}")
            .Put("CreateToken", Run(Operation.Create), signature => signature((
                    string name,
                    [Description("`reader`, `writer`, `application` (a writer that can host grains) or `operator`.")] string role,
                    [FromQuery, Description("Limits the token to keys with these prefixes.")] string[]? keys,
                    [FromQuery, Description("Limits the token to these tables.")] string[]? tables,
                    [FromQuery, Description("Limits the token to grains of these kinds, or an application to hosting them.")] string[]? kinds,
                    [Description("How long the token is valid, such as `720h`. By default, it never expires.")] string? expires,
                    [Description("The rate limit on each node, such as `100/s`.")] string? rate,
                    [AsParameters] Timed timed) => Returns<TokenMade>())
                .Is("Creates a token", "The secret is shown only once.").Fails(409))
            .Post("RotateToken", Run(Operation.Rotate), signature => signature((
                    string name,
                    [FromQuery(Name = "keep-old")]
                    [Description("How long the old secret stays valid, such as `1h`. By default, it expires immediately.")] string? keepOld,
                    string? expires,
                    [AsParameters] Timed timed) => Returns<TokenMade>())
                .Is("Rotates a token", "The new secret is shown only once.").Fails(404))
            .Delete("RevokeToken", Run(Operation.Revoke), signature =>
                signature((string name, [AsParameters] Timed timed) => Returns<TokenEnded>()).Is("Revokes a token on all nodes").Fails(404)),

        new HttpResource(Tokens, HttpRights.Operator, AccessHandler.Audit)
            .Get("GetAuditLog", Run(Operation.ReadAudit), signature => signature((
                    [Description("The number of most recent entries. The default is 100.")] int? limit,
                    [AsParameters] Timed timed) => Returns<AuditLog>())
                .Is("Returns the audit log of operator actions")),

        new HttpResource(Sessions, HttpRights.AnyToken, SessionHandler.Path)
            .Get("GetSession", (api, request) => api.Sessions.GetAsync(request.Http, request.Caller), signature =>
                signature(() => Returns<Session>()).Is("Returns the signed-in caller and whether this node requires tokens"))
            .Post("SignIn", (api, request) => api.Sessions.SignInAsync(request.Http, request.Caller), signature =>
                signature(() => Returns<Session>()).Is("Stores the caller's token in a cookie that scripts cannot read").Fails(400))
            .Delete("SignOut", (_, request) => SessionHandler.SignOutAsync(request.Http), signature =>
                signature(() => Returns<object>()).Is("Deletes the session cookie"), isAnonymous: true),

        new HttpResource(Sessions, HttpRights.Anonymous, SignInHandler.Path)
            .Get("GetSignInPlace", (api, request) => api.SignIn.GetAsync(request.Http), signature =>
                signature(() => Returns<SignInPlace>()).Is("Returns the OpenID Connect issuer where users sign in, if one is configured"))
            .Post("SignInElsewhere", (api, request) => api.SignIn.SendAsync(request.Http), signature =>
                signature(() => Returns<SignInWay>()).Is("Returns the issuer's sign-in URL, which redirects back to this node").Fails(400, 403, 503)),
    ];

    static RouteHandler Run(Operation operation) =>
        (api, request) => api.Access.HandleAsync(request.Http, operation, Uri.UnescapeDataString(request.Argument), request.Caller);
}
