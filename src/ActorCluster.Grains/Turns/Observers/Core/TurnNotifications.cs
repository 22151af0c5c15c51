namespace ActorCluster.Grains.Turns;

/// <summary>The notifications and the background work of a turn. They are not part of its log entry, and are dropped if it fails.</summary>
sealed class TurnNotifications
{
    readonly List<Action<bool>> _sends = [];

    /// <summary>Gets the total size of the notifications.</summary>
    public int Bytes { get; private set; }

    /// <summary>Adds a function that sends a notification if its argument is true, and otherwise reports its loss.</summary>
    public void Add(Action<bool> send, int bytes)
    {
        _sends.Add(send);
        Bytes += bytes;
    }

    /// <summary>Adds the notifications of a later turn that commits in the same entry.</summary>
    public void Add(TurnNotifications later) => Add(later.End, later.Bytes);

    /// <summary>Returns a function that removes all later notifications.</summary>
    public Action Savepoint()
    {
        var count = _sends.Count;
        var bytes = Bytes;
        return () =>
        {
            _sends.RemoveRange(count, _sends.Count - count);
            Bytes = bytes;
        };
    }

    /// <summary>Sends the notifications after the turn has been committed or confirmed. It never blocks and runs no application code.</summary>
    public void Release() => End(isCommitted: true);

    /// <summary>Reports a gap to the observers instead, because it is unknown whether the turn has committed.</summary>
    public void ReportLoss() => End(isCommitted: false);

    void End(bool isCommitted)
    {
        foreach (var send in _sends) send(isCommitted);
        _sends.Clear();
    }
}
