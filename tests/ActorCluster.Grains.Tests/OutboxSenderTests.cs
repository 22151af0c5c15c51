using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Features.Deliveries;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>Successive leaders deliver an outbox over a network that loses, delays and duplicates messages.</summary>
public class OutboxSenderTests
{
    const int Messages = 120;

    /// <summary>Limits that are low enough to be reached constantly.</summary>
    internal static readonly DeliveryLimits Tight = new()
    {
        MaxDeliveriesInFlight = 8,
        MaxDeliveriesInFlightPerPartition = 4,
        PatienceMs = 50,
        MaxPauseMs = 20,
        MinPauseMs = 1,
        EntryBytes = 30,
        RenumberAfter = 5,
    };

    internal static readonly DeadLetterCapacity Roomy = new(long.MaxValue);

    [Theory]
    [InlineData(1, 20)]
    [InlineData(21, 20)]
    [InlineData(41, 20)]
    public void Each_message_takes_effect_once_and_in_order_or_becomes_a_dead_letter_without_effect(int from, int count)
    {
        for (var seed = from; seed < from + count; seed++) new World(seed).Run();
    }

    [Fact]
    public void A_renumbered_message_keeps_the_ID_of_its_first_attempt_under_the_next_leader()
    {
        var first = Lead(Message(1, "a", 1), out var order);
        first.Delivered(order, Failures.NotExecuted(ErrorCode.Conflict, "its number is closed"), 0);
        var renumbered = Message(2, "a", 1);
        renumbered.Message.Attempts = Assert.Single(Assert.Single(first.TakeSettled()).Failed).Attempts;

        Lead(renumbered, out order);
        var call = new DeliveryRequest(order, patienceMs: 0).NextAttempt().GrainRequest.Call;
        Assert.Equal((2ul, 77ul, 1ul), (call.Session.Sequence, call.FirstSession.SessionId, call.FirstSession.Sequence));

        static OutboxSender Lead(PendingMessage message, out OutboxCommand.Deliver order)
        {
            var sender = new OutboxSender(0, new DeliveryLimits(), _ => false) { DeadLetters = Roomy };
            sender.Begin([message]);
            sender.Opened(Assert.IsType<OutboxCommand.Open>(Assert.Single(sender.Next(0))), 77, 0);
            order = Assert.IsType<OutboxCommand.Deliver>(Assert.Single(sender.Next(0)));
            return sender;
        }
    }

    [Fact]
    public void An_unresponsive_grain_delays_only_its_own_messages()
    {
        var sender = new OutboxSender(0, new DeliveryLimits { MaxDeliveriesInFlight = 3 }, _ => false);
        sender.Begin([]);
        sender.Add(Message(1, "slow", 1));
        sender.Add(Message(2, "slow", 2));
        sender.Add(Message(3, "other", 3));
        var open = Assert.IsType<OutboxCommand.Open>(Assert.Single(sender.Next(0)));
        Assert.Empty(sender.Next(0));
        sender.Opened(open, 77, 0);
        var orders = sender.Next(0).Cast<OutboxCommand.Deliver>().ToArray();
        Assert.Equal([1ul, 3], orders.Select(o => o.Message.Sequence));

        sender.Delivered(orders[1], null, 1);
        Assert.Equal([3ul], Assert.Single(sender.TakeSettled()).Taken);
        sender.Delivered(orders[0], Failures.Unknown(ErrorCode.DeadlineExceeded, ""), 1);
        Assert.Empty(sender.Next(2));
        Assert.Equal(1ul, Assert.Single(sender.Next(sender.WakeAtMs!.Value).Cast<OutboxCommand.Deliver>()).Message.Sequence);
    }

    [Theory]
    [InlineData(ErrorCode.NoQuorum, false)]
    [InlineData(ErrorCode.DeadlineExceeded, false)]
    [InlineData(ErrorCode.Overloaded, false)]
    [InlineData(ErrorCode.InvalidArgument, true)]
    [InlineData(ErrorCode.GrainFailed, true)]
    public void A_message_is_not_dead_lettered_because_a_dependency_of_its_handler_is_unreachable(ErrorCode ofItsCall, bool isGivenUp)
    {
        var failure = Failures.OfHandler("k", "a", "m", new GrainCallException(Failures.NotExecuted(ofItsCall, "as planned")));
        var limits = new DeliveryLimits();
        var sender = new OutboxSender(0, limits, _ => false) { DeadLetters = Roomy, WallOffsetMs = 1 };
        sender.Begin([Message(1, "a", 1)]);
        sender.Opened(Assert.IsType<OutboxCommand.Open>(Assert.Single(sender.Next(0))), 77, 0);

        foreach (var now in new[] { 0, limits.PatienceMs })
            sender.Delivered(Assert.IsType<OutboxCommand.Deliver>(Assert.Single(sender.Next(now))), failure, now);

        Assert.Equal(isGivenUp, Assert.Single(sender.Next(2 * limits.PatienceMs)) is OutboxCommand.Close);
    }

