namespace ActorCluster.Grains.Hosting;

/// <summary>Counts the grains for which a call or a delivery has recently found no node with their code. This class is thread-safe.</summary>
sealed class WaitingGrains(Func<long> nowMs)
{
    /// <summary>A grain counts for longer than an autoscaler's interval, although its caller may have stopped waiting.</summary>
    public const long WindowMs = 30_000;

    public const int Capacity = 10_000;

    readonly Dictionary<(string Kind, int Identity), long> _lastMs = [];

    public void Note(string kind, string identity)
    {
        var key = (kind, (int)Protocol.StableHash.Of(identity));
        lock (_lastMs)
        {
            if (_lastMs.Count < Capacity || _lastMs.ContainsKey(key)) _lastMs[key] = nowMs();
        }
    }

    /// <summary>Returns the number of waiting grains of each kind, and forgets those that no longer count.</summary>
    public List<KeyValuePair<string, int>> Count()
    {
        var oldestMs = nowMs() - WindowMs;
        lock (_lastMs)
        {
            foreach (var (key, lastMs) in _lastMs)
                if (lastMs <= oldestMs) _lastMs.Remove(key);
            return [.. _lastMs.Keys.CountBy(key => key.Kind, StringComparer.Ordinal)];
        }
    }
}
