namespace ActorCluster.Grains.Turns;

/// <summary>Limits the memory of the deserialized states and the remote rows that a node keeps between turns.</summary>
interface ILiveStateBudget
{
    /// <summary>Notes that a cache is in use. If it does not fit, this releases it and returns false.</summary>
    /// <param name="cache">The cache.</param>
    /// <param name="bytes">The size of its data, as that is stored.</param>
    bool TryKeep(BudgetedCache cache, int bytes);
}

/// <summary>Data that a grain keeps between turns, and can get again.</summary>
abstract class BudgetedCache
{
    /// <summary>The bytes that the budget has reserved for it.</summary>
    public int ReservedBytes { get; set; }

    /// <summary>Whether it was used since the budget last looked for idle caches.</summary>
    public bool IsInUse { get; set; }

    /// <summary>Drops the data. Any thread may call this method at any time.</summary>
    public abstract void Release();
}
