using System.Globalization;
using System.Text;

namespace ActorCluster.Simulation;

/// <summary>
/// The trace of a run. It keeps a hash of all events, which must be the same for two runs with the same seed, and the most recent events for a
/// failure report.
/// </summary>
sealed class SimTrace
{
    const int Kept = 2048;
    readonly SimEvent[] _latest = new SimEvent[Kept];

    /// <summary>Gets the hash of all events so far.</summary>
    public ulong Hash { get; private set; } = 14695981039346656037;

    /// <summary>Gets the number of events so far.</summary>
    public long Count { get; private set; }

    /// <summary>Gets or sets a listener that receives every event as it happens, or null. A replay uses it to write the full trace.</summary>
    public Action<SimEvent>? Listener { get; set; }

    public void Add(in SimEvent simEvent)
    {
        Mix((ulong)simEvent.AtMicros);
        foreach (var c in simEvent.Kind) Mix(c);
        Mix(simEvent.Node);
        Mix(simEvent.Group);
        Mix(simEvent.A);
        Mix(simEvent.B);
        Mix(simEvent.C);
        _latest[Count++ % Kept] = simEvent;
        Listener?.Invoke(simEvent);
    }

    /// <summary>Returns the most recent events, oldest first, one per line.</summary>
    public string Tail(int lines)
    {
        var text = new StringBuilder();
        var from = Math.Max(0, Count - Math.Min(lines, Kept));
        for (var i = from; i < Count; i++) text.AppendLine(_latest[i % Kept].ToString());
        return text.ToString();
    }

    void Mix(ulong value)
    {
        Hash = (Hash ^ value) * 0x9e3779b97f4a7c15;
        Hash ^= Hash >> 32;
    }
}

/// <summary>One event of a run. The meaning of A, B and C depends on the kind, whose text names them, as in "append index term count".</summary>
readonly record struct SimEvent(long AtMicros, string Kind, ulong Node, ulong Group, ulong A, ulong B, ulong C)
{
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{AtMicros / 1000.0,12:F3} ms  node {Node} group {Group}  {Kind}: {A} {B} {C}");
}
