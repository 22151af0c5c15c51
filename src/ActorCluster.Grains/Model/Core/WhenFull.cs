namespace ActorCluster.Grains;

/// <summary>Specifies what an activation does when a message arrives and its queue is full.</summary>
public enum WhenFull
{
    /// <summary>The new message is rejected as <c>Overloaded</c>.</summary>
    Reject,

    /// <summary>
    /// The new message is queued, and the oldest queued message fails as <c>Refused</c> without running. Use this for messages that newer ones
    /// supersede, such as positions and prices.
    /// </summary>
    DropOldest,
}
