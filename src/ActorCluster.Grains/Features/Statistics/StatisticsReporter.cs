using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Keyspace.Statistics;
using ActorCluster.Protocol.Figures;

namespace ActorCluster.Grains.Features.Statistics;

/// <summary>Builds this node's share of the statistics that a dashboard shows. This class is thread-safe.</summary>
sealed class StatisticsReporter(
    NodeContext node, KindHosts hosts, GrainStatistics statistics, PartitionHistory partitions)
{
    const int MaxFaults = 20;

    readonly ulong _sinceMs = (ulong)node.Time.GetUtcNow().ToUnixTimeMilliseconds();
    readonly SurveyRunner _sizes = new(node, static (survey, rows, range) => survey.AddSizes(rows, range));
    readonly SurveyRunner _reminders = new(node, static (survey, rows, range) => survey.AddReminders(rows, range));

    public async Task<NodeStatistics> ReportAsync(GetStatistics request)
    {
        await Task.Yield(); // The thread that reads the link must not add up histories.
        var report = new NodeStatistics { SinceMs = _sinceMs };
        var kinds = statistics.Names.Where(Includes).ToArray();
        foreach (var kind in kinds) statistics.Of(kind).AddTo(report.Calls, request.FromSlot);
        if (request.OnlyHistory)
        {
            partitions.Reads.AddTo(request.FromSlot, report.Reads.At);
            partitions.Writes.AddTo(request.FromSlot, report.Writes.At);
            return report;
        }

        var (sizes, reminders) = (_sizes.ReportAsync(Includes), _reminders.ReportAsync(Includes));
        report.Kinds.Add(kinds.Select(kind => ReportOf(kind, request)));
        report.Faults.Add(node.FaultLog.Recent.Newest(Includes, MaxFaults));
        report.Hottest.Add(kinds.SelectMany(HottestOf).OrderByDescending(grain => grain.Value).Take(Survey.Top));
        report.Unbatched.Add(kinds.SelectMany(kind => statistics.Of(kind).Unbatched.Report(kind)));
        (report.Sizes, report.Reminders) = (await sizes, await reminders);
        return report;

        bool Includes(string kind) => request.AllKinds || request.Kinds.Contains(kind);
    }

    KindReport ReportOf(string kind, GetStatistics request)
    {
        var report = statistics.Of(kind).Report(request, hosts.Catalog.Own.Build.Manifest.Version);
        report.IsPlain = report.Methods.Count == 0 && !hosts.IsKnown(kind);
        return report;
    }

    IEnumerable<RankedGrain> HottestOf(string kind) =>
        statistics.Of(kind).Hottest.Rates().Select(hot => new RankedGrain { Kind = kind, Identity = hot.Identity, Value = hot.PerSecond });
}
