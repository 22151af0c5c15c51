using ActorCluster.Grains;
using static System.FormattableString;

namespace ActorCluster.Workflows;

/// <summary>
/// The signals that no wait has consumed, by name and then by arrival. They are not part of a run's journal, so they can precede the start and
/// outlast <c>ContinueAsNew</c>.
/// </summary>
sealed class SignalInbox(InstanceState state, DurableDictionary<string, SignalWorkflow> signals)
{
    const int NumberDigits = 19;

    public void Add(SignalWorkflow signal)
    {
        state.SignalBytes += signal.CalculateSize();
        if (++state.Signals > WorkflowLimits.BufferedSignals || state.SignalBytes > WorkflowLimits.BufferedSignalBytes)
        {
            throw new GrainRefusedException(
                $"the workflow has not consumed {state.Signals - 1} signals; the limits are {WorkflowLimits.BufferedSignals} signals "
                + $"and {WorkflowLimits.BufferedSignalBytes} bytes");
        }

        signals.Add(KeyOf(signal.Name, ++state.LastSignal), signal);
    }

    /// <summary>Returns the oldest signal that one of some operations accepts, or null.</summary>
    public Buffered? FindOldest(IEnumerable<Operation> waiting) => state.Signals == 0 ? null : waiting
        .SelectMany(operation => operation.Signals?.AsEnumerable() ?? [])
        .Distinct()
        .Select(accepted => FindOldest(accepted.Key, accepted.Value))
        .OfType<Buffered>()
        .MinBy(found => found.Key[^NumberDigits..], StringComparer.Ordinal);

    public void Remove(Buffered consumed)
    {
        signals.Remove(consumed.Key);
        state.Signals--;
        state.SignalBytes -= consumed.Signal.CalculateSize();
    }

    static string KeyOf(string name, long number) => Invariant($"{name.ToUpperInvariant()}\n{number:D19}");

    /// <summary>Namesakes share a range of keys, because that is where a node of release 0.4.0 searches for them.</summary>
    Buffered? FindOldest(string name, Type type) => signals.Range(KeyOf(name, 0), KeyOf(name, long.MaxValue))
        .Where(row => SignalTypes.Is(row.Value, type))
        .Select(row => new Buffered(row.Key, name, row.Value))
        .FirstOrDefault();

    public sealed record Buffered(string Key, string Name, SignalWorkflow Signal);
}
