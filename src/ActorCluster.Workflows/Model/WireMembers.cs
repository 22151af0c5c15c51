using Google.Protobuf;
using static System.FormattableString;

namespace ActorCluster.Workflows.Wire;

sealed partial class Entry
{
    public bool IsOutcome => Type is EntryType.OperationCompleted or EntryType.OperationFailed or EntryType.OperationCanceled;

    /// <summary>Gets whether another turn than the runner's can record the operation's outcome.</summary>
    public bool IsSettledElsewhere => Kind is OperationKind.Call or OperationKind.Child;

    public string Describe() => Kind == OperationKind.Delay ? "delay" : $"{Kind.ToString().ToLowerInvariant()} '{Name}'";
}

sealed partial class InstanceState
{
    public bool HasEnded => Status >= Status.Completed;

    /// <summary>Gets whether the code has yet to learn that it is canceled.</summary>
    public bool IsCancelPending => IsCancelRequested && CancelPosition == 0;

    public InstanceState WithoutJournal() => new(this) { ShortJournal = ByteString.Empty };

    public bool Discards(Entry entry) => Restarts.Count > 0 && Restarts.Any(restart => restart.Discards(entry));
}

sealed partial class Restart
{
    /// <summary>Earlier operations keep their outcomes, unless the discarded code has canceled them and the runner can resume them.</summary>
    public bool Discards(Entry entry)
    {
        if (entry.Position < From || entry.Position > To) return false;
        if (entry.Operation >= Operation || entry.Type is EntryType.CancelRequested or EntryType.Ended) return true;
        return entry is { Type: EntryType.OperationCanceled, IsSettledElsewhere: false };
    }
}

sealed partial class Ticket
{
    /// <summary>Gets a text that sorts by position within a run. It is also the ID of a child.</summary>
    public string Key => Invariant($"{RunId}-{Position:D7}");
}
