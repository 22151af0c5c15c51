using System.Globalization;
using ActorCluster.Grains.Model;

namespace ActorCluster.Grains.Tests;

/// <summary>Tests delivery after a forced recovery has rewound one end of a channel and not the other.</summary>
public class RecoveredOutboxTests
{
    static readonly DateTimeOffset Now = new(2027, 3, 1, 0, 0, 0, TimeSpan.Zero);

    readonly OutboxRig _rig = new(new DeliveryLimits());

    IEnumerable<int> Taken => _rig.Taken.Select(message => int.Parse(message.Message.ToStringUtf8(), CultureInfo.InvariantCulture));

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 5)]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    [InlineData(3, 5)]
    public void A_recovered_sender_delivers_each_surviving_and_each_new_message_once(int pending, int lost)
    {
        var sent = 0;
        _rig.Send("a grain that sends nothing"); // A snapshot needs an applied entry.
        for (var i = 0; i < pending; i++) Send(++sent);
        var survivor = _rig.Snapshot();
        foreach (var at in new[] { Now, Now.AddMinutes(1) })
        {
            for (var i = 0; i < lost; i++) Deliver(++sent);
            _rig.RecoverSender(survivor, at);
            for (var i = 0; i < 3; i++) Deliver(++sent);

            Assert.Equal(Enumerable.Range(1, sent), Taken);
            Assert.Empty(_rig.Part.Outbox.Messages);
            Assert.Empty(_rig.Letters);
        }
    }

    [Fact]
    public void A_channel_that_drains_after_the_recovery_delivers_later_messages()
    {
        Send(1);
        _rig.RecoverSender(_rig.Snapshot(), Now);
        _rig.Run(1000);
        Deliver(2);
        Assert.Equal([1, 2], Taken);
    }

    [Fact]
    public void A_recovered_receiver_gets_the_messages_of_a_sender_that_is_ahead()
    {
        for (var i = 1; i <= 3; i++) Deliver(i);
        Send(4);
        _rig.RecoverReceiver();
        Deliver(5);
        Assert.Equal([1, 2, 3, 4, 5], Taken);
    }

    [Fact]
    public void A_surviving_message_is_not_dropped_when_the_receiver_has_lost_the_session()
    {
        Send(1);
        _rig.RecoverSender(_rig.Snapshot(), Now);
        _rig.Handler = _ =>
        {
            _rig.RecoverReceiver();
            _rig.Handler = _ => null;
            return null;
        };
        Deliver(2);
        Assert.Equal([1, 2], Taken);
    }

    void Send(int number) => _rig.Send("sender", OutboxRig.To("journal", "a", number));

    void Deliver(int number)
    {
        Send(number);
        _rig.Run(60_000);
    }
}
