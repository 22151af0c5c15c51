using Google.Protobuf;
using static System.FormattableString;

namespace ActorCluster.Workflows.Wire;

sealed partial class Entry
{
    public bool IsOutcome => Type is EntryType.OperationCompleted or EntryType.OperationFailed or EntryType.OperationCanceled;

    /// <summary>Gets whether another turn than the runner's can record the operation's outcome.</summary>
    public bool IsSettledElsewhere => Kind is OperationKind.Call or OperationKind.Child;

    /// <summary>Gets whether the code of a step or a call has run without success.</summary>
    public bool IsFailureOfAttempt => Kind is OperationKind.Step or OperationKind.Call
        && Type is EntryType.AttemptFailed or EntryType.OperationFailed or EntryType.OperationCanceled;

    /// <summary>Gets whether it is a failure that a retry can discard. The caller of an update has already received its failure.</summary>
    public bool IsRetriable => Type == EntryType.OperationFailed && Kind != OperationKind.Update;

    public string Describe() => Kind switch
    {
        OperationKind.Delay or OperationKind.Condition => Name,
        OperationKind.Signal when Key.Length > 0 => $"signal '{Name}' with the key '{Key}'",
        _ => $"{Kind.ToString().ToLowerInvariant()} '{Name}'",
    };
}

sealed partial class InstanceState : IPartlyHiddenState
{
    public bool HasEnded => Status >= Status.Completed;

    /// <summary>Gets whether the code has yet to learn that it is canceled.</summary>
    public bool IsCancelPending => IsCancelRequested && CancelPosition == 0;

    /// <summary>Gets whether only the ID is left. Release 0.4.0 has started such IDs without clearing the flag.</summary>
    public bool IsOnlyRemembered => HasExpired && Status == Status.NotStarted;

    public InstanceState WithoutJournal() => new(this) { ShortJournal = ByteString.Empty };

    IMessage IPartlyHiddenState.ForReader() => ReaderViews.Of(this);

    public bool Discards(Entry entry) => (Restarts.Count > 0 && IsRestarted(entry)) || (Retries.Count > 0 && IsRetried(entry));

    /// <summary>Returns whether a discarded entry is a failure whose operation remains.</summary>
    public bool IsRetriedFailure(Entry discarded) => discarded.IsRetriable && !IsRestarted(discarded);

    bool IsRestarted(Entry entry) => Restarts.Any(restart => restart.Discards(entry));

    bool IsRetried(Entry entry) => Retries.Any(retry => retry.Discards(entry));
}

sealed partial class Retry
{
    public bool Discards(Entry entry) => entry.Position >= From && entry.Position <= To && (entry.IsRetriable || entry.Type == EntryType.Ended);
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

sealed partial class UpdateState
{
    /// <summary>Gets whether an outcome will follow without an operator or a deployment.</summary>
    public bool IsInProgress => Status is UpdateStatus.Pending or UpdateStatus.Running && !IsPaused;
}

sealed partial class Ticket
{
    /// <summary>Gets a text that sorts by position within a run. It is also the ID of a child.</summary>
    public string Key => Invariant($"{RunId}-{Position:D7}");
}
