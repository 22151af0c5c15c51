using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Options;

namespace EdgeControlPlane;

/// <summary>The <c>Access</c> configuration section.</summary>
public sealed class AccessOptions
{
    /// <summary>
    /// The bootstrap key, used to create the other API keys. If it is not set, anyone who can reach the API is an operator; nodes must still present
    /// their tokens.
    /// </summary>
    public string? OperatorKey { get; set; }
}

/// <summary>The authorization policies and their registration.</summary>
public static partial class Access
{
    public const string Look = "look";
    public const string Install = "install";
    public const string Develop = "develop";
    public const string Operate = "operate";

    /// <summary>The policy that allows any node.</summary>
    public const string Node = "node";

    /// <summary>The policy that allows only the node named in the path.</summary>
    public const string ThisNode = "this node";

    /// <summary>The policy for module downloads, which allows nodes, developers and operators.</summary>
    public const string Download = "download";

    public static IServiceCollection AddAccess(this IServiceCollection services, IConfiguration section)
    {
        services.Configure<AccessOptions>(section).AddSingleton<NodeTokens>().AddSingleton<ApiKeys>()
            .AddSingleton<RateLimits>().AddSingleton<Signatures>();
        services.AddAuthentication(BearerHandler.Name).AddScheme<AuthenticationSchemeOptions, BearerHandler>(BearerHandler.Name, null);
        services.AddAuthorizationBuilder()
            .AddPolicy(Look, policy => policy.RequireRole(Roles(ApiRole.Viewer, ApiRole.Developer, ApiRole.Operator)))
            .AddPolicy(Install, policy => policy.RequireRole(Roles(ApiRole.Installer, ApiRole.Operator)))
            .AddPolicy(Develop, policy => policy.RequireRole(Roles(ApiRole.Developer, ApiRole.Operator)))
            .AddPolicy(Operate, policy => policy.RequireRole(Roles(ApiRole.Operator)))
            .AddPolicy(Download, policy => policy.RequireRole([Node, .. Roles(ApiRole.Developer, ApiRole.Operator)]))
            .AddPolicy(Node, policy => policy.RequireRole(Node))
            .AddPolicy(ThisNode, policy => policy.RequireRole(Node).RequireAssertion(IsThisNode));
        return services;
    }

    public static void UseAccess(this WebApplication app)
    {
        if (string.IsNullOrEmpty(app.Services.GetRequiredService<IOptions<AccessOptions>>().Value.OperatorKey)) LogOpen(app.Logger);
        app.UseAuthentication();
        app.Use(app.Services.GetRequiredService<RateLimits>().LimitAsync);
        app.Use(app.Services.GetRequiredService<Signatures>().TakeOnceAsync);
        app.UseAuthorization();
    }

    /// <exception cref="ForbiddenException">The caller's key is restricted to other projects.</exception>
    public static void MustOwn(this ClaimsPrincipal caller, string project)
    {
        if (caller.HasClaim(c => c.Type == BearerHandler.Project) && !caller.HasClaim(BearerHandler.Project, project))
            throw new ForbiddenException($"the key is not for project {project}");
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Access:OperatorKey is not set, so every caller that reaches the API is an operator")]
    static partial void LogOpen(ILogger log);

    static string[] Roles(params ApiRole[] roles) => [.. roles.Select(r => r.ToString())];

    static bool IsThisNode(AuthorizationHandlerContext call) =>
        call.Resource is HttpContext http && call.User.Identity!.Name == http.GetRouteValue("id") as string;
}
