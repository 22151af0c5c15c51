using System.Globalization;
using ActorCluster.Grains;
using static System.FormattableString;

namespace ActorCluster.Workflows;

/// <summary>
/// The signals that no wait has consumed, by name, key and arrival. They are not part of a run's journal, so they can precede the start and
/// outlast <c>ContinueAsNew</c>.
/// </summary>
sealed class SignalInbox(WorkflowGrain grain, DurableDictionary<string, SignalWorkflow> signals)
{
    const int NumberDigits = 19;

    InstanceState State => grain.State;

    public void Add(SignalWorkflow signal)
    {
        State.SignalBytes += signal.CalculateSize();
        if (++State.Signals > WorkflowLimits.BufferedSignals || State.SignalBytes > WorkflowLimits.BufferedSignalBytes)
        {
            throw grain.Conflict(
                $"has not consumed {State.Signals - 1} signals; the limits are {WorkflowLimits.BufferedSignals} signals "
                + $"and {WorkflowLimits.BufferedSignalBytes} bytes");
        }

        signals.Add(KeyOf(signal.Name, signal.Key, ++State.LastSignal), signal);
    }

    /// <summary>Returns the oldest signal that one of some operations accepts, or null.</summary>
    public Buffered? FindOldest(IEnumerable<Operation> waiting) => State.Signals == 0 ? null : waiting
        .SelectMany(operation => operation.Signals?.Select(accepted => (Name: accepted.Key, Type: accepted.Value, operation.Key)) ?? [])
        .Distinct()
        .Select(accepted => FindOldest(accepted.Name, accepted.Key, accepted.Type))
        .OfType<Buffered>()
        .MinBy(found => found.Number);

    public IEnumerable<Buffered> All() => signals.Select(row => new Buffered(row.Key, row.Value.Name, row.Value));

    public void Clear() => signals.Clear();

    public void Remove(Buffered consumed)
    {
        signals.Remove(consumed.Row);
        State.Signals--;
        State.SignalBytes -= consumed.Signal.CalculateSize();
    }

    /// <summary>A signal's key can be longer than a row's, so the row has its hash.</summary>
    static string KeyOf(string name, string key, long number) => key.Length == 0
        ? Invariant($"{name.ToUpperInvariant()}\n{number:D19}")
        : Invariant($"{name.ToUpperInvariant()}\t{StableIds.Of(key, "", 0):N}\n{number:D19}");

    /// <summary>Namesakes share a range of keys, because release 0.4.0 has stored them there.</summary>
    Buffered? FindOldest(string name, string key, Type type) => signals.Range(KeyOf(name, key, 0), KeyOf(name, key, long.MaxValue))
        .Where(row => SignalTypes.Is(row.Value, type))
        .Select(row => new Buffered(row.Key, name, row.Value))
        .FirstOrDefault();

    public sealed record Buffered(string Row, string Name, SignalWorkflow Signal)
    {
        public long Number => long.Parse(Row.AsSpan()[^NumberDigits..], CultureInfo.InvariantCulture);

        public BufferedSignal ToMessage() =>
            new() { Number = Number, Name = Name, Key = Signal.Key, Value = SignalTypes.JsonOf(Signal), TimeMs = Signal.TimeMs };
    }
}
