using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Transactions;

/// <summary>Collects what the calls of one handler or block have done in a transaction. It never changes a message that it was given.</summary>
sealed class TransactionLedger
{
    readonly OrderedDictionary<(string Kind, string Identity), Participant> _participants = [];
    readonly List<TransactionItem> _items = [];

    public AttemptHealth Health { get; private set; }

    /// <summary>Gets why the attempt cannot commit, or null.</summary>
    public Failure? FirstFailure { get; private set; }

    public IReadOnlyList<TransactionItem> Items => _items;

    public void Fail(Failure failure, AttemptHealth health)
    {
        if (FirstFailure is null || health > Health) (FirstFailure, Health) = (failure, health);
    }

    public void Add(TransactionReport report)
    {
        if (report.FirstFailure is { } failure) Fail(failure, report.Health);
        for (var i = 0; i < report.Participants.Count; i++) Add(report.Participants[i]);
        for (var i = 0; i < report.Items.Count; i++) Add(report.Items[i]);
    }

    public void Add(Participant participant)
    {
        var key = (participant.Kind, participant.Identity);
        if (_participants.TryGetValue(key, out var known))
        {
            if (known.Hold != participant.Hold) Conflict($"{key.Kind}/{key.Identity} was activated again");
            participant = new Participant(participant) { Calls = known.Calls + participant.Calls, MayWrite = known.MayWrite || participant.MayWrite };
        }

        _participants[key] = participant;
        if (_participants.Count > TransactionLimits.Grains) Invalid($"a transaction can use at most {TransactionLimits.Grains} grains");
    }

    /// <returns>The item with all changes that are known so far.</returns>
    public TransactionItem Add(TransactionItem item)
    {
        var at = _items.FindIndex(known => known.Table.Id == item.Table.Id && known.Key.Equals(item.Key));
        if (at < 0) _items.Add(item);
        else _items[at] = item = Newer(_items[at], item);
        if (_items.Count > TransactionLimits.Items || _items.Sum(known => known.Key.Length + known.Value.Length) > TransactionLimits.ItemBytes)
            Invalid($"a transaction can use at most {TransactionLimits.Items} table items, and write at most {TransactionLimits.ItemBytes} bytes");
        return item;
    }

    public TransactionReport ToReport() =>
        new() { Participants = { _participants.Values }, Items = { _items }, FirstFailure = FirstFailure, Health = Health };

    TransactionItem Newer(TransactionItem known, TransactionItem item)
    {
        if ((known.Found, known.Version) != (item.Found, item.Version)) Conflict("another request changed one of its table items");
        else if (known.Changes.Zip(item.Changes).Any(pair => pair.First != pair.Second))
            Invalid("concurrent parts of a transaction wrote the same table item; await one write before the next");
        return item.Changes.Count > known.Changes.Count ? item : known;
    }

    void Conflict(string why) => Fail(TransactionFailures.Conflict(why), AttemptHealth.Conflict);

    void Invalid(string message) => Fail(TransactionFailures.Invalid(message), AttemptHealth.Invalid);
}
