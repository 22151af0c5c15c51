using ActorCluster.Grains.Execution;

namespace ActorCluster.Simulation.Grains;

/// <summary>The crash record of a simulated node, which outlives its processes.</summary>
sealed class SimCrashRecord : ICrashRecord
{
    const int PageLength = 512;

    /// <summary>Every restart copies the record, which is almost empty, so only the pages that were written exist.</summary>
    readonly ulong[]?[] _pages = new ulong[]?[(ICrashRecord.Length + PageLength - 1) / PageLength];

    public ulong this[int position]
    {
        get => _pages[position / PageLength]?[position % PageLength] ?? 0;
        set => (_pages[position / PageLength] ??= new ulong[PageLength])[position % PageLength] = value;
    }

    /// <summary>Returns the record of the next process. The actors of a killed one still run their cleanup, which a real crash prevents.</summary>
    public SimCrashRecord Copy()
    {
        var copy = new SimCrashRecord();
        foreach (var (index, page) in _pages.Index()) copy._pages[index] = page?.ToArray();
        return copy;
    }
}
