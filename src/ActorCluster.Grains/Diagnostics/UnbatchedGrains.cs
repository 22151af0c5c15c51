using ActorCluster.Protocol.Figures;

namespace ActorCluster.Grains.Diagnostics;

/// <summary>Remembers why the calls of a kind's busy grains have recently committed one by one. This class is thread-safe.</summary>
sealed class UnbatchedGrains(TimeProvider time)
{
    const int Capacity = 32;

    static readonly TimeSpan Retention = TimeSpan.FromSeconds(30);

    readonly Dictionary<string, (string Method, string Reason, long At)> _latest = new(StringComparer.Ordinal);

    public void Record(string identity, string method, string reason)
    {
        lock (_latest)
        {
            _latest[identity] = (method, reason, time.GetTimestamp());
            if (_latest.Count > Capacity) _latest.Remove(_latest.MinBy(entry => entry.Value.At).Key);
        }
    }

    public UnbatchedGrain[] Report(string kind)
    {
        lock (_latest)
        {
            return
            [
                .. from entry in _latest
                   where time.GetElapsedTime(entry.Value.At) < Retention
                   select new UnbatchedGrain { Kind = kind, Identity = entry.Key, Method = entry.Value.Method, Reason = entry.Value.Reason },
            ];
        }
    }
}
