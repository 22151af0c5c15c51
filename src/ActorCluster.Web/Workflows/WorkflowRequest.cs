using System.Globalization;
using System.Numerics;
using ActorCluster.Protocol;
using ActorCluster.Web.Access;
using ActorCluster.Web.Input;
using ActorCluster.Web.Keys;

namespace ActorCluster.Web.Workflows;

/// <summary>Reads the path and the query of a request for workflows. A member throws <see cref="FormatException"/> if its part is invalid.</summary>
/// <param name="http">The request.</param>
/// <param name="path">Its undecoded path.</param>
/// <param name="id">The ID of the instance, if the path has none.</param>
sealed class WorkflowRequest(HttpContext http, string path, string? id = null)
{
    static readonly string[] Selection = ["status", "version", "businessKey", "startedSince", "startedBefore", "limit", "after"];

    readonly string[] _segments = path[WorkflowsHandler.Path.Length..].Split('/');

    public HttpContext Http => http;

    public bool IsOfReader => HttpRights.IsOfReader(http);

    public string Name => Segment(1, "name");

    public string Kind => WorkflowKinds.KindOf(Name);

    public string Id => id ?? Segment(2, "ID");

    /// <summary>Returns the query parameters of a request, or null if its path has none of a workflow's.</summary>
    public static string[]? ParametersOf(string method, ReadOnlySpan<char> path) => path.ToString().Split('/') switch
    {
        ["", "v1", "workflows"] or ["", "v1", "workflows", ""] => ["counts"],
        ["", "v1", "workflows", _] => HttpMethods.IsPost(method) ? ["action", "reason", "all", "dryRun", .. Selection] : Selection,
        ["", "v1", "workflows", _, _, "history" or "inspection"] => ["after"],
        ["", "v1", "workflows", _, _, "start"] => ["businessKey", "reuseId"],
        ["", "v1", "workflows", _, _, "signal", _] => ["key"],
        ["", "v1", "workflows", _, _, "update", _] => ["updateId"],
        ["", "v1", "workflows", _, _, "updates", _] => ["wait"],
        _ => null,
    };

    /// <summary>Returns the same request for one instance of its workflow.</summary>
    public WorkflowRequest For(string instance) => new(http, path, instance);

    /// <summary>Returns the last segment of the path, which names a signal, a query or an update.</summary>
    public string Member(string field) => Segment(4, field);

    public string? Text(string parameter) => http.Request.Query[parameter];

    /// <summary>Returns an optional parameter. An empty one is rejected, because it usually comes from a variable that was not set.</summary>
    public string? NonEmpty(string parameter) => Text(parameter) is ""
        ? throw new FormatException($"The query parameter '{parameter}' is empty; give it a value, or omit it")
        : Text(parameter);

    public bool Flag(string parameter) =>
        QueryCheck.TryReadFlag(http.Request.Query, parameter, out var isSet) is { } invalid ? throw new FormatException(invalid.Message) : isSet;

    public WorkflowFilter Filter(DateTimeOffset now)
    {
        var status = Text("status") is { Length: > 0 } name ? WorkflowKinds.ParseStatus(name) : (InstanceStatus?)null;
        return new(status, Number("version"), NonEmpty("businessKey"), Time("startedSince"), Time("startedBefore"));

        DateTimeOffset? Time(string parameter) => Text(parameter) is { } text ? ZonedTime.Parse(text, now, parameter) : null;
    }

    public Task<WorkflowPageView> ReadPageAsync(GrainQuery query, CancellationToken ct) =>
        WorkflowPageView.ReadAsync(query, Number("limit") ?? GrainQuery.DefaultPageSize, Text("after"), ct);

    public int? Number(string parameter) => Text(parameter) is { Length: > 0 } text ? Whole<int>(text, $"The query parameter '{parameter}'") : null;

    public static T Whole<T>(string text, string field) where T : struct, IBinaryInteger<T> =>
        T.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new FormatException($"{field} is '{Printable.Of(text)}'; expected a whole number");

    string Segment(int index, string field) => KvPath.TryDecode(_segments[index], out var text) is { } invalid
        ? throw new FormatException(invalid.Message.Replace("key", field, StringComparison.Ordinal))
        : text;
}
