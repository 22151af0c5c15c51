using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Raft;

/// <summary>A health condition of a node that can persist for some time and needs an operator's attention.</summary>
/// <param name="Name">The name of the condition in metrics.</param>
/// <param name="Look">
/// Returns a human-readable description of the current problem, or null if there is none. It is polled often, so it must be fast. Its argument
/// indicates whether the warning is already active, so that a warning can clear at a lower threshold than the one that raised it and does not flap.
/// </param>
sealed record NodeCondition(string Name, Func<bool, string?> Look);

/// <summary>
/// Polls a node's health conditions, logs when a warning is raised or cleared, and keeps the list of active warnings. Metrics go to the meter
/// <c>ActorCluster.Node</c>. This class is thread-safe.
/// </summary>
sealed partial class NodeWarnings : IDisposable
{
    public const string MeterName = "ActorCluster.Node";

    static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    readonly string _node;
    readonly ILogger _logger;
    readonly ITimer _timer;
    readonly Meter _meter;
    readonly Lock _gate = new();
    readonly List<(NodeCondition Condition, string? Reason)> _conditions = [];
    volatile (string Condition, string Reason)[] _active = [];

    /// <param name="node">The name of the node.</param>
    /// <param name="time">Provides the polling timer.</param>
    /// <param name="logger">Logs raised and cleared warnings.</param>
    public NodeWarnings(string node, TimeProvider time, ILogger logger)
    {
        (_node, _logger) = (node, logger);
        _meter = new Meter(MeterName, null, [new("node", node)]);
        _meter.CreateObservableGauge("actorcluster.node.warnings", Measure, description: "1 while a `condition` of this `node` is a warning, else 0");
        _timer = time.CreateTimer(static warnings => ((NodeWarnings)warnings!).Look(), this, Every, Every);
    }

    /// <summary>Occurs when a warning is raised (true) or cleared (false). Handlers must not block.</summary>
    public event Action<string, bool>? Told;

    /// <summary>Gets the human-readable descriptions of the active warnings.</summary>
    public IReadOnlyList<string> Active => [.. _active.Select(a => a.Reason)];

    /// <summary>Gets the active warnings together with the names of their conditions.</summary>
    public IReadOnlyList<(string Condition, string Reason)> ActiveByName => _active;

    public void Watch(params ReadOnlySpan<NodeCondition> conditions)
    {
        lock (_gate)
        {
            foreach (var condition in conditions) _conditions.Add((condition, null));
        }
    }

    /// <summary>Evaluates all conditions immediately.</summary>
    public void Look()
    {
        lock (_gate)
        {
            var before = _conditions.ToArray();
            for (var i = 0; i < before.Length; i++)
            {
                var (condition, reason) = before[i];
                _conditions[i] = (condition, condition.Look(reason is not null));
            }

            _active = [.. _conditions.Where(c => c.Reason is not null).Select(c => (c.Condition.Name, c.Reason!))];
            for (var i = 0; i < before.Length; i++) Log(before[i].Reason, _conditions[i].Reason);
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        _meter.Dispose();
    }

    void Log(string? before, string? now)
    {
        if (before is null && now is not null)
        {
            LogBegins(_node, now);
            Told?.Invoke(now, true);
        }
        else if (before is not null && now is null)
        {
            LogEnds(_node, before);
            Told?.Invoke(before, false);
        }
    }

    List<Measurement<int>> Measure()
    {
        lock (_gate) return [.. _conditions.Select(c => Of(c.Condition.Name, c.Reason is not null))];

        static Measurement<int> Of(string condition, bool isWarning) =>
            new(isWarning ? 1 : 0, new KeyValuePair<string, object?>("condition", condition));
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name}: {Reason}")]
    partial void LogBegins(string name, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name}: warning cleared: {Reason}")]
    partial void LogEnds(string name, string reason);
}
