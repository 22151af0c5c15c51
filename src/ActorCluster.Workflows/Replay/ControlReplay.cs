namespace ActorCluster.Workflows;

/// <summary>
/// A second execution of the same entries, in which no step runs. It shows which changes are the workflow code's own. It starts only when the data of
/// a running attempt changes while that code runs, and applies each entry once.
/// </summary>
sealed class ControlReplay(Func<Execution> start)
{
    readonly Queue<Entry> _unapplied = new();
    Execution? _execution;

    public bool HasStarted => _execution is not null;

    public void Add(Entry entry) => _unapplied.Enqueue(entry);

    public void CatchUp(bool includesLast)
    {
        _execution ??= start();
        while (_unapplied.Count > (includesLast ? 0 : 1)) _execution.Apply(_unapplied.Dequeue());
    }

    /// <summary>Returns the fingerprint of a variable of an open operation, or null if the replay does not get that far.</summary>
    public Fingerprint? FingerprintOf(int operation, int index) => _execution!.Find(operation)?.Variables.ElementAtOrDefault(index) is { } variable
        ? Fingerprint.Of(variable, _execution.Captured.Data)
        : null;
}
