using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Observers;

/// <summary>The memory that several queues share. Their owner serializes all access to it and to them.</summary>
sealed class NotificationBudget
{
    /// <summary>Gets the queues that are not empty.</summary>
    public HashSet<NotificationQueue> Queues { get; } = [];

    public long Bytes { get; set; }
}

/// <summary>A queue of consecutively numbered notifications that drops the oldest ones when it is full.</summary>
sealed class NotificationQueue(NotificationBudget budget)
{
    /// <summary>The capacity above which an empty queue releases its array.</summary>
    const int KeptCapacity = 64;

    readonly Queue<ObserverNotification> _items = new();
    long _bytes;

    /// <summary>Gets the number of the oldest notification. A reader that expects a lower one has missed some.</summary>
    public ulong First { get; private set; }

    public IReadOnlyCollection<ObserverNotification> Items => _items;

    public static int SizeOf(ObserverNotification notification) => ObserverLimits.OverheadBytes + notification.Arguments.Length;

    /// <summary>Adds a notification. If the budget is exhausted, the largest queue is halved, so that slow readers do not harm the others.</summary>
    /// <returns>The number of notifications that were dropped from any queue.</returns>
    public int Enqueue(ObserverNotification notification)
    {
        if (_items.Count == 0) budget.Queues.Add(this);
        _items.Enqueue(notification);
        Account(SizeOf(notification));
        var dropped = TrimTo(ObserverLimits.QueueBytes);
        while (budget.Bytes > ObserverLimits.TotalBytes && budget.Queues.MaxBy(queue => queue._bytes) is { } largest)
            dropped += largest.TrimTo(largest._bytes / 2);
        return dropped;
    }

    /// <summary>Removes the oldest notification, or returns null.</summary>
    public ObserverNotification? Dequeue()
    {
        if (!_items.TryDequeue(out var notification)) return null;
        First++;
        Account(-SizeOf(notification));
        if (_items.Count > 0) return notification;
        budget.Queues.Remove(this);
        if (_items.Capacity > KeptCapacity) _items.TrimExcess();
        return notification;
    }

    /// <summary>Drops the oldest notifications until the rest fit into a size, and returns how many it dropped.</summary>
    public int TrimTo(long bytes)
    {
        var before = _items.Count;
        while (_bytes > bytes) Dequeue();
        return before - _items.Count;
    }

    void Account(int bytes)
    {
        _bytes += bytes;
        budget.Bytes += bytes;
    }
}
