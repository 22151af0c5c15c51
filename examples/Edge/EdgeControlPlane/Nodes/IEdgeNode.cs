namespace EdgeControlPlane;

/// <summary>One edge node. The identity is the node's ID.</summary>
public interface IEdgeNode : IGrain
{
    /// <param name="node">The node's details.</param>
    /// <param name="tokenHash">The hash of the token that the node uses from now on.</param>
    Task<NodeInfo> Register(RegisterNode node, string tokenHash);

    /// <returns>The node's details, or null if the node does not exist.</returns>
    [ReadOnly]
    Task<NodeInfo?> Show();

    /// <summary>Returns whether the token is valid for this node.</summary>
    Task<bool> Recognize(string tokenHash);

    /// <summary>
    /// Gives the node a new token. The current token stays valid until the new one is first used, because the response may be lost.
    /// </summary>
    Task ChangeToken(string tokenHash);

    /// <param name="tokenHash">The hash of the token that the node presented.</param>
    /// <param name="beat">The heartbeat.</param>
    /// <param name="revision">The fleet's revision as the caller knows it.</param>
    /// <returns>The reply, or null if the token is not valid for this node.</returns>
    Task<HeartbeatReply?> Heartbeat(string tokenHash, Heartbeat beat, long revision);

    /// <summary>Returns the plan that the node should apply.</summary>
    /// <param name="present">The node's current state, or null to use its state after the last sync.</param>
    Task<SyncPlan> Plan(PresentState? present);

    /// <summary>Records that the node applied its plan or failed to.</summary>
    Task Acknowledge(SyncAck ack);

    /// <summary>Removes the node permanently.</summary>
    /// <returns>Whether the node existed.</returns>
    Task<bool> Remove();

    /// <summary>Checks whether the node has stopped sending heartbeats. The grain's own reminder calls this method.</summary>
    Task Watch();

    /// <summary>Does nothing. Messages that an earlier version sent to this method may still be pending.</summary>
    Task List(NodeInfo? row);

    /// <summary>Adds a sync to the table of syncs.</summary>
    Task Record(SyncRow sync);
}