    /// <summary>The state is read outside the actor, which is notified of new messages in the meantime.</summary>
    [Fact]
    public void A_message_reported_before_the_state_was_read_does_not_settle_earlier_ones()
    {
        var sender = new OutboxSender(0, new DeliveryLimits(), _ => false);
        sender.Add(Message(3, "c", 3));
        Assert.Empty(sender.Next(0));
        sender.Begin([Message(1, "a", 1), Message(2, "b", 2)]);
        sender.Opened(Assert.IsType<OutboxCommand.Open>(Assert.Single(sender.Next(0))), 77, 0);
        var orders = sender.Next(0).Cast<OutboxCommand.Deliver>().ToArray();
        Assert.Equal([(1ul, 1ul), (2, 1), (3, 1)], orders.Select(o => (o.Session.Sequence, o.Session.LowestPending)));
    }

    static PendingMessage Message(ulong sequence, string to, int number) => new()
    {
        Sequence = sequence,
        Sender = new GrainRef { Kind = "k", Identity = "from" },
        Message =
            new OutgoingMessage { Partition = 1, Kind = "k", Identity = to, MessageType = "number", Message = ByteString.CopyFromUtf8($"{number}") },
    };

    sealed class World(int seed)
    {
        static readonly Failure Lost = Failures.Unknown(ErrorCode.DeadlineExceeded, "lost");

        readonly Random _random = new(seed);
        readonly PartitionStateMachine _machine = new(0, new GrainStatePart());
        readonly Dictionary<uint, Receiver> _receivers = new() { [0] = new Receiver(), [1] = new Receiver(), [2] = new Receiver() };
        readonly List<Action> _wire = [];
        readonly Dictionary<string, ulong> _versions = [];
        OutboxSender _sender = null!;
        object? _committing;
        long _now;
        int _term;
        int _numbers;
        bool _isCalm;

        GrainStatePart Part => _machine.Part<GrainStatePart>();

        public void Run()
        {
            Lead();
            for (var step = 0; _numbers < Messages || step < 2000; step++) Step();
            _isCalm = true;
            for (var step = 0; Part.Outbox.Messages.Any(); step++)
            {
                Assert.True(step < 100_000, $"seed {seed}: {Part.Outbox.Messages.Count()} messages are left");
                Step();
            }

            foreach (var late in _wire.ToArray()) late();
            Check();
        }

        void Step()
        {
            _now += _random.Next(5);
            if (!_isCalm && _numbers < Messages && _random.Next(4) == 0) Send();
            if (!_isCalm && _random.Next(60) == 0) Lead();
            foreach (var order in _sender.Next(_now)) Begin(order);
            Commit();
            if (_wire.Count == 0) return;
            var at = _random.Next(_wire.Count);
            var happens = _wire[at];
            _wire.RemoveAt(at);
            happens();
        }

        /// <summary>A new leader knows only the applied state. Requests that its predecessor has in flight still arrive.</summary>
        void Lead()
        {
            _term++;
            _committing = null;
            _sender = new OutboxSender(0, Tight, _ => true) { DeadLetters = Roomy };
            _sender.Begin(Part.Outbox.Messages);
        }

        void Send()
        {
            var from = $"from {_random.Next(3)}";
            var effects = new TurnEffects();
            for (var i = _random.Next(1, 4); i > 0; i--)
            {
                var partition = (uint)_random.Next(3);
                effects.Messages.Add(new OutgoingMessage
                {
                    Partition = partition,
                    Kind = "k",
                    Identity = _random.Next(5) == 0 ? $"refuses {partition}" : $"to {partition}.{_random.Next(2)}",
                    MessageType = "number",
                    Message = ByteString.CopyFromUtf8($"{++_numbers}"),
                });
            }

            var turn = new GrainCommand
            {
                Kind = "k",
                Identity = from,
                Epoch = new Epoch(1, 1, 1).ToMessage(),
                BaseVersion = _versions.GetValueOrDefault(from),
                HasState = true,
                Effects = effects
            };
            Apply(turn);
            _versions[from] = _machine.AppliedIndex;
        }

