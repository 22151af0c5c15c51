using ActorCluster.Protocol;
using ActorCluster.Web.Access;
using ActorCluster.Web.Dashboard;
using ActorCluster.Web.Dashboard.Statistics;
using ActorCluster.Web.DeadLetters;
using ActorCluster.Web.Grains;
using ActorCluster.Web.Keys;
using ActorCluster.Web.OpenId;
using ActorCluster.Web.Queries;
using ActorCluster.Web.Repair;
using ActorCluster.Web.Tables;
using ActorCluster.Web.Transfer;
using ActorCluster.Web.Workflows;

namespace ActorCluster.Web.Input;

/// <summary>Lists the query parameters and conditional headers that each route of the HTTP API honors, and rejects the others.</summary>
static class RequestCheck
{
    /// <summary>Returns the fault of a request, or null if its handler understands all of it.</summary>
    /// <param name="http">The request.</param>
    /// <param name="path">Its undecoded path, without the application's prefix.</param>
    public static Failure? Check(HttpContext http, ReadOnlySpan<char> path)
    {
        // Probes, pages and identity providers add parameters of their own.
        var isOperation = path.StartsWith("/v1/", StringComparison.Ordinal)
            || path is DashboardHandler.StatePath or DashboardHandler.OperatePath or StatisticsHandler.GrainsPath or StatisticsHandler.HistoryPath;
        var request = http.Request;
        if (!isOperation || path is SignInHandler.Path || HttpMethods.IsOptions(request.Method)) return null;
        if (!HttpRights.IsRead(request.Method) && CheckWriteHeaders(request, path) is { } unsupported) return unsupported;
        // The handlers of keys and grains check their own paths.
        if (TablesHandler.Serves(path) && !PercentEncoding.IsUtf8(path)) return Invalid("The table name is not valid UTF-8");
        if (!request.QueryString.HasValue) return null;
        return QueryCheck.Check(request, ParametersOf(http, path), AccessHandler.Serves(path) ? ["keys", "tables", "kinds"] : []);
    }

    static string[] ParametersOf(HttpContext http, ReadOnlySpan<char> path)
    {
        var method = HttpMethods.IsHead(http.Request.Method) ? HttpMethods.Get : HttpMethods.GetCanonicalizedValue(http.Request.Method);
        if (path is KeysHandler.Path or KvPath.Prefix && method == HttpMethods.Get)
            return KeysHandler.IsWatch(http) ? ["prefix", "watch"] : ["prefix", "from", "to", "after", "lease", "limit", "reverse", "keys", "watch"];
        if (path.StartsWith(KvPath.Prefix, StringComparison.Ordinal)) return KeyParameters(method);
        if (RepairPaths.ParametersOf(method, path) is { } ofRepair) return ofRepair;
        if (TransferHandler.ParametersOf(path) is { } ofTransfer) return ofTransfer;
        if (TablesHandler.Serves(path)) return TableParameters(method, TablesHandler.IsOfItems(path.ToString()));
        return (method, path.TrimEnd('/').ToString()) switch
        {
            ("POST", LeasesHandler.Path) => ["ttl", "prefix"],
            ("GET", DeadLettersHandler.Path) => ["kind", "after", "limit"],
            ("GET", AccessHandler.Audit) => ["limit"],
            ("PUT", _) when AccessHandler.Serves(path) => ["role", "keys", "tables", "kinds", "expires", "rate"],
            ("POST", _) when AccessHandler.Serves(path) => ["keep-old", "expires"],
            (_, DashboardHandler.StatePath) => ["kind", "identity"],
            (_, StatisticsHandler.GrainsPath or StatisticsHandler.HistoryPath) => ["kind", "minutes"],
            (_, DashboardHandler.OperatePath) => ["do", "member", "partition"],
            _ => GrainQueriesHandler.ParametersOf(path) ?? WorkflowRequest.ParametersOf(method, path) ?? [],
        };
    }

    static string[] KeyParameters(string method) => method switch
    {
        "PUT" => ["ttl", "lease", "wait", "if-value"],
        "PATCH" => ["add", "ttl", "if-value"],
        "DELETE" => ["if-value"],
        _ => ["watch"],
    };

    static string[] TableParameters(string method, bool isOfItems) => (method, isOfItems) switch
    {
        ("PUT", false) => ["partitionKey", "sortKey"],
        ("GET", true) => ["partitionKey", "sortKey", "prefix", "index", "filter", "values", "limit", "reverse", "from"],
        ("PUT", true) => ["condition", "values"],
        ("PATCH", true) => ["partitionKey", "sortKey", "update", "condition"],
        ("DELETE", true) => ["partitionKey", "sortKey", "condition", "values"],
        _ => [],
    };

    static Failure? CheckWriteHeaders(HttpRequest request, ReadOnlySpan<char> path)
    {
        var headers = request.Headers;
        if (headers.IfUnmodifiedSince.Count > 0) return Invalid("If-Unmodified-Since is not supported; use If-Match with the ETag of a key");
        // RFC 9110, section 14.5, requires this: the part would otherwise replace the whole value.
        if (headers.ContentRange.Count > 0) return Invalid("Content-Range is not supported; send the whole body");
        if (headers.ContentEncoding.ToString() is not ("" or "identity"))
            return Invalid("Content-Encoding is not supported; send the body unencoded");
        if (path.StartsWith(KvPath.Prefix, StringComparison.Ordinal)) return null;
        if (headers.IfMatch.Count + headers.IfNoneMatch.Count > 0 && RepairPaths.ParametersOf(HttpMethods.Put, path) is not null)
            return Invalid("If-Match and If-None-Match apply only to keys; use ?version= for a grain's state");
        if (headers.IfMatch.Count > 0) return OnlyForKeys("If-Match", path);
        if (headers.IfNoneMatch.Count == 0) return null;
        // A PUT of a table or a token never replaces one.
        var onlyCreates = HttpMethods.IsPut(request.Method) && !TablesHandler.IsOfItems(path.ToString());
        return onlyCreates && headers.IfNoneMatch is ["*"] ? null : OnlyForKeys("If-None-Match", path);
    }

    static Failure OnlyForKeys(string header, ReadOnlySpan<char> path) => Invalid(
        $"{header} applies only to keys"
        + (TablesHandler.Serves(path) ? "; use ?condition= for an item" : GrainsHandler.Serves(path) ? "; pass the condition to the grain" : ""));

    static Failure Invalid(string message) => Failures.NotExecuted(ErrorCode.InvalidArgument, message);
}
