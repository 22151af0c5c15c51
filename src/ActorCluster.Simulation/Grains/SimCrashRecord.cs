using ActorCluster.Grains.Execution;

namespace ActorCluster.Simulation.Grains;

/// <summary>The crash record of a simulated node, which outlives its processes.</summary>
sealed class SimCrashRecord : ICrashRecord
{
    readonly ulong[] _numbers = new ulong[ICrashRecord.Length];

    public ulong this[int position]
    {
        get => _numbers[position];
        set => _numbers[position] = value;
    }

    /// <summary>Returns the record of the next process. The actors of a killed one still run their cleanup, which a real crash prevents.</summary>
    public SimCrashRecord Copy()
    {
        var copy = new SimCrashRecord();
        _numbers.CopyTo(copy._numbers, 0);
        return copy;
    }
}
