using System.Threading.Channels;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Access;

/// <summary>
/// Reports operators' actions on this node to the coordinator immediately, and token uses once a minute. No request waits for the report, because
/// each action is also written to the node's own log.
/// </summary>
sealed partial class AuditTrail : IAsyncDisposable
{
    /// <summary>The queue capacity. Beyond it, the oldest entries are dropped and appear only in the node's log.</summary>
    const int MaxWaiting = 1000;

    /// <summary>The maximum number of entries in one report from a node.</summary>
    const int MaxPerReport = 100;

    static readonly TimeSpan UsesEvery = TimeSpan.FromMinutes(1);
    static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    readonly Channel<AuditEntry> _entries = Channel.CreateBounded<AuditEntry>(
        new BoundedChannelOptions(MaxWaiting) { SingleReader = true, FullMode = BoundedChannelFullMode.DropOldest });
    readonly CancellationTokenSource _stop = new();
    readonly string _node;
    readonly Func<Noted, CancellationToken, Task<Failure?>> _report;
    readonly AccessGuard? _guard;
    readonly TimeProvider _time;
    readonly ILogger _logger;
    readonly Task _reporting;
    AuditEntry? _last;

    /// <param name="node">The name of the node.</param>
    /// <param name="tell">Sends a report to the coordinator and returns the failure, if any.</param>
    /// <param name="guard">Tracks token uses; null if tokens are not required.</param>
    /// <param name="time">Provides clocks and timers.</param>
    /// <param name="logger">Also receives each action.</param>
    public AuditTrail(string node, Func<Noted, CancellationToken, Task<Failure?>> tell, AccessGuard? guard, TimeProvider time, ILogger logger)
    {
        (_node, _report, _guard, _time, _logger) = (node, tell, guard, time, logger);
        _reporting = Task.Run(ReportAsync);
    }

    /// <summary>Records an operator action or an attempted one. Returns immediately.</summary>
    public void Add(AuditEntry auditEntry)
    {
        (auditEntry.Node, auditEntry.AtMs) = (_node, (ulong)_time.GetUtcNow().ToUnixTimeMilliseconds());
        // A backup or restore consists of thousands of requests but is one action.
        if (auditEntry.Once && _last is { } last && AccessDecisions.IsSame(last, auditEntry)) return;
        if (auditEntry.Once) _last = auditEntry;
        LogDeed(
            auditEntry.By.Length == 0 ? "anonymous" : auditEntry.By, auditEntry.From, Printable.Of(auditEntry.What), auditEntry.Outcome.Length == 0
                ? "done"
                : Printable.Of(auditEntry.Outcome));
        _entries.Writer.TryWrite(auditEntry);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _reporting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    async Task ReportAsync()
    {
        Task<bool>? more = null;
        var noted = new Noted();
        var pause = UsesEvery;
        while (!_stop.IsCancellationRequested)
        {
            if (noted.Audit.Count == 0) more ??= _entries.Reader.WaitToReadAsync(_stop.Token).AsTask();
            await (more ?? Task.Delay(pause, _time, _stop.Token)).WaitAsync(pause, _time, _stop.Token).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing);
            if (more is { IsCompleted: true }) more = null;
            while (noted.Audit.Count < MaxPerReport && _entries.Reader.TryRead(out var auditEntry)) noted.Audit.Add(auditEntry);
            // Undelivered uses are as good as newer ones, and must not accumulate.
            if (noted.Uses.Count == 0) noted.Uses.Add(_guard?.NewUses() ?? []);
            if (noted.CalculateSize() == 0 || _stop.IsCancellationRequested) continue;
            // A temporary failure is retried. InvalidArgument is not, because a retry would get it again.
            if (await _report(noted, _stop.Token) is { Code: not ErrorCode.InvalidArgument })
            {
                pause = RetryPause;
                continue;
            }

            (noted, pause) = (new Noted(), UsesEvery);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{By} at {From}: {What}: {Outcome}")]
    partial void LogDeed(string by, string from, string what, string outcome);
}
