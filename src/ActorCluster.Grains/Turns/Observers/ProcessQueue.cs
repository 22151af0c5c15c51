using ActorCluster.Calls.Observers;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Turns;

/// <summary>The notifications that one process has not acknowledged yet. Its hub's lock guards it.</summary>
sealed class ProcessQueue(ulong id, NotificationBudget budget, Action<Action> schedule)
{
    /// <summary>Stands for a gap in a queue, so that the process acknowledges it like a notification.</summary>
    static readonly ObserverNotification Gap = new();

    TaskCompletionSource? _waiting;

    public NotificationQueue Notifications { get; } = new(budget);

    /// <summary>Gets whether the node had declared the process gone before it created this queue.</summary>
    public bool WasGone { get; init; }

    /// <summary>Gets or sets the number of ticks since the last poll.</summary>
    public int SilentTicks { get; set; }

    /// <summary>Gets or sets the number of ticks after which the process is notified of a gap, or 0.</summary>
    public int TicksUntilGap { get; set; }

    /// <summary>Has the process learn of a gap, and returns the number of notifications that were dropped to make room.</summary>
    public int MarkGap()
    {
        Wake();
        return Notifications.Enqueue(Gap);
    }

    /// <summary>Removes what a poll acknowledges, and returns a task that completes when the poll should get its response.</summary>
    public Task Accept(ObserverPoll poll)
    {
        Wake();
        SilentTicks = 0;
        if (poll.Queue != id) return Task.CompletedTask;
        while (Notifications.First < poll.Next && Notifications.Items.Count > 0) Notifications.Dequeue();
        return Notifications.Items.Count > 0 ? Task.CompletedTask : (_waiting = new()).Task;
    }

    /// <summary>Lets the waiting poll continue, outside the hub's lock.</summary>
    public void Wake()
    {
        if (Interlocked.Exchange(ref _waiting, null) is { } waiting) schedule(waiting.SetResult);
    }

    /// <summary>Returns the oldest notifications. They stay queued, in case the response is lost.</summary>
    public ObserverBatch BatchFor(ObserverPoll poll)
    {
        var followsGap = poll.Queue == id ? poll.Next < Notifications.First : poll.Queue != 0 || WasGone || Notifications.First > 0;
        var (batch, bytes) = (new ObserverBatch { Queue = id, Next = Notifications.First, FollowsGap = followsGap }, 0);
        foreach (var notification in Notifications.Items)
        {
            if (ReferenceEquals(notification, Gap)) batch.FollowsGap = true;
            else batch.Notifications.Add(notification);
            batch.Next++;
            if ((bytes += NotificationQueue.SizeOf(notification)) >= ObserverLimits.BatchBytes) break;
        }

        return batch;
    }
}
