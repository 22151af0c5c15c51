using Proto.Mailbox;

namespace ActorCluster.Raft.Replicas;

/// <summary>
/// Schedules when the actor processes the core's output: after the messages currently in the mailbox, or earlier if they carry a large payload.
/// </summary>
sealed class NextFlush(ReplicaContext surroundings, IMailboxQueue mailbox)
{
    bool _isPosted;
    long _takenBytes;

    /// <summary>
    /// Gets a value that indicates whether the actor must flush now. The log cannot account for entries that the core has accepted but not yet
    /// submitted, so many groups that each accept a large payload in one turn would together exceed all of the log's limits.
    /// </summary>
    public bool IsOverdue => _takenBytes >= RaftLimits.TakenBytes;

    /// <summary>Gets a value that indicates whether a posted flush would be the next message, so that the actor can flush without it.</summary>
    public bool WouldBeNext => !_isPosted && !mailbox.HasMessages;

    public void Post()
    {
        if (_isPosted) return;
        _isPosted = true;
        surroundings.SendSelf(Flush.Instance);
    }

    /// <summary>
    /// Works like <see cref="Post"/>, but lets other runnable actors go first. An actor whose mailbox never empties would otherwise keep its thread.
    /// </summary>
    public void PostBehindOthers()
    {
        if (_isPosted) return;
        _isPosted = true;
        ThreadPool.UnsafeQueueUserWorkItem(static actor => actor.SendSelf(Flush.Instance), surroundings, preferLocal: false);
    }

    /// <summary>Records the payload bytes that the core has accepted.</summary>
    public void Add(int takenBytes) => _takenBytes += takenBytes;

    /// <summary>Resets the counters when a flush starts.</summary>
    public void Begin() => (_isPosted, _takenBytes) = (false, 0);
}
