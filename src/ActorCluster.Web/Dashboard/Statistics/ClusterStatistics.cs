using ActorCluster.Keyspace.Statistics;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Figures;
using ActorCluster.Web.Dashboard.Figures;

namespace ActorCluster.Web.Dashboard.Statistics;

/// <summary>Adds up the members' reports. It performs no I/O.</summary>
/// <param name="request">The request that the members received.</param>
/// <param name="reports">Their responses.</param>
/// <param name="nowMs">The time of the request, in milliseconds since 1970.</param>
sealed class ClusterStatistics(GetStatistics request, IReadOnlyList<NodeStatistics> reports, long nowMs)
{
    const int Top = 10;
    const int MaxFaults = 20;

    /// <summary>The rate of a shorter time would mostly show how the members' clocks differ.</summary>
    const int MinSpanMs = 3000;

    /// <summary>No member has records from before this time, so the plots leave it empty and do not show zeros.</summary>
    readonly long _sinceMs = reports.Select(report => (long)report.SinceMs).Append(nowMs).Min();

    public HistoryView History() => new(PointsOf(r => r.Reads), PointsOf(r => r.Writes), PointsOf(r => r.Calls));

    /// <param name="missing">The members without a report.</param>
    /// <param name="partitions">The ids of all partitions.</param>
    /// <param name="showsExceptions">Whether the caller may see messages and stack traces.</param>
    public StatisticsView Grains(IReadOnlyList<string> missing, IReadOnlyList<uint> partitions, bool showsExceptions)
    {
        var running = reports.SelectMany(r => r.Kinds).ToLookup(kind => kind.Kind);
        var stored = reports.SelectMany(r => r.Sizes?.Kinds ?? []).ToLookup(kind => kind.Key, kind => kind.Value);
        var names = running.Select(kind => kind.Key).Union(stored.Select(kind => kind.Key)).Order(StringComparer.Ordinal);
        var faults = reports.SelectMany(r => r.Faults).GroupBy(f => (f.Last.Kind, f.Last.Method, f.Last.Exception.Type));
        var hottest = reports.SelectMany(r => r.Hottest).GroupBy(grain => (grain.Kind, grain.Identity), grain => grain.Value);
        var methods = reports.SelectMany(r => r.Kinds).SelectMany(kind => kind.Methods).ToArray();
        return new StatisticsView(
            nowMs,
            missing,
            CallsOf(methods),
            PointsOf(r => r.Calls),
            [.. names.Select(name => KindOf(name, [.. running[name]], [.. stored[name]]))],
            [.. faults.Select(cause => FaultOf([.. cause], showsExceptions)).OrderByDescending(fault => fault.LastMs).Take(MaxFaults)],
            [.. hottest.Select(g => HotGrainOf(g.Key.Kind, g.Key.Identity, g.Sum())).OrderByDescending(g => g.Value).Take(Top)],
            SurveyOf(r => r.Sizes, partitions, rank: grain => -grain.Value),
            SurveyOf(r => r.Reminders, partitions, rank: reminder => reminder.Value),
            [.. methods.GroupBy(m => m.Version).OrderBy(v => v.Key, StringComparer.Ordinal).Select(v => new VersionView(v.Key, CallsOf([.. v])))]);
    }

    RankedView HotGrainOf(string kind, string identity, double rate)
    {
        var unbatched = reports.SelectMany(r => r.Unbatched).FirstOrDefault(grain => grain.Kind == kind && grain.Identity == identity);
        return new RankedView(kind, identity, rate, "", unbatched is null ? null : new UnbatchedView(unbatched.Method, unbatched.Reason));
    }

    KindView KindOf(string name, KindReport[] running, KindTotals[] stored)
    {
        var methods = running.SelectMany(kind => kind.Methods).OrderBy(method => method.Method, StringComparer.Ordinal).ToArray();
        return new KindView(
            name,
            running.Sum(kind => (long)kind.Loaded),
            stored.Sum(kind => (long)kind.Count),
            stored.Sum(kind => (long)kind.Bytes),
            running.All(kind => kind.IsPlain) ? null : CallsOf(methods),
            [.. methods.GroupBy(method => method.Method).Select(method => new MethodView(method.Key, CallsOf([.. method])))]);
    }

    CallsView CallsOf(MethodReport[] methods)
    {
        var sum = methods.Select(method => method.Counts).Total();
        var rate = RateOf(methods.Sum(method => (double)method.RecentRequests), StartOf(request.RecentSlot), nowMs);
        return new CallsView(rate, sum.Requests, sum.Failures, PercentileOf(sum, 0.5), PercentileOf(sum, 0.99));
    }

    PointView[] PointsOf(Func<NodeStatistics, IDictionary<ulong, RequestCounts>> series)
    {
        var slots = reports.SelectMany(series).ToLookup(slot => slot.Key, slot => slot.Value);
        var points = new List<PointView>();
        for (var slot = Math.Max(request.FromSlot, (ulong)_sinceMs / RequestHistory.SlotMs); StartOf(slot) <= nowMs; slot++)
        {
            var (from, to, sum) = (StartOf(slot), Math.Min(nowMs, StartOf(slot + 1)), slots[slot].Total());
            if (to - from < MinSpanMs && points.Count > 0) break;
            points.Add(new(to, RateOf(sum.Requests, from, to), RateOf(sum.Failures, from, to), PercentileOf(sum, 0.5), PercentileOf(sum, 0.99)));
        }

        return [.. points];
    }

    SurveyView SurveyOf(Func<NodeStatistics, SurveyReport?> part, IReadOnlyList<uint> partitions, Func<RankedGrain, double> rank)
    {
        var surveys = reports.Select(part).OfType<SurveyReport>().OrderByDescending(survey => survey.UnixMs).ToArray();
        var totals = surveys.SelectMany(survey => survey.Kinds.Values).ToArray();
        var top = surveys.SelectMany(survey => survey.Top).DistinctBy(g => (g.Kind, g.Identity, g.Reminder)).OrderBy(rank).Take(Top);
        return new SurveyView(
            surveys.SelectMany(survey => survey.Partitions).Order().SequenceEqual(partitions.Order()),
            surveys.LastOrDefault()?.UnixMs,
            totals.Sum(kind => (long)kind.Count),
            totals.Sum(kind => (long)kind.Due),
            totals.Sum(kind => (long)kind.Overdue),
            [.. top.Select(grain => new RankedView(grain.Kind, grain.Identity, grain.Value, grain.Reminder))]);
    }

    static FaultView FaultOf(FaultGroup[] groups, bool showsException)
    {
        var last = groups.Select(group => group.Last).MaxBy(fault => fault.UnixMs)!;
        return new FaultView(
            last.Kind, last.Identity, last.Method, last.Exception.Type, groups.Sum(group => (long)group.Count), groups.Min(group => group.FirstMs),
            last.UnixMs, last.Node, last.TraceId, showsException ? ThrownOf(last.Exception) : null);
    }

    static ThrownView ThrownOf(ExceptionDetail thrown) => new(thrown.Type, thrown.Message, thrown.StackTrace, [.. thrown.Inner.Select(ThrownOf)]);

    static long StartOf(ulong slot) => (long)slot * RequestHistory.SlotMs;

    double RateOf(double count, long fromMs, long toMs) => Math.Round(count * 1000 / Math.Max(MinSpanMs, toMs - Math.Max(fromMs, _sinceMs)), 3);

    static double? PercentileOf(RequestCounts counts, double share) => counts.Latencies.Count == 0
        ? null
        : Math.Round(TimeBuckets.Percentile([.. counts.Latencies.Select(requests => (double)requests)], share) * 1000, 2);
}
