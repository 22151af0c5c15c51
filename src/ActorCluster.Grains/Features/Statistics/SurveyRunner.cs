using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Figures;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Grains.Features.Statistics;

/// <summary>
/// Runs a <see cref="Survey"/> of the partitions that this node leads when a dashboard requests one, and shares the result. After each run it pauses
/// for a hundred times as long as it has read, so it uses at most 1% of a processor however much is stored. This class is thread-safe.
/// </summary>
/// <param name="node">This node.</param>
/// <param name="read">Adds one partition to a survey, and returns whether it has read all of it.</param>
sealed partial class SurveyRunner(NodeContext node, Func<Survey, IRowReader, HashRange, bool> read)
{
    const int PauseFactor = 100;

    static readonly TimeSpan MinPause = TimeSpan.FromSeconds(5);

    /// <summary>How long a request waits for a run before it takes the previous result.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(500);

    readonly Lock _gate = new();
    Task _running = Task.CompletedTask;
    volatile Result? _latest;

    /// <returns>The latest result, or null if the first run has not finished yet.</returns>
    public async Task<SurveyReport?> ReportAsync(Func<string, bool> includesKind)
    {
        lock (_gate)
        {
            var isFresh = _latest is { } last && node.Time.GetElapsedTime(last.Ended) < last.Pause;
            if (_running.IsCompleted && !isFresh) _running = Task.Run(RunAsync);
        }

        await _running.WaitAsync(MaxWait, node.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _latest is { } result ? new SurveyReport(result.Survey.Report(includesKind)) { Partitions = { result.Partitions } } : null;
    }

    async Task RunAsync()
    {
        var survey = new Survey((ulong)node.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var (complete, busy) = (new List<uint>(), TimeSpan.Zero);
        foreach (var partition in node.State.Led.Select(led => led.Partition))
        {
            if (node.State.Replica(partition.Group) is not { } replica) continue;
            try
            {
                var ((rows, range), failure) = await replica.ReadAsync(
                    m => (m.Part<GrainStatePart>().CaptureRows(), m.Place.Range), node.Deadlines.After(node.Options.RequestTimeout));
                if (failure is not null) continue; // The report lacks the partition, and the dashboard says so.
                using var view = rows;
                await Task.Yield(); // The read may have completed on the thread that applies the log.
                var began = node.Time.GetTimestamp();
                if (read(survey, view, range)) complete.Add(partition.Id);
                busy += node.Time.GetElapsedTime(began);
            }
            catch (Exception e)
            {
                LogFailed(Proto.Log.CreateLogger("ActorCluster.Grains"), e, partition.Id);
            }
        }

        _latest = new Result(survey, complete, node.Time.GetTimestamp(), TimeSpan.FromTicks(Math.Max(MinPause.Ticks, busy.Ticks * PauseFactor)));
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Partition {Partition} could not be read for the dashboard's statistics")]
    static partial void LogFailed(ILogger logger, Exception error, uint partition);

    sealed record Result(Survey Survey, List<uint> Partitions, long Ended, TimeSpan Pause);
}
