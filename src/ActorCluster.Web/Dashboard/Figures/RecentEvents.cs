using ActorCluster.Protocol.Figures;

namespace ActorCluster.Web.Dashboard.Figures;

/// <summary>Stores a node's most recent events for later viewing. This class is thread-safe.</summary>
/// <param name="time">The node's time provider.</param>
sealed class RecentEvents(TimeProvider time)
{
    public const int Most = 200;

    /// <summary>
    /// The window in which leadership events are merged. A node that starts or takes over from another gains many partitions at once.
    /// </summary>
    const ulong MergeWindowMs = 2000;

    readonly Lock _gate = new();
    readonly List<NodeEvent> _events = [];

    /// <param name="topic">The topic, which determines which nodes see the event.</param>
    /// <param name="level">The severity.</param>
    /// <param name="text">A human-readable description.</param>
    /// <param name="detail">The reason, or the source of the report.</param>
    public void Add(EventTopic topic, EventLevel level, string text, string detail = "") =>
        Add(new NodeEvent { Topic = topic, Level = level, Text = text, Detail = detail });

    /// <summary>Records that the node has become the leader of a partition.</summary>
    public void Leads(uint partition) => Add(new NodeEvent { Topic = EventTopic.Leaders, Partitions = { partition } });

    /// <summary>Returns the newer events, oldest first. Returned events are never modified.</summary>
    /// <param name="number">The number of the last event that the caller has.</param>
    public IReadOnlyList<NodeEvent> After(ulong number)
    {
        lock (_gate) return _events.Count == 0 || _events[^1].Number <= number ? [] : [.. _events.Where(e => e.Number > number)];
    }

    void Add(NodeEvent happened)
    {
        lock (_gate)
        {
            var last = _events.Count == 0 ? null : _events[^1];
            happened.UnixMs = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds();
            // Numbers are based on the clock, so that they keep increasing after a restart.
            happened.Number = happened.Id = Math.Max((last?.Number ?? 0) + 1, happened.UnixMs);
            if (last is { Topic: EventTopic.Leaders } && happened.Topic == EventTopic.Leaders && happened.UnixMs < last.UnixMs + MergeWindowMs)
            {
                (happened.Id, happened.UnixMs) = (last.Id, last.UnixMs);
                if (happened.Partitions is [var only] && last.Partitions.Contains(only)) happened.Partitions.Clear();
                happened.Partitions.Add(last.Partitions);
                _events[^1] = happened;
                return;
            }

            _events.Add(happened);
            if (_events.Count > Most) _events.RemoveAt(0);
        }
    }
}
