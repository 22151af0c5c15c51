namespace ActorCluster.Grains.Transactions;

/// <summary>Predicts which grain call of a transactional method is its last. A wrong prediction costs an attempt, so races are harmless.</summary>
/// <param name="repetitions">How many runs in a row must have made the same number of calls.</param>
sealed class CallPattern(int repetitions)
{
    uint _calls;
    int _streak;

    /// <summary>Gets the number of the last call, counted from 1, or 0 if it is not predictable.</summary>
    public uint LastCall => _streak >= repetitions ? _calls : 0;

    public void Record(uint lastCall) => (_streak, _calls) = (lastCall == _calls ? Math.Min(_streak + 1, repetitions) : 1, lastCall);
}
