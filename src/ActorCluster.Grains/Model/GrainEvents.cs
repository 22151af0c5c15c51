namespace ActorCluster.Grains.Actors;

/// <summary>Identifies a lifecycle event of a virtual actor on this node.</summary>
public enum GrainEventKind
{
    /// <summary>The virtual actor was activated and has no state yet.</summary>
    Activated,

    /// <summary>The virtual actor was activated from the state of an earlier activation.</summary>
    Reactivated,

    /// <summary>The virtual actor could not be activated.</summary>
    ActivationFailed,

    /// <summary>The virtual actor was unloaded because it was idle.</summary>
    Passivated,

    /// <summary>
    /// The activation ended because this node no longer leads its partition or was removed from the cluster, a commit was lost, or the actor stopped
    /// itself.
    /// </summary>
    Deactivated,
}

/// <summary>A lifecycle event of a virtual actor, published on the actor system's event stream.</summary>
/// <param name="What">The type of the event.</param>
/// <param name="Kind">The kind of the virtual actor.</param>
/// <param name="Identity">The identity of the virtual actor.</param>
/// <param name="Epoch">The epoch of the activation.</param>
/// <param name="Reason">A human-readable reason.</param>
public sealed record GrainEvent(GrainEventKind What, string Kind, string Identity, Epoch Epoch, string Reason);
