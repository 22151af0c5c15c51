namespace ActorCluster.Raft.Replicas;

/// <summary>The operation that a replica is performing on its part of the snapshot store. Only one operation runs at a time.</summary>
enum SnapshotStep
{
    /// <summary>No operation is in progress.</summary>
    Idle,

    /// <summary>The local state is being written to the store. The next step is <see cref="Marking"/>.</summary>
    Taking,

    /// <summary>The marker of the local snapshot is being written to the node's log.</summary>
    Marking,

    /// <summary>
    /// A leader's snapshot is being written to the store. The next step is <see cref="Installing"/>, or Idle if the snapshot is no longer needed.
    /// </summary>
    Receiving,

    /// <summary>
    /// The core has the leader's snapshot, and the next flush starts <see cref="Restoring"/>. Until then, no newer snapshot may replace its file.
    /// </summary>
    Installing,

    /// <summary>The leader's snapshot is being read into a new state. Meanwhile, the old state serves reads up to its own applied index.</summary>
    Restoring,

    /// <summary>A state that differs from the majority's is being written to the store.</summary>
    KeepingEvidence,
}
