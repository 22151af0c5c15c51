using ActorCluster.Grains.Features.Deliveries;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage.Offline;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>A real outbox, sender and receiving session on virtual time, connected by a network that loses nothing.</summary>
sealed class OutboxRig
{
    readonly DeliveryLimits _limits;
    readonly PartitionStateMachine _machine;
    SessionTable _sessions = new();

    public OutboxRig(DeliveryLimits limits)
    {
        _limits = limits;
        _machine = new PartitionStateMachine(0, Part);
        _sessions.Open(1, new OpenSession { Channel = 1 }, 1);
        Lead();
    }

    public GrainStatePart Part { get; } = new();

    public OutboxSender Sender { get; private set; } = null!;

    public long NowMs { get; private set; } = 1;

    /// <summary>Gets or sets the receivers' code. It returns the failure, or null to take the message.</summary>
    public Func<OutgoingMessage, Failure?> Handler { get; set; } = _ => null;

    public List<OutgoingMessage> Taken { get; } = [];

    public IReadOnlyList<DeadLetter> Letters => Part.AllDeadLetters();

    public DelayReport Report => new(0, Sender.TakeDelays(), areRemindersPostponed: false, _limits.MaxBacklogBytes);

    public static OutgoingMessage To(string kind, string identity, int number = 0) =>
        new() { Kind = kind, Identity = identity, MessageType = "number", Message = ByteString.CopyFromUtf8($"{number}") };

    /// <summary>Replaces the leader by one that knows only the applied state.</summary>
    public void Lead()
    {
        var sender = Sender = new OutboxSender(0, _limits, _ => false);
        sender.Begin(Part.Outbox.Messages);
        Part.Watch(applied => Assert.True(sender.TryApply(applied)));
    }

    public void Send(string from, params IEnumerable<OutgoingMessage> messages) =>
        Apply(EffectsModel.Turn(from, Part.Find("k", from).Version, new TurnEffects { Messages = { messages } }));

    public CommandReply Apply(GrainCommand command) => (CommandReply)Apply(
        EntryKind.Command, Math.Max(1, _machine.AppliedTerm), Commands.Of(GrainStatePart.PartName, command.ToByteString(), null, 0, (ulong)NowMs))!;

    /// <summary>Returns the current state of the sending partition.</summary>
    public byte[] Snapshot()
    {
        using var bytes = new MemoryStream();
        _machine.Capture().WriteTo(bytes);
        return bytes.ToArray();
    }

    /// <summary>Continues the sending partition from an earlier state, as a forced recovery does.</summary>
    public void RecoverSender(byte[] snapshot, DateTimeOffset at)
    {
        _machine.Prepare(new MemoryStream(snapshot))();
        var config = new GroupConfig { Voters = { 1 }, Forced = true, RecoveredMs = (ulong)at.ToUnixTimeMilliseconds() };
        Apply(EntryKind.Config, _machine.AppliedTerm + ForcedRecovery.TermStep, config.ToByteString());
        Lead();
        Sender.Floor = PartitionSnapshot.Parser.ParseDelimitedFrom(new MemoryStream(Snapshot())).Place.VersionFloor;
    }

    /// <summary>Continues the receiving partition from a state that predates the channel's session. The next session has a higher id.</summary>
    public void RecoverReceiver()
    {
        _sessions = new SessionTable();
        _sessions.Open(2, new OpenSession { Channel = 1 }, 1);
    }

    /// <summary>Executes requests and commits progress until the virtual time has passed.</summary>
    public void Run(long durationMs)
    {
        var endMs = NowMs + durationMs;
        while (true)
        {
            Sender.DeadLetters = new DeadLetterCapacity(_limits.MaxDeadLetterBytes - Part.DeadLetters.Totals.Bytes);
            var orders = Sender.Next(NowMs);
            foreach (var order in orders) Execute(order);
            var settled = Sender.TakeSettled();
            if (settled.Count > 0)
            {
                var progress = new EffectsProgress { Channels = { settled }, MaxDeadLetterBytes = _limits.MaxDeadLetterBytes };
                Apply(new GrainCommand { Progress = progress });
                Sender.Committed(settled);
            }

            if (orders.Count > 0 || settled.Count > 0) continue;
            if (NowMs == endMs) return;
            NowMs = Math.Min(Sender.WakeAtMs ?? endMs, endMs);
        }
    }

    /// <summary>Uses a sequence number at the receiver, as a delivery or a closing does.</summary>
    public Failure? Use(SessionRef session, OutgoingMessage? message)
    {
        var hash = message is null ? 0UL : 1;
        if (_sessions.Begin(session, hash, 1, out var reply) != SessionVerdict.Execute) return reply!.Failure;
        _sessions.Store(session, new CommandReply(), hash);
        if (message is not null) Taken.Add(message);
        return null;
    }

    object? Apply(EntryKind kind, ulong term, ByteString payload) =>
        _machine.Apply(new Entry { Index = _machine.AppliedIndex + 1, Term = term, Kind = kind, Payload = payload });

    void Execute(OutboxCommand order)
    {
        switch (order)
        {
            case OutboxCommand.Open open:
                var session = _sessions.FindChannel(1)!;
                Sender.Opened(open, session.Id, NowMs, session.LowestPending);
                break;
            case OutboxCommand.Deliver deliver:
                Sender.Delivered(deliver, Handler(deliver.Message.Message) ?? Use(deliver.Session, deliver.Message.Message), NowMs);
                break;
            case OutboxCommand.Close close:
                var failure = Use(close.Session, null);
                var isTaken = failure is { Code: ErrorCode.Conflict };
                Sender.Closed(close, isTaken ? null : failure, isTaken, NowMs);
                break;
        }
    }
}
