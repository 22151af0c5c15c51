using ActorCluster.Grains.Collections;
using ActorCluster.Grains.Reentrancy;
using Google.Protobuf;

namespace ActorCluster.Grains.Streams;

/// <summary>Detects changes to the state or to collection values that an iterator got in an earlier turn, which would never be stored.</summary>
sealed class EarlierCopies
{
    /// <summary>With more copies than this, finding those that the iterator no longer refers to costs less than comparing them.</summary>
    const int PruneAbove = 2;

    /// <summary>The most objects that are searched for references, nearest to the iterator's variables first.</summary>
    const int MaxHeldObjects = 10_000;

    readonly List<Copy> _copies = [];

    public long Bytes => _copies.Sum(copy => copy.Bytes.Length + copy.Values.Sum(value => (long)value.Bytes.Length));

    /// <summary>Accepts what reentrant calls have changed in a copy that they share, and lets the turn commit it if they still do.</summary>
    public void Begin(TurnWork work)
    {
        for (var i = 0; i < _copies.Count; i++)
        {
            if (_copies[i] is not { Pin: not null, State: { } state } copy) continue;
            if (work.Pinned is not null) _ = work.State;
            if (copy.Pin != PinOf(work)) _copies[i] = copy with { Bytes = work.Grain.WriteState(state) };
        }
    }

    /// <summary>Checks the earlier copies, and adds that of a turn in which the iterator has run.</summary>
    /// <param name="turn">The turn.</param>
    /// <param name="state">The serialized state that the turn leaves.</param>
    /// <param name="enumerator">The iterator's enumerator, or null if it has ended.</param>
    public void Check(Turn turn, ByteString state, object? enumerator)
    {
        var work = turn.Work;
        var (used, bytes) = work.HasUsedState ? (work.State, state) : (null, ByteString.Empty);
        var current = new Copy(turn.Number, used, bytes, [.. work.TrackedValues], PinOf(work));
        // The pulls of a grain that reads its own stream all join one turn.
        if (!work.IsReadOnly) _copies.RemoveAll(copy => copy.Turn == turn.Number);
        if (_copies.Exists(copy => HasChanged(copy, current, work)))
            throw Fail(work, "changed a part of State or of a collection that it got before an await or a yield, so the change cannot be stored");
        if (enumerator is null || current is { State: null, Values: [] }) return;
        _copies.Add(current);
        if (_copies.Count <= PruneAbove) return;
        // An object that several copies share, such as a comparer, counts only for the first of them.
        var held = ObjectGraph.ReachableFrom([enumerator], MaxHeldObjects);
        _copies.RemoveAll(copy => ObjectGraph.ReachableFrom(copy.Roots, int.MaxValue).Count(held.Remove) == 0);
        if (_copies.Count > StreamLimits.EarlierTurns)
            throw Fail(work, $"keeps parts of State or of collections from more than {StreamLimits.EarlierTurns} turns");
    }

    static (PinnedState, int)? PinOf(TurnWork work) => work.Pinned is { } pinned ? (pinned, pinned.Generation) : null;

    static bool HasChanged(Copy earlier, Copy current, TurnWork work)
    {
        var isStateChanged = earlier.State is { } state && !ReferenceEquals(state, current.State)
            && (earlier.Pin is null || earlier.Pin != current.Pin)
            && work.Grain.WriteState(state) is var now && !now.Equals(earlier.Bytes)
            && !(work.IsReadOnly && work.Grain.LooksTheSame(earlier.Bytes, now));
        var storedAgain = current.Values.Select(value => value.Value.Value).ToHashSet(ReferenceEqualityComparer.Instance);
        earlier.Values.RemoveAll(value => storedAgain.Contains(value.Value.Value));
        return isStateChanged || earlier.Values.Exists(value => !(work.IsReadOnly
            ? value.Codec.LooksUnchanged(value.Value, value.Bytes)
            : value.Codec.IsUnchanged(value.Value, value.Bytes)));
    }

    InvalidOperationException Fail(TurnWork work, string what)
    {
        _copies.Clear();
        return new($"An iterator of {work.Grain.GetType().Name} {what}. Keep a key or an index instead, and look the value up again.");
    }

    sealed record Copy(ulong Turn, object? State, ByteString Bytes, List<TrackedValue> Values, (PinnedState, int)? Pin)
    {
        public IEnumerable<object> Roots => Values.Select(value => value.Value.Value).Append(State).OfType<object>();
    }
}
