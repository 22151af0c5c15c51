namespace ActorCluster.Grains;

/// <summary>The reason why an activation ended.</summary>
public enum DeactivationReason
{
    /// <summary>The grain was idle.</summary>
    Idle,

    /// <summary>The node no longer leads the grain's partition. Another node leads it or will do so.</summary>
    LeadershipLost,

    /// <summary>The node is stopping.</summary>
    NodeStopping,

    /// <summary>The node was removed from the cluster.</summary>
    NodeRemoved,

    /// <summary>A turn could not be committed, a handler ran for too long, or another activation superseded this one.</summary>
    Failed,

    /// <summary>The grain deleted its state.</summary>
    StateDeleted,

    /// <summary>An operator deactivated or repaired the grain.</summary>
    Operator,

    /// <summary>A call needs code that this node lacks, so the grain moves to a node that has it.</summary>
    Moved,

    /// <summary>The grain called <c>DeactivateOnIdle</c>.</summary>
    Requested,

    /// <summary>An operator erased the grain, so its state must not be copied elsewhere.</summary>
    Erased,
}
