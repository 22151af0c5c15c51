using ActorCluster.Protocol.Figures;
using ActorCluster.Web.Dashboard.Figures;
using Google.Protobuf.Collections;

namespace ActorCluster.Web.Dashboard;

/// <summary>Computes rates from the counters in one member's consecutive responses. It performs no I/O; the time is an input, in seconds.</summary>
sealed class MemberRates
{
    readonly Dictionary<ulong, double> _entries = [];
    Dictionary<ulong, ulong> _applied = [];
    double _at;

    /// <summary>Gets the member's latest response.</summary>
    public NodeFigures? Latest { get; private set; }

    /// <summary>Gets the time of the latest response.</summary>
    public double At => _at;

    /// <summary>Gets a value that indicates whether two responses have been compared, so that rates are available.</summary>
    public bool IsCompared { get; private set; }

    /// <summary>Gets the number of the last event that the member reported.</summary>
    public ulong LastEvent { get; private set; }

    /// <summary>Gets the requests per second in each of the <see cref="TimeBuckets"/>.</summary>
    public double[] Reads { get; } = new double[TimeBuckets.Count];

    /// <inheritdoc cref="Reads"/>
    public double[] Writes { get; } = new double[TimeBuckets.Count];

    /// <summary>Gets the grain calls per second in each of the <see cref="TimeBuckets"/>.</summary>
    public double[] Calls { get; } = new double[TimeBuckets.Count];

    /// <summary>Returns the entries per second that the member's replica of a group applies.</summary>
    public double EntriesOf(ulong group) => _entries.GetValueOrDefault(group);

    public void Take(NodeFigures now, double at)
    {
        if (now.Events.Count > 0) LastEvent = now.Events[^1].Number;
        var seconds = Math.Max(at - _at, 0.001);
        var before = Latest?.MeasuringSince == now.MeasuringSince ? Latest : null; // otherwise it has just started counting
        IsCompared = before is not null;
        Compare(now.Reads, before?.Reads, Reads, seconds);
        Compare(now.Writes, before?.Writes, Writes, seconds);
        Compare(now.Calls, before?.Calls, Calls, seconds);

        var applied = new Dictionary<ulong, ulong>(now.Replicas.Count);
        _entries.Clear();
        foreach (var replica in now.Replicas)
        {
            applied[replica.Group] = replica.AppliedEntries;
            if (_applied.TryGetValue(replica.Group, out var old)) _entries[replica.Group] = Rate(old, replica.AppliedEntries, seconds);
        }

        (_applied, Latest, _at) = (applied, now, at);
    }

    static void Compare(RepeatedField<ulong> now, RepeatedField<ulong>? before, double[] rates, double seconds)
    {
        for (var i = 0; i < rates.Length; i++)
            rates[i] = before is null || i >= now.Count || i >= before.Count ? 0 : Rate(before[i], now[i], seconds);
    }

    static double Rate(ulong before, ulong now, double seconds) => now > before ? (now - before) / seconds : 0;
}
