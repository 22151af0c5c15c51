namespace EdgeAgent.Sync;

/// <summary>Computes exponential retry delays. The delays have jitter, because other nodes lose the same control plane at the same time.</summary>
public sealed record Backoff(TimeSpan First, TimeSpan Longest)
{
    public static Backoff Default { get; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(60));

    /// <param name="failures">The number of failures so far, at least 1.</param>
    /// <param name="chance">A random number from 0 to 1.</param>
    public TimeSpan Wait(int failures, double chance)
    {
        var most = Longest / First > Math.Pow(2, failures - 1) ? First * Math.Pow(2, failures - 1) : Longest;
        return First + ((most - First) * (0.5 + (chance / 2)));
    }
}
