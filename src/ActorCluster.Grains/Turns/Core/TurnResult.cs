using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>The result of a turn, before anything is committed.</summary>
/// <param name="Failure">The reason why the turn could not run, or the handler's exception. If it is set, nothing is proposed.</param>
/// <param name="Reply">The reply, if the turn ran and the reply is a protobuf message.</param>
/// <param name="ReplyBytes">The serialized reply.</param>
/// <param name="NewState">The new state, or null if the state did not change.</param>
sealed record TurnResult(Failure? Failure, IMessage? Reply, ByteString ReplyBytes, ByteString? NewState)
{
    /// <summary>The type of the reply, as it is reported to the caller.</summary>
    internal string ReplyType { get; init; } = "";

    /// <summary>The bytes to store instead of <see cref="NewState"/>, if the kind is kept in an earlier version.</summary>
    internal ByteString? RevertedState { get; init; }

    /// <summary>The effects that commit atomically with the new state, or null.</summary>
    internal TurnEffects? Effects { get; init; }

    /// <summary>The collections that the turn leaves, or null if it has not changed them. <see cref="Effects"/> has the changes.</summary>
    internal CollectionBasis? Collections { get; init; }

    /// <summary>The values of the kind's indexes, if the turn writes a state or creates the grain.</summary>
    internal ByteString? IndexValues { get; init; }

    /// <summary>The calls of observers, which are sent after the commit or the confirmation, or null.</summary>
    internal TurnNotifications? Notifications { get; init; }

    /// <summary>The exception that failed the turn, for the log and the trace.</summary>
    internal Exception? Error { get; init; }

    /// <summary>Whether neither the turn nor any request that its handler made has changed anything.</summary>
    internal bool WroteNothing { get; init; }

    /// <summary>Whether the turn must be committed.</summary>
    internal bool ChangesSomething => NewState is not null || Effects is not null;

    /// <summary>The result of a turn without a reply and without changes.</summary>
    internal static TurnResult Nothing { get; } = new(null, null, ByteString.Empty, null);

    internal static TurnResult Of(Failure failure) => new(failure, null, ByteString.Empty, null);
}
