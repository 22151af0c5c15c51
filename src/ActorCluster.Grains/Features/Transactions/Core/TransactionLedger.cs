using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.Collections;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>Collects what the calls of one handler or block have done in a transaction. It never changes a message that it was given.</summary>
sealed class TransactionLedger
{
    int _oneWayBytes;

    public AttemptHealth Health => Report.Health;

    /// <summary>Gets why the attempt cannot commit, or null.</summary>
    public Failure? FirstFailure => Report.FirstFailure;

    public RepeatedField<TransactionItem> Items => Report.Items;

    /// <summary>Gets all that was collected. Nothing may be added after it has been passed on.</summary>
    public TransactionReport Report { get; } = new();

    public void Fail(Failure failure, AttemptHealth health)
    {
        if (FirstFailure is null || health > Health) (Report.FirstFailure, Report.Health) = (failure, health);
    }

    public void Add(TransactionReport report)
    {
        if (report.FirstFailure is { } failure) Fail(failure, report.Health);
        for (var i = 0; i < report.Participants.Count; i++) Add(report.Participants[i]);
        for (var i = 0; i < report.Items.Count; i++) Add(report.Items[i]);
        for (var i = 0; i < report.OneWayCalls.Count; i++) AddOneWay(report.OneWayCalls[i]);
    }

    /// <summary>Adds a serialized call that leaves after the commit.</summary>
    public void AddOneWay(ByteString call)
    {
        if (Report.OneWayCalls.Count == TransactionLimits.OneWayCalls || _oneWayBytes + call.Length > TransactionLimits.OneWayBytes)
        {
            Invalid($"a transaction can make at most {TransactionLimits.OneWayCalls} one-way calls, with {TransactionLimits.OneWayBytes} bytes");
            return;
        }

        Report.OneWayCalls.Add(call);
        _oneWayBytes += call.Length;
    }

    public void Add(Participant participant)
    {
        var all = Report.Participants;
        for (var i = 0; i < all.Count; i++)
        {
            var known = all[i];
            if (known.Identity != participant.Identity || known.Kind != participant.Kind) continue;
            if (known.Hold != participant.Hold) Conflict($"{known.Key()} was activated again");
            all[i] = new Participant(participant) { Calls = known.Calls + participant.Calls, MayWrite = known.MayWrite || participant.MayWrite };
            return;
        }

        all.Add(participant);
        if (all.Count > TransactionLimits.Grains) Invalid($"a transaction can use at most {TransactionLimits.Grains} grains");
    }

    /// <returns>The item with all changes that are known so far.</returns>
    public TransactionItem Add(TransactionItem item)
    {
        var at = IndexOf(item);
        if (at < 0) Items.Add(item);
        else Items[at] = item = Newer(Items[at], item);
        if (Items.Count > TransactionLimits.Items || Items.Sum(known => known.Key.Length + known.Value.Length) > TransactionLimits.ItemBytes)
            Invalid($"a transaction can use at most {TransactionLimits.Items} table items, and write at most {TransactionLimits.ItemBytes} bytes");
        return item;
    }

    public int IndexOf(TransactionItem item)
    {
        for (var i = 0; i < Items.Count; i++)
            if (Items[i].Table.Id == item.Table.Id && Items[i].Key.Equals(item.Key)) return i;
        return -1;
    }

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
