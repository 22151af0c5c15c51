using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Web.Admin;
using Google.Protobuf;

namespace ActorCluster.Web.Deployments;

/// <summary>Serves /v1/deployment, which shows which node runs what.</summary>
sealed class DeploymentHandler(IAdminQueries node)
{
    public const string Path = "/v1/deployment";

    static readonly JsonFormatter Json = new(JsonFormatter.Settings.Default.WithFormatDefaultValues(true));

    public async ValueTask HandleAsync(HttpContext http, Caller? caller)
    {
        if (await node.DeploymentAsync(http.RequestAborted) is not { } report)
        {
            await JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.NotAMember, "this node is starting"));
            return;
        }

        var visible = new DeploymentReport
        {
            Applications = { report.Applications },
            Nodes = { report.Nodes },
            Kinds = { report.Kinds.Where(kind => MayRead(caller, kind.Kind)) },
            Unserved = { report.Unserved.Where(work => MayRead(caller, work.Kind)) },
            Silent = { report.Silent },
        };
        await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, Json.Format(visible), static (json, text) => json.WriteRawValue(text));
    }

    static bool MayRead(Caller? caller, string kind) => caller?.Refusal(new AccessRight(AccessRole.Reader, AccessScope.Kinds, kind)) is null;
}
