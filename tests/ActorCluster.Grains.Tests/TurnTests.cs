using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

public class TurnTests
{
    const string Rename = "/texts.Texts/Rename";

    sealed class TextGrain : ReplicatedGrain<StringValue>
    {
        public StringValue? Kept { get; private set; }

        public TextGrain()
        {
            On<StringValue>(_ => new StringValue { Value = $"{Turn.Current!.Id} {Turn.Current.Caller?.Identity}" });
            On<Empty>(_ => Send("other", "x", new Empty()));
            OnMethod<StringValue, StringValue>(Rename, text =>
            {
                Kept = State;
                State.Value = text.Value;
                return new StringValue { Value = "renamed" };
            });
        }

        public string Outside => State.Value;
    }

    readonly TextGrain _grain = new();
    readonly GrainTurns _turns;

    public TurnTests() => _turns = new GrainTurns(_grain, "text", "x", new Epoch(1, 2, 3), StoredGrain.New) { Partition = 7 };

    (GrainRequest Request, TurnResult Turn) Run(GrainCall call)
    {
        var (request, refused) = _turns.Read(call);
        Assert.Null(refused);
        return (request!, _turns.Run(request!, DateTimeOffset.UnixEpoch));
    }

    [Fact]
    public void Two_handlers_may_accept_the_same_message_type_under_different_keys()
    {
        var (request, turn) = Run(new GrainCall { MessageType = Rename, Message = new StringValue { Value = "new" }.ToByteString() });
        Assert.Equal(("renamed", "google.protobuf.StringValue"), (((StringValue)turn.Reply!).Value, turn.ReplyType));
        Assert.Equal("new", StringValue.Parser.ParseFrom(_turns.Command(request, turn).State).Value);
        Assert.Null(Run(new GrainCall { MessageType = "google.protobuf.StringValue" }).Turn.NewState);
    }

    [Fact]
    public void A_turn_has_the_same_id_in_every_attempt_of_its_call()
    {
        var call = new GrainCall
        {
            MessageType = "google.protobuf.StringValue",
            Session = new SessionRef { SessionId = 12, Sequence = 5, LowestPending = 1 },
            Caller = new GrainRef { Kind = "text", Identity = "y" },
        };
        for (var attempt = 0; attempt < 2; attempt++) Assert.Equal("7/12/5 y", ((StringValue)Run(call).Turn.Reply!).Value);

        call = new GrainCall { MessageType = call.MessageType, Tick = new ReminderTick { Name = "bill", DueMs = 1000 } };
        Assert.Equal("text/x/bill/1000 ", ((StringValue)Run(call).Turn.Reply!).Value);
        call.Tick = null;
        Assert.NotEqual(((StringValue)Run(call).Turn.Reply!).Value, ((StringValue)Run(call).Turn.Reply!).Value);
        Assert.Null(Turn.Current);
    }

    [Fact]
    public void A_turn_with_effects_is_committed_although_its_state_is_the_same()
    {
        var (request, turn) = Run(new GrainCall { MessageType = "google.protobuf.Empty" });
        Assert.True(turn is { NewState: null, ChangesSomething: true });
        Assert.Equal("other", Assert.Single(_turns.Command(request, turn).Effects.Messages).Kind);
        _turns.Committed(turn, 3);
        Assert.Equal((3ul, ""), (_turns.Version, _grain.Outside));
    }

    [Fact]
    public void A_state_reference_that_a_handler_kept_cannot_change_later_turns()
    {
        var (_, turn) = Run(new GrainCall { MessageType = Rename, Message = new StringValue { Value = "new" }.ToByteString() });
        _turns.Committed(turn, 3);
        _grain.Kept!.Value = "changed behind its back";
        Assert.Equal("new", _grain.Outside);
    }
}
