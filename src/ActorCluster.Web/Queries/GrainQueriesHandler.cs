using System.Globalization;
using System.Text.Json;
using ActorCluster.Web.Admin;
using ActorCluster.Web.Input;

namespace ActorCluster.Web.Queries;

/// <summary>Serves /v1/kinds/{kind}/grains, /v1/kinds/{kind}/count and /v1/kinds/{kind}/indexes.</summary>
sealed class GrainQueriesHandler(IAdminQueries node, Deadlines deadlines)
{
    /// <summary>Returns the query parameters of a path, or null if the path has none of this handler's.</summary>
    public static string[]? ParametersOf(ReadOnlySpan<char> path) => path.ToString().Split('/') switch
    {
        ["", "v1", "kinds", _, "grains"] => ["prefix", "filter", "scan", "after", "orderBy", "reverse", "state", "enum-names", "limit"],
        ["", "v1", "kinds", _, "count"] => ["prefix", "filter", "scan", "after"],
        _ => null,
    };

    public ValueTask ListAsync(HttpContext http, string kind) => RespondAsync(http, kind, async (grains, query, ct) => GrainPageView.Of(
        await Filtered(grains, query).OrderBy(query["orderBy"].ToString()).Descending(Flag(query, "reverse")).WithState(Flag(query, "state"))
            .WithEnumNames(Flag(query, "enum-names")).ToPageAsync(Limit(query), query["after"], ct)));

    public ValueTask CountAsync(HttpContext http, string kind) =>
        RespondAsync(http, kind, async (grains, query, ct) => GrainCountView.Of(await Filtered(grains, query).CountPageAsync(query["after"], ct)));

    public ValueTask ListIndexesAsync(HttpContext http, string kind) =>
        RespondAsync(http, kind, async (grains, _, ct) => GrainIndexesView.Of(await grains.GetIndexesAsync(ct)));

    static GrainQuery Filtered(GrainQuery grains, IQueryCollection query) =>
        grains.WithPrefix(query["prefix"].ToString()).Where(query["filter"].ToString()).AllowScan(Flag(query, "scan"));

    static bool Flag(IQueryCollection query, string name) =>
        QueryCheck.TryReadFlag(query, name, out var isSet) is { } invalid ? throw new FormatException(invalid.Message) : isSet;

    static int Limit(IQueryCollection query) => query["limit"].ToString() is not { Length: > 0 } text ? GrainQuery.DefaultPageSize
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? limit
        : throw new FormatException($"limit is not a valid number; expected 1 to {GrainQuery.MaxPageSize}");

    async ValueTask RespondAsync<T>(HttpContext http, string kind, Func<GrainQuery, IQueryCollection, CancellationToken, Task<T>> run) where T : class
    {
        var (view, failure) = deadlines.TryRead(http, out var timeout) is { } invalid
            ? (null, invalid)
            : await GrainQueryOperations.RunAsync(node, http, kind, grains => run(grains, http.Request.Query, deadlines.After(timeout)));
        if (failure is not null) await JsonResponse.WriteAsync(http, failure);
        else await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, view, (json, v) => JsonSerializer.Serialize(json, v, ListedGrainView.Json));
    }
}
