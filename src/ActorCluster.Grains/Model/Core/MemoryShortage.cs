using ActorCluster.Protocol;

namespace ActorCluster.Grains.Model;

/// <summary>Distinguishes a lack of memory from invalid data. Another grain may have taken the memory, so a retry can succeed.</summary>
static class MemoryShortage
{
    public static bool Caused(Exception error) => error.GetBaseException() is OutOfMemoryException;

    /// <summary>Returns the failure that callers retry.</summary>
    /// <param name="work">What the node could not do, such as "read the message".</param>
    public static Failure FailureOf(string work) => Failures.NotExecuted(ErrorCode.Overloaded, $"the node has no memory to {work}; retry later");
}
