using System.Text.Json;
using ActorCluster.DynamoDb.Http;
using ActorCluster.DynamoDb.Shapes;
using ActorCluster.DynamoDb.Tasks;
using ActorCluster.DynamoDb.Transfers;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Tables;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.DynamoDb.Signatures;

/// <summary>
/// Authenticates callers with the cluster's tokens. A DynamoDB client passes its token as the session token of its credentials, which every SDK sends
/// in a header. The signature is then ignored, because this node does not know its secret.
/// </summary>
sealed class TokenCheck(AccessGuard guard)
{
    const string Header = "X-Amz-Security-Token";

    /// <summary>Whether a request shows a token; otherwise it may be signed with an access key.</summary>
    public static bool HasToken(HttpRequest request) => request.Headers.ContainsKey(Header);

    /// <exception cref="ApiException">The caller is unknown or has exceeded its rate limit.</exception>
    public async ValueTask<Caller> EnterAsync(HttpContext http)
    {
        var credential = Credential.Of(http.Request.Headers[Header].ToString());
        await guard.PrepareAsync(credential).ConfigureAwait(false);
        var admission = guard.Enter(credential, http.Connection);
        return admission.Caller is { } caller && admission.Failure is null ? caller : throw ApiException.Of(admission.Failure!);
    }

    /// <exception cref="ApiException">The caller is not allowed to make this request.</exception>
    public static async ValueTask CheckAsync(Caller caller, Operation operation, JsonElement request, TaskRunner? tasks)
    {
        if (caller is { Limits: null, Role: >= AccessRole.Writer }) return;
        foreach (var right in RequestRights.Of(operation, request, isLimited: caller.Limits is not null))
            if (caller.Refusal(right) is { } refused) throw ApiException.Of(refused);
        if (operation.Name == "ImportTable") CheckImport(caller, request, tasks is null ? [] : await tasks.ListAsync(TaskKind.Export));
    }

    /// <summary>An import reads with the node's S3 keys, which also reach the exports of other tables.</summary>
    static void CheckImport(Caller caller, JsonElement request, IEnumerable<TableTask> exports)
    {
        var source = request.GetProperty("S3BucketSource");
        var (bucket, prefix) = (source.Text("S3Bucket"), source.Text("S3KeyPrefix") ?? "");
        if (exports.Any(Contains)) return;
        throw ApiException.Of(Failures.NotExecuted(
            ErrorCode.Refused,
            $"'{caller.Name}' is limited to {Caller.TextOf(caller.Limits!)}, so S3KeyPrefix must be within an export of one of those tables"));

        bool Contains(TableTask export) => caller.Limits!.Tables.Contains(export.Source.Name)
            && JsonElement.Parse(export.Request).Text("S3Bucket") == bucket
            && prefix.StartsWith(ExportFiles.FolderOf(export), StringComparison.Ordinal)
            && !prefix.Split('/', '\\').Contains("..", StringComparer.Ordinal); // Some servers resolve dot segments.
    }
}
