namespace ActorCluster.Workflows;

/// <summary>
/// Distinguishes a lack of memory from a fault of a workflow's code or data. A replay would not reproduce it, so the journal must not record it as
/// the outcome of that code.
/// </summary>
static class MemoryShortage
{
    public static bool Caused(Exception error) => error.GetBaseException() is OutOfMemoryException;
}
