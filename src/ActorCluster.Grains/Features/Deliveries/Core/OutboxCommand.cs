using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>A request that the leader's shell sends for the outbox.</summary>
/// <param name="Partition">The receiving partition.</param>
abstract record OutboxCommand(uint Partition)
{
    /// <summary>Gets the channel to the receiving partition (<see cref="PendingMessage.Channel"/>).</summary>
    public uint Channel { get; init; }

    /// <summary>Requests the id of the channel's session.</summary>
    /// <param name="Partition">The receiving partition.</param>
    /// <param name="Key">Any key of that partition.</param>
    public sealed record Open(uint Partition, string Key) : OutboxCommand(Partition);

    /// <summary>Delivers a message to its receiver.</summary>
    /// <param name="Partition">The receiving partition.</param>
    /// <param name="Message">The message.</param>
    /// <param name="Session">Its sequence number.</param>
    /// <param name="IsRepeat">Whether it may have taken effect already, so that the receiver checks before it runs the handler.</param>
    public sealed record Deliver(uint Partition, PendingMessage Message, SessionRef Session, bool IsRepeat) : OutboxCommand(Partition)
    {
        /// <summary>Gets whether the previous attempt timed out. This one then waits long enough to learn whether the handler hangs.</summary>
        public bool OutwaitsHandler { get; init; }

        /// <summary>Gets the failed attempts, which identify the run that this one continues, or null.</summary>
        public DeliveryAttempts? Attempts { get; init; }

        /// <summary>Gets the next messages of the same line, which travel in the same request.</summary>
        public IReadOnlyList<Deliver> Followers { get; init; } = [];
    }

    /// <summary>Closes a sequence number, so that the message can no longer take effect under it.</summary>
    public sealed record Close(uint Partition, PendingMessage Message, SessionRef Session) : OutboxCommand(Partition);
}

/// <summary>What became of the followers of a delivery.</summary>
/// <param name="Taken">How many of them have taken effect.</param>
/// <param name="Failure">The failure of the next one, if it counts as an attempt.</param>
/// <param name="MayBeTaken">Whether the others may have taken effect too.</param>
readonly record struct FollowerOutcome(int Taken, Protocol.Failure? Failure, bool MayBeTaken);
