namespace ActorCluster.Grains.Execution;

/// <summary>Numbers that outlive a crash of the process, but need not outlive its machine. It is safe to use from any thread.</summary>
interface ICrashRecord
{
    /// <summary>The number of positions, each of which is 0 in a new record.</summary>
    const int Length = 24 * 1024;

    ulong this[int position] { get; set; }
}
