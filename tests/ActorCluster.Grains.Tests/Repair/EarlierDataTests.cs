using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>Stored data that an ordinary turn of this release does not produce.</summary>
public sealed class EarlierDataTests
{
    [Fact]
    public void A_history_that_a_migration_has_folded_is_not_discarded_without_consent()
    {
        var added = new RaisedEvent { Type = CounterAdd.Descriptor.FullName, Event = new CounterAdd { Amount = 3 }.ToByteString() };
        var log = new EventLog { Position = 1, State = new CounterState { Value = 3 }.ToByteString(), Folded = { added } };
        var codec = new GrainKinds().Add<LedgerGrain>("ledger").StateCodecOf("ledger")!;

        var stored = new StoredGrain(log.ToByteString(), Epoch.None, 1);
        Assert.Contains("events", Assert.Throws<InvalidDataException>(() => codec.FromJson("{}"u8.ToArray(), replaced: stored)).Message);
    }

    [Fact]
    public void A_stored_reminder_beyond_the_calendar_can_be_listed()
    {
        var reminders = ReminderSet.Of([new ReminderState { Name = "never", DueMs = (ulong)TimeSpan.MaxValue.TotalMilliseconds }]);
        Assert.Equal(9999, Assert.Single(ReplicatedGrain.DescribeReminders(reminders)).Due.Year);
    }

    sealed class LedgerGrain : EventSourcedGrain<CounterState>
    {
        public LedgerGrain() => Apply<CounterAdd>((state, add) => state.Value += add.Amount);
    }
}