        void Apply(GrainCommand command)
        {
            var sender = _sender;
            Part.Watch(applied => Assert.True(sender.TryApply(applied)));
            var reply = (CommandReply)_machine.Apply(new Entry
            {
                Index = _machine.AppliedIndex + 1,
                Term = 1,
                Payload = Commands.Of(GrainStatePart.PartName, command.ToByteString(), null, 1, 1),
            })!;
            Assert.Null(reply.Failure);
        }

        void Commit()
        {
            if (_committing is not null) return;
            var settled = _sender.TakeSettled();
            if (settled.Count == 0) return;
            _committing = settled;
            var progress = new EffectsProgress { Channels = { settled }, MaxDeadLetterBytes = _random.Next(3) == 0 ? 0 : long.MaxValue };
            var (term, command) = (_term, new GrainCommand { Progress = progress });
            _wire.Add(() =>
            {
                if (term != _term) return; // the log of a leader that was superseded commits nothing
                Apply(command);
                if (_random.Next(4) == 0) Apply(command); // its outcome was unknown
                _committing = null;
                _sender.Committed(settled);
            });
        }

        void Begin(OutboxCommand order)
        {
            var (term, receiver) = (_term, _receivers[order.Partition]);
            Failure? failure = null;
            var isTaken = false;
            var fate = _isCalm ? 0 : _random.Next(6);
            if (fate == 1) _wire.Add(() => Execute()); // arrives late, or twice
            _wire.Add(() =>
            {
                if (fate != 2) Execute();
                if (fate is 1 or 2 or 3) failure = Lost;
                if (term == _term) Answer();
            });

            void Execute()
            {
                if (order is OutboxCommand.Deliver deliver) failure = receiver.Take(deliver);
                else if (order is OutboxCommand.Close close) (failure, isTaken) = receiver.Close(close.Session);
            }

            void Answer()
            {
                if (order is OutboxCommand.Open open) _sender.Opened(open, failure is null ? receiver.SessionId : 0, _now);
                else if (order is OutboxCommand.Deliver deliver) _sender.Delivered(deliver, failure, _now);
                else _sender.Closed((OutboxCommand.Close)order, failure, isTaken, _now);
            }
        }

        void Check()
        {
            var taken = _receivers.Values.SelectMany(r => r.Taken).ToArray();
            var given = taken.Where(m => m.MessageType == Undelivered.Descriptor.FullName)
                .Select(m => Undelivered.Parser.ParseFrom(m.Message).Message.ToStringUtf8()).ToArray();
            Assert.Equal(given.Length, Part.DeadLetters.Totals.Count);
            var counted = taken.Where(m => m.MessageType == "number").ToArray();
            Assert.Equal(
                Enumerable.Range(1, _numbers),
                counted.Select(m => m.Message.ToStringUtf8()).Concat(given).Select(n => int.Parse(n, null)).Order());
            foreach (var receiver in _receivers.Values)
            {
                foreach (var pair in receiver.Taken.Zip(receiver.From).Where(m => m.First.MessageType == "number").GroupBy(
                    m => (m.Second, m.First.Identity)))
                    Assert.Equal(
                        pair.Select(m => int.Parse(m.First.Message.ToStringUtf8(), null)).Order(),
                        pair.Select(m => int.Parse(m.First.Message.ToStringUtf8(), null)));
            }
        }
    }

    /// <summary>The receiving partition, with its session and the messages that took effect.</summary>
    sealed class Receiver
    {
        readonly SessionTable _sessions = new();

        public Receiver() => SessionId = _sessions.Open(5, new OpenSession { Channel = 1 }, 1);

        public ulong SessionId { get; }

        public List<OutgoingMessage> Taken { get; } = [];

        public List<string> From { get; } = [];

        public Failure? Take(OutboxCommand.Deliver order)
        {
            var hash = order.Message.Sequence + 1000;
            if (_sessions.Begin(order.Session, hash, 1, out var reply) != SessionVerdict.Execute) return reply!.Failure;
            if (order.Message.Message.Identity.StartsWith("refuses", StringComparison.Ordinal))
                return Failures.NotExecuted(ErrorCode.GrainFailed, "as planned");
            _sessions.Store(order.Session, new CommandReply(), hash);
            Taken.Add(order.Message.Message);
            From.Add(order.Message.Sender.Identity);
            return null;
        }

        public (Failure? Failure, bool IsTaken) Close(SessionRef sequence)
        {
            if (_sessions.Begin(sequence, 0, 1, out var reply) != SessionVerdict.Execute)
                return reply!.Failure is { Code: ErrorCode.Conflict } ? (null, true) : (reply.Failure, false);
            _sessions.Store(sequence, new CommandReply(), 0);
            return (null, false);
        }
    }
}
