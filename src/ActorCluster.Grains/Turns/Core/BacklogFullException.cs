using ActorCluster.Protocol;

namespace ActorCluster.Grains;

/// <summary>A built-in grain cannot accept a call before it has passed on earlier ones. Its caller gets <c>Overloaded</c> and retries.</summary>
/// <param name="message">The reason.</param>
/// <param name="receivers">The kinds that it waits for, by which a sender recognizes a cycle.</param>
sealed class BacklogFullException(string message, IReadOnlyList<string> receivers) : Exception(message)
{
    public Failure ToFailure() => new(Failures.NotExecuted(ErrorCode.Overloaded, Message)) { FullBacklogs = { receivers } };
}
