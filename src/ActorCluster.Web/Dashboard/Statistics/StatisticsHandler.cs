using System.Globalization;
using System.Text.Json;
using ActorCluster.Keyspace.Statistics;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Membership;
using ActorCluster.Web.Admin;

namespace ActorCluster.Web.Dashboard.Statistics;

/// <summary>Serves the dashboard's statistics, which it collects from all members. A token with limits gets only those of its kinds.</summary>
sealed class StatisticsHandler(IAdminQueries node, TimeProvider time)
{
    public const string GrainsPath = DashboardHandler.Path + "/statistics";
    public const string HistoryPath = DashboardHandler.Path + "/history";

    const int MaxMinutes = RequestHistory.Slots * RequestHistory.SlotMs / 60_000;

    /// <summary>Each request holds the reports of all members in memory.</summary>
    const int MaxConcurrentRequests = 16;

    static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(3);

    int _requests;

    public async ValueTask HandleAsync(HttpContext http, Caller? caller, bool onlyHistory)
    {
        var (view, failure) = await ReadAsync(http.Request.Query, caller, onlyHistory);
        if (failure is not null) await JsonResponse.WriteAsync(http, failure);
        else await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, view, Write);

        static void Write(Utf8JsonWriter json, object? view) => JsonSerializer.Serialize(json, view, JsonSerializerOptions.Web);
    }

    async Task<(object? View, Failure? Failure)> ReadAsync(IQueryCollection query, Caller? caller, bool onlyHistory)
    {
        var minutes = MaxMinutes;
        if (query.TryGetValue("minutes", out var text)
            && !(int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out minutes) && minutes is > 0 and <= MaxMinutes))
            return Fail(ErrorCode.InvalidArgument, $"minutes is \"{text}\"; expected a whole number from 1 to {MaxMinutes}");
        if (node.Figures is not { } figures) return Fail(ErrorCode.NotAMember, "this node has no statistics yet, because it is starting");

        var now = time.GetUtcNow();
        // The route has checked the caller's right to a kind that the request names.
        IEnumerable<string>? kinds = query["kind"].ToString() is { Length: > 0 } kind ? [kind] : caller?.Limits?.Kinds;
        var request = new GetStatistics
        {
            FromSlot = RequestHistory.SlotOf(now.AddMinutes(-minutes)),
            RecentSlot = RequestHistory.SlotOf(now) - 1,
            AllKinds = kinds is null,
            Kinds = { kinds ?? [] },
            OnlyHistory = onlyHistory,
        };
        try
        {
            return Interlocked.Increment(ref _requests) > MaxConcurrentRequests
                ? Fail(ErrorCode.Overloaded, $"the limit of {MaxConcurrentRequests} concurrent requests for statistics is reached; retry later")
                : (await CollectAsync(figures, request, now, showsExceptions: caller?.Refusal(AccessRight.Operate) is null), null);
        }
        finally
        {
            Interlocked.Decrement(ref _requests);
        }
    }

    async Task<object> CollectAsync(IMemberFigures figures, GetStatistics request, DateTimeOffset now, bool showsExceptions)
    {
        var known = node.Members();
        var members = known.Members_.Where(member => member.State != MemberState.Removed).ToArray();
        var reports = await Task.WhenAll(members.Select(async member => member.State == MemberState.Unreachable
            ? null
            : (await figures.AskAsync(member, new GetFigures { Statistics = request }, MemberTimeout))?.Statistics));
        var statistics = new ClusterStatistics(request, [.. reports.OfType<NodeStatistics>()], now.ToUnixTimeMilliseconds());
        if (request.OnlyHistory) return statistics.History();
        return statistics.Grains(
            [.. members.Where((_, i) => reports[i] is null).Select(member => member.Name)],
            known.Formed ? [.. node.Partitions().Partitions_.Select(info => info.Partition.Id)] : [],
            showsExceptions);
    }

    static (object?, Failure?) Fail(ErrorCode code, string message) => (null, Failures.NotExecuted(code, message));
}
