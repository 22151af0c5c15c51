using ActorCluster.Protocol;

namespace ActorCluster.Grains.Turns;

/// <summary>A turn cannot run now, for example because a topic is full. Its caller gets <c>Overloaded</c> and retries.</summary>
/// <param name="message">The reason.</param>
/// <param name="receivers">The kinds that it waits for, by which a sender recognizes a cycle.</param>
sealed class RetryLaterException(string message, IReadOnlyList<string> receivers) : Exception(message)
{
    public Failure ToFailure() => new(Failures.NotExecuted(ErrorCode.Overloaded, Message)) { FullBacklogs = { receivers } };
}
