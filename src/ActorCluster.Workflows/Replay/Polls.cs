namespace ActorCluster.Workflows;

/// <summary>
/// Finds the waits with which the code has drained its signals. A signal can be accepted between the timeout of such a wait and the end of the run.
/// If nothing else has happened since, the run continues from that wait instead of ending.
/// </summary>
sealed class Polls
{
    /// <summary>A longer timeout is a deadline, which a late signal must miss, unless a loop repeats it.</summary>
    static readonly TimeSpan LongestPoll = TimeSpan.FromSeconds(1);

    (string Name, TimeSpan Timeout) _lastReceiver;
    int _lastEffect;

    /// <summary>Gets the polls that have timed out, and after whose beginning the journal has nothing but other polls.</summary>
    public List<Operation> Empty { get; } = [];

    public void Note(Entry entry, Operation? operation)
    {
        var isOfWait = entry.Kind == OperationKind.Signal;
        if (entry.Type is EntryType.Recovered or EntryType.Restarted || (isOfWait && entry.Type == EntryType.Scheduled)) return;
        if (isOfWait && entry.Type == EntryType.OperationCompleted && operation is not null)
        {
            if (entry.Value.Length > 0)
            {
                _lastReceiver = (operation.Name, operation.Timeout);
            }
            else if (IsPoll(operation) && operation.Scheduled?.Position > _lastEffect)
            {
                Empty.Add(operation);
                return;
            }
        }

        _lastEffect = entry.Position;
        Empty.Clear();
    }

    bool IsPoll(Operation wait) => wait.Until is null && (wait.Timeout <= LongestPoll || _lastReceiver == (wait.Name, wait.Timeout));
}
