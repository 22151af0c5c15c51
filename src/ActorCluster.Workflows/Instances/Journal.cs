using ActorCluster.Grains;

namespace ActorCluster.Workflows;

/// <summary>
/// The entries of an instance's run, and the messages to its children that commit with them. Only turns use it.
/// Invariant: a call or a child is pending from its first entry until its outcome, and only a pending one can be settled.
/// </summary>
/// <param name="grain">The instance.</param>
/// <param name="entries">The entries, whose positions begin at 1.</param>
/// <param name="pending">The first entry of each pending operation, by its ticket.</param>
/// <param name="stopping">The ranges of pending operations that take further turns to stop, by their ends.</param>
sealed class Journal(
    WorkflowGrain grain, EntryStore entries, DurableDictionary<string, Entry> pending, DurableDictionary<string, StopOperations> stopping)
{
    /// <summary>
    /// Gets whether deleting the instance could leave children running. Release 0.6.0 has finished ranges without removing their marks, so a
    /// mark counts only until the children have ended.
    /// </summary>
    public bool IsStoppingChildren => stopping.Count > 0 && pending.Any(row => row.Value.Child is not null);

    InstanceState State => grain.State;

    public Entry At(int position) => entries.After(position - 1, count: 1).First();

    /// <summary>Returns copies of all entries.</summary>
    public IEnumerable<Entry> All() => entries.After(0, State.Entries);

    public Ticket TicketOf(int position) => new() { RunId = State.RunId, Position = position };

    /// <summary>Returns copies of the next entries.</summary>
    public List<Entry> PageAfter(int position)
    {
        var page = new List<Entry>();
        var bytes = 0;
        foreach (var entry in entries.After(position, WorkflowLimits.BatchEntries))
        {
            page.Add(entry);
            bytes += entry.CalculateSize();
            if (bytes >= WorkflowLimits.BatchBytes) break;
        }

        return page;
    }

    public void Append(Entry entry)
    {
        entry.Position = ++State.Entries;
        entry.TimeMs = grain.NowMs;
        if (entry is { Type: EntryType.Scheduled, IsSettledElsewhere: true }) Open(entry);
        if (entry.Type == EntryType.CancelSent) Stop(entry.Child, terminates: false);
        if (entry.Type == EntryType.CancelRequested) State.CancelPosition = entry.Position;
        if (entry.Type == EntryType.Patched) State.Patches.Add(entry.Name);
        if (entry.Type == EntryType.PermitRequested) grain.Permits.Request(entry);
        if (entry is { Type: EntryType.Scheduled, Kind: OperationKind.Signal }) State.UsesSignals = true;
        if (entry is { IsOutcome: true, Kind: OperationKind.Update }) grain.Updates.Record(entry);
        if (entry.IsOutcome || entry.Type == EntryType.AttemptFailed) grain.Permits.Release(entry.Operation);
        if (entry.IsOutcome || entry.Type == EntryType.AttemptFailed) State.Recoveries = 0;
        State.Bytes += entry.CalculateSize();
        entries.Add(entry);
        grain.Report(entry);
    }

    /// <summary>Keeps a call's transaction from committing, because the runner records another outcome.</summary>
    public void Close(Entry scheduled) => pending.Remove(TicketOf(scheduled.Position).Key);

    /// <summary>Lets a failed call or child have another outcome. The child retries its own failed operations.</summary>
    public void Reopen(Entry scheduled)
    {
        var ticket = TicketOf(scheduled.Position);
        pending[ticket.Key] = new Entry(scheduled) { Value = "" };
        if (scheduled.Child is { } child) grain.SendTo(child.Workflow, child.Id, new RetryWorkflow { Ticket = ticket });
    }

    /// <summary>Records the outcome of a pending operation, and returns whether it was still needed.</summary>
    public bool TrySettle(Ticket ticket, Entry outcome)
    {
        if (ticket.RunId != State.RunId || !pending.TryGetValue(ticket.Key, out var scheduled) || State.Discards(scheduled)) return false;
        var isCanceled = State.HasEnded || (State.CancelPosition > scheduled.Position && !scheduled.IsShielded);
        if (isCanceled && scheduled.Kind == OperationKind.Call) return false;

        // A child's outcome is recorded even after the end, because a restart may need it.
        Append(new Entry(outcome) { Operation = scheduled.Operation, Kind = scheduled.Kind, Name = scheduled.Name });
        Close(scheduled);
        return true;
    }

    /// <summary>Stops the children that were scheduled at a position or later.</summary>
    public void StopFrom(int position, bool terminates, bool discards) => Stop(new StopOperations
    {
        From = TicketOf(position).Key,
        To = TicketOf(State.Entries + 1).Key,
        Terminates = terminates,
        Discards = discards,
    });

    public void ContinueStopping(StopOperations range)
    {
        if (Stop(range)) stopping.Remove(range.To);
    }

    /// <summary>Stops as many children as fit into this turn, and sends itself the rest of the range. Returns whether the range is done.</summary>
    bool Stop(StopOperations range)
    {
        var found = pending.Range(range.From, range.To).Take(WorkflowLimits.BatchEntries + 1).ToList();
        foreach (var (key, scheduled) in found.Take(WorkflowLimits.BatchEntries))
        {
            if (scheduled.Child is { } child) Stop(child, range.Terminates);
            if (range.Discards) pending.Remove(key);
        }

        if (found.Count <= WorkflowLimits.BatchEntries) return true;
        stopping[range.To] = range.Clone();
        grain.SendTo(grain.Name, grain.Identity, new StopOperations(range) { From = found[^1].Key });
        return false;
    }

    /// <summary>Removes everything that belongs to the current run.</summary>
    public void Clear()
    {
        grain.Permits.ReleaseAll();
        grain.Checkpoints.Clear();
        entries.Clear();
        State.Entries = 0;
        State.Bytes = 0;
        State.HasLongHistory = false;
        State.Processed = 0;
        State.IsCancelRequested = State.IsCancelPending;
        State.CancelPosition = 0;
        State.Patches.Clear();
        State.Restarts.Clear();
        State.Retries.Clear();
        State.UnrecordedUntil = 0;
    }

    /// <summary>Forgets the operations of an instance that has ended, whose children were stopped then.</summary>
    public void ClearPending()
    {
        pending.Clear();
        stopping.Clear();
    }

    void Open(Entry scheduled)
    {
        var ticket = TicketOf(scheduled.Position);
        if (scheduled.Child is { } child)
        {
            child.Id = ticket.Key;
            grain.StartChild(child, new StartWorkflow { Input = scheduled.Value, Ticket = ticket });
        }

        pending.Add(ticket.Key, new Entry(scheduled) { Value = "" });
    }

    void Stop(Child child, bool terminates) =>
        grain.SendTo(child.Workflow, child.Id, terminates ? new TerminateWorkflow { Reason = "Its parent was terminated." } : new CancelWorkflow());
}
