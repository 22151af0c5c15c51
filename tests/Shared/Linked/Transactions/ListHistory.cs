using ActorCluster.Simulation.Histories;

namespace ActorCluster.Testing.Transactions;

/// <summary>
/// One step of a transaction on a list: a read of the whole list, or an append of a value that is unique within that list. A transaction reads before
/// it appends.
/// </summary>
readonly record struct ListStep(string List, IReadOnlyList<long>? Read, long? Appended)
{
    public static ListStep OfRead(string list, IReadOnlyList<long> values) => new(list, values, null);

    public static ListStep OfAppend(string list, long value) => new(list, null, value);

    public override string ToString() => Read is null ? $"{List} += {Appended}" : $"{List} is [{string.Join(' ', Read)}]";
}

/// <summary>A transaction over lists as its client observed it. The last two parameters are timestamps, as in <see cref="Operation"/>.</summary>
sealed record ListTransaction(int Client, IReadOnlyList<ListStep> Steps, OperationOutcome Outcome, long Invoked, long Returned)
{
    public override string ToString() => $"client {Client}, {Outcome}: {string.Join(", ", Steps)}";
}

/// <summary>Records the transactions of many clients for the <see cref="ListAppendChecker"/>. This class is thread-safe.</summary>
sealed class ListHistory
{
    readonly Lock _gate = new();
    readonly List<ListTransaction> _transactions = [];
    long _clock;

    /// <summary>Gets all transactions so far. Those still in flight count as Unknown.</summary>
    public IReadOnlyList<ListTransaction> Transactions
    {
        get
        {
            lock (_gate) return [.. _transactions];
        }
    }

    /// <summary>Records that a transaction is about to be sent.</summary>
    /// <param name="client">The client that sends it.</param>
    /// <param name="steps">The transaction's steps, as far as they are known in advance.</param>
    /// <returns>The transaction's number, to pass to <see cref="End"/>.</returns>
    public int Begin(int client, params IReadOnlyList<ListStep> steps)
    {
        lock (_gate)
        {
            _transactions.Add(new ListTransaction(client, steps, OperationOutcome.Unknown, _clock++, long.MaxValue));
            return _transactions.Count - 1;
        }
    }

    /// <summary>Records that a transaction has completed.</summary>
    /// <param name="number">The transaction's number.</param>
    /// <param name="outcome">The transaction's outcome.</param>
    /// <param name="steps">The steps that it performed, or null to keep those given when it began.</param>
    public void End(int number, OperationOutcome outcome, IReadOnlyList<ListStep>? steps = null)
    {
        lock (_gate)
        {
            var returned = _clock++;
            var begun = _transactions[number];
            _transactions[number] = begun with
            {
                Outcome = outcome,
                Steps = steps ?? begun.Steps,
                Returned = outcome == OperationOutcome.Unknown ? long.MaxValue : returned,
            };
        }
    }
}
