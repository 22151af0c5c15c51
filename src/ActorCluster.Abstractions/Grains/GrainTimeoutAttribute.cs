namespace ActorCluster;

/// <summary>
/// Sets how long a grain method, a handler or a lifecycle method may run, counted from its start. On a method of a grain interface, it also
/// replaces the request timeout of .NET callers.
/// </summary>
/// <param name="seconds">The timeout in seconds. It must be above 0 and at most one day, or 10 minutes for a transaction.</param>
[AttributeUsage(AttributeTargets.Method)]
public sealed class GrainTimeoutAttribute(double seconds) : Attribute
{
    /// <summary>Gets the timeout.</summary>
    public TimeSpan Timeout => TimeSpan.FromSeconds(seconds);
}
