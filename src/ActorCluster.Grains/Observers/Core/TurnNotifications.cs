namespace ActorCluster.Grains.Observers;

/// <summary>The notifications that a turn has made. They are not part of its log entry, and are dropped unless it succeeds.</summary>
sealed class TurnNotifications
{
    readonly List<Action> _sends = [];

    /// <summary>Gets the total size of the notifications.</summary>
    public int Bytes { get; private set; }

    public void Add(Action send, int bytes)
    {
        _sends.Add(send);
        Bytes += bytes;
    }

    /// <summary>Adds the notifications of a later turn that commits in the same entry.</summary>
    public void Add(TurnNotifications later) => Add(later.Release, later.Bytes);

    /// <summary>Sends the notifications after the turn has been committed or confirmed. It never blocks and runs no application code.</summary>
    public void Release()
    {
        foreach (var send in _sends) send();
        _sends.Clear();
    }
}
