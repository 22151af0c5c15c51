namespace ActorCluster.Grains.Actors;

/// <summary>
/// Reports that a message or a reminder became a dead letter because its handler kept failing. It is published on the event stream of the node that
/// leads the sender's partition.
/// </summary>
/// <param name="Kind">The kind of the receiving grain.</param>
/// <param name="Identity">The identity of the receiving grain.</param>
/// <param name="MessageType">The method, or the type of the message.</param>
/// <param name="Sender">The sending grain, as <c>{kind}/{identity}</c>. For a reminder, it is the grain itself.</param>
/// <param name="Reason">The text of the last failure.</param>
/// <param name="IsSenderTold">Whether the sender gets an <c>Undelivered</c> message.</param>
public sealed record GrainMessageGivenUp(string Kind, string Identity, string MessageType, string Sender, string Reason, bool IsSenderTold)
{
    /// <summary>Gets the id of the dead letter.</summary>
    public string DeadLetterId { get; init; } = "";
}
