using ActorCluster.Grains.Observers;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>Combines consecutive turns of one grain into one log entry. Each turn begins from the result of the last one that succeeded.</summary>
/// <param name="committed">The grain's committed data.</param>
sealed class TurnBatch(GrainBasis committed)
{
    readonly List<BatchedCall> _calls = [];
    ByteString? _state;
    ByteString? _indexValues;
    TurnEffects? _effects;
    TurnNotifications? _notifications;
    long _bytes;

    /// <summary>The data that the next turn begins from.</summary>
    public GrainBasis Basis { get; private set; } = committed;

    /// <summary>The number of turns.</summary>
    public int Count { get; private set; }

    /// <summary>Whether it takes no further turn. The activation ends after a turn that deletes the state.</summary>
    public bool IsFull => _bytes >= GrainLimits.BatchBytes || _effects is { DeleteState: true };

    /// <summary>The sessions of the turns. A turn that failed or changed nothing is included too, because it may be a retry.</summary>
    public IReadOnlyList<BatchedCall> Calls => _calls;

    /// <summary>The changes of all turns, as if they were one turn without a reply.</summary>
    public TurnResult Combined => new(null, null, ByteString.Empty, _state)
    {
        Effects = _effects,
        Collections = Basis.Collections,
        IndexValues = _indexValues,
        Notifications = _notifications,
    };

    /// <summary>Adds a turn that began from <see cref="Basis"/>.</summary>
    public void Add(GrainRequest request, TurnResult turn)
    {
        Add(turn);
        if (request.Session is not { } session) return;
        var call = new BatchedCall { Session = session, RequestHash = request.Hash };
        if (turn.ChangesSomething) call.PartReply = new StoredGrainReply { ReplyType = turn.ReplyType, Reply = turn.ReplyBytes }.ToByteString();
        _calls.Add(call);
    }

    /// <summary>Adds the changes of a turn that began from <see cref="Basis"/>, without a record in a session.</summary>
    public void Add(TurnResult turn)
    {
        Count++;
        _bytes += turn.ReplyBytes.Length + (turn.Effects?.CalculateSize() ?? 0) + (turn.Notifications?.Bytes ?? 0);
        if (turn.Notifications is { } notifications) (_notifications ??= new()).Add(notifications);
        if (!turn.ChangesSomething) return;

        _state = turn.NewState ?? _state;
        _indexValues = turn.IndexValues ?? _indexValues;
        if (turn.Effects is { } effects) (_effects ??= new TurnEffects()).MergeFrom(effects);
        Basis = Basis.After(turn);
    }
}
