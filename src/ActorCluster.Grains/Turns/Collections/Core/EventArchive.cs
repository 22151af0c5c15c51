using System.Collections;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Stores the events that an event-sourced grain has folded into its snapshot, for as long as they belong to its history.
/// Invariant: the positions are consecutive. The archive counts only if it ends at the snapshot's position, because a grain that cannot use
/// collections folds events without archiving them, as every grain of release 0.2.0 has done.
/// </summary>
sealed class EventArchive(ReplicatedGrain grain)
{
    public const string Name = "$events";

    /// <summary>The number of expired events that are removed for each event that is added. It lets a history shrink.</summary>
    const int RemovedPerEvent = 2;

    const int PageEvents = 64;

    readonly DurableDictionary<ulong, RaisedEvent> _events = new(grain, Name);

    /// <summary>Archives an event, and removes events that no longer belong to the history.</summary>
    /// <param name="position">The event's position.</param>
    /// <param name="folded">The event.</param>
    /// <param name="expired">The highest position that does not belong to the history.</param>
    public void Add(ulong position, RaisedEvent folded, ulong expired)
    {
        if (position <= expired || !_events.ContainsKey(position - 1)) _events.Clear();
        if (position <= expired) return;
        _events[position] = folded;
        for (var i = 0; i < RemovedPerEvent && position + 1 - (ulong)_events.Count is var first && first <= expired; i++) _events.Remove(first);
    }

    /// <summary>Returns the archived events followed by the recent ones. Archived events are read when they are used.</summary>
    /// <param name="position">The position of the grain's snapshot.</param>
    /// <param name="recent">The events after the snapshot.</param>
    /// <param name="parse">Converts an event and its position.</param>
    public IReadOnlyList<PastEvent> With(ulong position, IReadOnlyList<PastEvent> recent, Func<ulong, RaisedEvent, PastEvent> parse) =>
        _events.ContainsKey(position) ? new History(_events, position + 1 - (ulong)_events.Count, _events.Count, recent, parse) : recent;

    sealed class History(
        DurableDictionary<ulong, RaisedEvent> events,
        ulong first,
        int archived,
        IReadOnlyList<PastEvent> recent,
        Func<ulong, RaisedEvent, PastEvent> parse) : IReadOnlyList<PastEvent>
    {
        public int Count => archived + recent.Count;

        public PastEvent this[int index]
        {
            get
            {
                ArgumentOutOfRangeException.ThrowIfNegative(index);
                return index < archived ? parse(first + (ulong)index, events[first + (ulong)index]) : recent[index - archived];
            }
        }

        /// <summary>Reads in pages, so that a handler can raise events while it enumerates.</summary>
        public IEnumerator<PastEvent> GetEnumerator()
        {
            var end = first + (ulong)archived;
            for (var from = first; from < end; from += PageEvents)
            {
                foreach (var (position, stored) in events.Range(from, Math.Min(from + PageEvents, end)).ToList())
                    yield return parse(position, stored);
            }

            foreach (var past in recent) yield return past;
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
