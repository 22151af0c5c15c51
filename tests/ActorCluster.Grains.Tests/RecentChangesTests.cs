using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

public sealed class RecentChangesTests
{
    readonly OutboxRig _rig = new(new DeliveryLimits());

    [Theory]
    [InlineData(",", "")]
    [InlineData("a,a", "a")]
    [InlineData("a,b,a", "a,b")]
    [InlineData("a,b,c,d,e,c", "c,e,d,b")]
    [InlineData(",a", "a,(unknown)")]
    [InlineData("a,", "(unknown),a")]
    public void A_grain_remembers_its_last_writers_through_a_snapshot(string writers, string expected)
    {
        foreach (var writer in writers.Split(','))
        {
            var effects = new TurnEffects { Reminders = { new ReminderChange { Name = "r", DueMs = 9, MessageType = "m" } } };
            var turn = EffectsModel.Turn("g", _rig.Part.Find("k", "g").Version, effects);
            turn.ChangedBy = ByteString.CopyFromUtf8(writer);
            Assert.Null(_rig.Apply(turn).Failure);
        }

        var onlySends = EffectsModel.Turn("g", _rig.Part.Find("k", "g").Version, new() { Messages = { OutboxRig.To("k", "other") } });
        Assert.Null(_rig.Apply(new GrainCommand(onlySends) { HasState = false }).Failure);
        var before = _rig.Part.Find("k", "g").Changes;
        _rig.RecoverSender(_rig.Snapshot(), DateTimeOffset.UnixEpoch.AddYears(56));

        Assert.Equal(expected, string.Join(',', before.ToList().Select(change => change.By)));
        Assert.Equal(before, _rig.Part.Find("k", "g").Changes);
    }
}
