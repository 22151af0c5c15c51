using ActorCluster.Protocol;

namespace ActorCluster.Raft.Storage;

/// <summary>The group actors' interface to the node's log. An actor submits a write and is notified when it is durable.</summary>
interface ILogWriter
{
    /// <summary>
    /// Queues a write. The writes of one group become durable in the order of submission. <paramref name="onDurable"/> runs on the writer's thread
    /// after the sync that covers the write, and must do nothing but post a message.
    /// </summary>
    void Submit(LogWrite write, Action onDurable);

    /// <summary>Runs <see cref="INodeLog.TryPurge"/> on the writer's thread. It has one caller at a time, and never ends if the log stops.</summary>
    Task<bool> TryPurgeAsync(IReadOnlySet<GroupId> current) => Task.FromResult(false);

    /// <summary>
    /// Gets a task that faults with the error when the log fails and the node must stop. After that, no write is ever reported as durable.
    /// </summary>
    Task Failed { get; }

    /// <summary>
    /// Gets a value that indicates whether more is queued than the disk can write in a reasonable time. While it is true, proposals are rejected
    /// (<c>Overloaded</c>), but votes, acknowledgments and in-flight entries are still written. This property is thread-safe.
    /// </summary>
    bool IsCongested => false;

    /// <summary>
    /// Gets a value that indicates whether the queue is so long that followers must also stop accepting entries. A follower then drops an append as
    /// if the network had lost it, and the leader resends it. Without this limit, a hung disk would let the queue grow with every group (guarantee
    /// G9).
    /// </summary>
    bool IsFull => false;

    /// <summary>
    /// Gets how long writes have waited without any progress of the log, or zero if none are waiting. This detects a hung disk, but not one that is
    /// merely slow. This property is thread-safe and never blocks.
    /// </summary>
    TimeSpan StalledFor => TimeSpan.Zero;

    /// <summary>
    /// Gets a value that indicates whether the disk is full. No proposals are accepted until space is available again. Elections, reads and in-flight
    /// writes continue, using reserved space. This property is thread-safe.
    /// </summary>
    bool IsShortOfSpace => false;

    /// <summary>
    /// Occurs on the writer's thread when a group should take a snapshot because its entries keep the log large (see
    /// <see cref="INodeLog.TakeLaggards"/>). A handler must do nothing but post a message.
    /// </summary>
    event Action<GroupId>? SnapshotWanted
    {
        add { }
        remove { }
    }

    /// <summary>
    /// Gets a value that indicates whether the disk is full and half of the reserved space is used, in which case followers also stop accepting
    /// commands. This property is thread-safe.
    /// </summary>
    bool IsNearlyOutOfSpace => false;
}
