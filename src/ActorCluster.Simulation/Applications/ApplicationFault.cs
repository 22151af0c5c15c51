namespace ActorCluster.Simulation.Applications;

/// <summary>What can happen to the application nodes of a simulation.</summary>
enum ApplicationFault
{
    /// <summary>A node ends abruptly, and another starts later.</summary>
    Kill,

    /// <summary>All nodes end together, so that there is none for a while.</summary>
    KillAll,

    /// <summary>A node stops running, often for longer than its storage nodes wait.</summary>
    Pause,

    /// <summary>The messages between a node and one or all storage nodes are lost, in one direction or in both.</summary>
    Cut,

    /// <summary>A node stops gracefully, and another starts.</summary>
    Replace,
}
