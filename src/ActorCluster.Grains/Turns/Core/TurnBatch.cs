using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>Combines consecutive turns of one grain into one log entry. Each turn begins from the result of the last one that succeeded.</summary>
/// <param name="committed">The grain's committed data.</param>
sealed class TurnBatch(GrainBasis committed)
{
    ByteString? _state;
    ByteString? _reverted;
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

    /// <summary>The changes of all turns, as if they were one turn without a reply.</summary>
    public TurnResult Combined => new(null, null, ByteString.Empty, _state)
    {
        RevertedState = _reverted,
        Effects = _effects,
        Collections = Basis.Collections,
        IndexValues = _indexValues,
        Notifications = _notifications,
    };

    /// <summary>Adds the changes of a turn that began from <see cref="Basis"/>.</summary>
    public void Add(TurnResult turn)
    {
        Count++;
        _bytes += turn.Failure?.CalculateSize() ?? turn.ReplyBytes.Length;
        _bytes += (turn.Effects?.CalculateSize() ?? 0) + (turn.Notifications?.Bytes ?? 0);
        if (turn.Notifications is { } notifications) (_notifications ??= new()).Add(notifications);
        if (!turn.ChangesSomething) return;

        _state = turn.NewState ?? _state;
        _reverted = turn.RevertedState ?? _reverted;
        _indexValues = turn.IndexValues ?? _indexValues;
        if (turn.Effects is { } effects) (_effects ??= new TurnEffects()).MergeFrom(effects);
        Basis = Basis.After(turn);
    }
}
