using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>A turn's copy of an event-sourced state, with the events that the turn has raised and archived.</summary>
sealed class EventCopy<TState>(EventSourcedGrain<TState> grain, EventState<TState> model, EventState<TState>.ParsedLog saved, TState state)
    : WorkingCopy(state, saved.Bytes)
    where TState : class, IMessage<TState>, new()
{
    /// <summary>The number of events that stay in the state when older ones are archived.</summary>
    const int RecentEvents = 100;

    /// <summary>The size of the events that stay in the state when older ones are archived. Twice this size triggers archiving.</summary>
    const int RecentBytes = 64 * 1024;

    /// <summary>The size at which a turn stops archiving. A long history from release 0.2.0 moves over several turns.</summary>
    const int ArchivedBytesPerTurn = 256 * 1024;

    /// <summary>The approximate size of an archived event in the log, excluding the event.</summary>
    const int OverheadBytes = 64;

    readonly List<RaisedEvent> _raised = [];
    TState _state = state;
    int _archived;
    int _archivedBytes;

    /// <summary>The size of the raised events minus that of the archived ones.</summary>
    long _growth;

    public override IReadOnlySet<object> Parts => ProtobufCodec.PartsOf(Value);

    public override bool MayContain(object part) => ProtobufCodec.CanBePart(part);

    /// <summary>Gets the events that are not archived, oldest first.</summary>
    IEnumerable<RaisedEvent> Recent => saved.Log.Folded.Concat(saved.Log.Events).Concat(_raised).Skip(_archived);

    int RecentCount => saved.Log.Folded.Count + saved.Log.Events.Count + _raised.Count - _archived;

    long RecentSize => saved.Bytes.Length - saved.Log.State.Length + _growth;

    ulong LastArchived => saved.Log.Position - (ulong)saved.Log.Folded.Count + (ulong)_archived;

    public IReadOnlyList<PastEvent> History()
    {
        PastEvent[] recent = [.. Recent.Select((e, i) => model.Describe(LastArchived + 1 + (ulong)i, e))];
        return LastArchived > 0 && grain.CanReadCollections ? new EventArchive(grain).With(LastArchived, recent, model.Describe) : recent;
    }

    public void Raise(RaisedEvent raised)
    {
        DropSnapshot();
        model.Fold(_state, raised);
        _raised.Add(raised);
        _growth += raised.CalculateSize();
        if (grain.CanChangeCollections) Archive();
    }

    protected override bool MatchesBytes() => _raised.Count == 0 && saved.State.Equals(_state);

    protected override ByteString Write()
    {
        var folded = _raised.Count == 0 ? saved.State : saved.State.Clone();
        foreach (var raised in _raised) model.Fold(folded, raised);
        if (!folded.Equals(_state))
            throw new InvalidOperationException(
                $"{grain.Kind}/{grain.Identity} changed its state without an event, or has an Apply function that is not deterministic");
        if (_raised.Count == 0) return Bytes;

        var log = new EventLog(saved.Log) { Events = { _raised } };
        var expired = IsDueForSnapshot(grain.KeptEvents) ? RecentCount - grain.KeptEvents : 0;
        if (_archived + expired > 0) log = model.Without(log, _archived + expired);
        StartFrom(model.Latest = new(log.ToByteString(), log, folded));
        return saved.Bytes;
    }

    protected override void OnRestored()
    {
        OnReplaced();
        StartFrom(model.Parse(Bytes));
    }

    protected override void OnReplaced() => _state = (TState)Value!;

    void StartFrom(EventState<TState>.ParsedLog log)
    {
        saved = log;
        _raised.Clear();
        _growth = _archived = _archivedBytes = 0;
    }

    bool IsDueForSnapshot(int kept) => RecentCount > (2L * kept) + 64;

    /// <summary>Moves the oldest events to the archive if the state holds too many. The next save folds them into the snapshot.</summary>
    void Archive()
    {
        var kept = Math.Min(grain.KeptEvents, RecentEvents);
        if (!IsDueForSnapshot(kept) && RecentSize <= 2 * RecentBytes) return;
        var archive = new EventArchive(grain);
        var last = LastArchived + (ulong)RecentCount;
        var expired = last - Math.Min(last, (ulong)grain.KeptEvents);
        foreach (var oldest in Recent)
        {
            if ((RecentCount <= kept && RecentSize <= RecentBytes) || _archivedBytes >= ArchivedBytesPerTurn) break;
            var bytes = oldest.CalculateSize();
            archive.Add(LastArchived + 1, oldest, expired);
            _archived++;
            _growth -= bytes;
            if (LastArchived > expired) _archivedBytes += OverheadBytes + bytes;
        }
    }
}
