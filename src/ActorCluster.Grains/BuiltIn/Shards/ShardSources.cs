using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>The offsets of a shard's sources. Invariant: the shard has appended each of its records before the stored offset once.</summary>
sealed class ShardSources(ReplicatedGrain shard)
{
    const int MaxSources = 10_000;
    const int MaxNameLength = 128;

    readonly DurableDictionary<string, TopicSourceState> _sources = new(shard, "sources");

    public TopicSourceState Get(string name, string incarnation, bool anyIncarnation = false)
    {
        if (name.Length is 0 or > MaxNameLength || incarnation.Length > MaxNameLength)
            throw new ArgumentException($"a source needs a name, and its name and its incarnation can have at most {MaxNameLength} characters");
        if (!_sources.TryGetValue(name, out var stored)) return new TopicSourceState { Incarnation = incarnation };
        return anyIncarnation || stored.Incarnation == incarnation ? stored : throw new GrainRefusedException(
            $"source '{name}' was recreated: its offset belongs to '{stored.Incarnation}', not to '{incarnation}'; "
            + "to start over, give it a new name, or run actorctl topics seek with --incarnation");
    }

    /// <summary>Replaces the state of a source. The new generation rejects the appends of consumers that have read the earlier offset.</summary>
    public void Seek(TopicSourceSeek seek)
    {
        var state = seek.State ?? throw new ArgumentException("state is missing");
        if (state.Generation <= Get(seek.Name, state.Incarnation, anyIncarnation: true).Generation)
            throw new GrainRefusedException($"another request has moved the offset of source '{seek.Name}'; check it, and try again");
        Store(seek.Name, state);
    }

    /// <summary>Advances the offset of an append's source, and returns the events that are new.</summary>
    public List<TopicEvent> Accept(TopicAppend append)
    {
        if (append.Source is not { } range) return [.. append.Events];
        if (range.Offsets.Count != append.Events.Count || range.Offsets.Any(offset => offset < range.From || offset >= range.To))
            throw new ArgumentException("source.offsets must have one offset within the range for each event");
        var stored = Get(range.Name, range.Incarnation);
        var next = stored.NextOffset;
        if (range.HasGeneration && range.Generation != stored.Generation)
            throw new GrainRefusedException($"an operator has moved the offset of source '{range.Name}'; open it again");
        if (range.From > next)
            throw new GrainRefusedException($"source '{range.Name}' must continue at offset {next}, not at {range.From}; open it again");
        if (range.To > next) Store(range.Name, new TopicSourceState(stored) { NextOffset = range.To });
        return [.. append.Events.Where((_, index) => range.Offsets[index] >= next)];
    }

    void Store(string name, TopicSourceState state)
    {
        _sources[name] = state;
        if (_sources.Count > MaxSources) throw new GrainRefusedException($"a topic can have at most {MaxSources} sources");
    }
}
