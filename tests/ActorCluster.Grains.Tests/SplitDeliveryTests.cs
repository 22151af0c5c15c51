using ActorCluster.Grains.Features.Deliveries;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Tables.Tests;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>Delivers messages through splits and merges of the sending and receiving partitions, leader changes and network faults.</summary>
public class SplitDeliveryTests
{
    [Theory]
    [InlineData(1, 25)]
    [InlineData(26, 25)]
    public void Each_message_takes_effect_once_and_in_order_through_splits_and_merges_of_both_sides(int from, int count)
    {
        var splits = 0;
        for (var seed = from; seed < from + count; seed++) splits += new World(seed, static () => new MemoryRowStore()).Run();
        Assert.True(splits > 2 * count, $"there were {splits} splits in {count} runs");
    }

    [Fact]
    public void Each_message_stored_on_disk_takes_effect_once_and_in_order_through_splits_and_merges()
    {
        using var disk = new TestDisk();
        for (var seed = 1; seed <= 3; seed++) new World(seed, () => disk.NewRestlessStore(every: 50)).Run();
    }

    sealed class World(int seed, Func<IRowStore> newStore)
    {
        const int Messages = 150;

        static readonly Failure Lost = Failures.Unknown(ErrorCode.DeadlineExceeded, "lost");

        readonly Random _random = new(seed);
        readonly List<Partition> _senders = [new(0, new GrainStatePart(newStore()))];
        readonly List<Partition>[] _receivers = [[], [new(1, new Inbox())], [new(2, new Inbox())]];
        readonly List<Partition> _ended = [];
        readonly Dictionary<Partition, Leader> _leaders = [];
        readonly List<Action> _wire = [];
        ulong _groups = GroupId.FirstPartition;
        long _now;
        int _numbers;
        int _splits;

        public int Run()
        {
            while (_numbers < Messages) Step(isCalm: false);
            for (var step = 0; _senders.Any(s => s.Machine.Part<GrainStatePart>().Outbox.Messages.Any()); step++)
            {
                Assert.True(step < 200_000, $"seed {seed}: messages are left");
                Step(isCalm: true);
            }

            foreach (var late in _wire.ToArray()) late();
            var taken = _receivers.SelectMany(r => r).SelectMany(r => r.Machine.Part<Inbox>().Taken).ToArray();
            Assert.Equal(Enumerable.Range(1, _numbers), taken.Select(t => t.Number).Concat(_senders.SelectMany(DeadNumbersOf)).Order());
            foreach (var pair in taken.GroupBy(t => (t.From, t.To))) Assert.Equal(pair.Select(t => t.Number).Order(), pair.Select(t => t.Number));
            return _splits;
        }

        void Step(bool isCalm)
        {
            _now += _random.Next(5);
            if (!isCalm && _random.Next(3) == 0) Send();
            if (!isCalm && _random.Next(100) == 0) Split(_senders);
            if (!isCalm && _random.Next(100) == 0) Split(_receivers[_random.Next(1, 3)]);
            if (!isCalm && _random.Next(100) == 0) Merge(_senders);
            if (!isCalm && _random.Next(100) == 0) Merge(_receivers[_random.Next(1, 3)]);
            foreach (var partition in _senders)
            {
                if (!_leaders.TryGetValue(partition, out var leader) || leader.IsOutdated || (!isCalm && _random.Next(60) == 0))
                    _leaders[partition] = leader = new Leader(partition);
                foreach (var order in leader.Outbox.Next(_now)) Begin(leader, order, isCalm ? 0 : _random.Next(6));
                Commit(leader);
            }

            if (_wire.Count == 0) return;
            var at = _random.Next(_wire.Count);
            var happens = _wire[at];
            _wire.RemoveAt(at);
            happens();
        }

        void Send()
        {
            var from = $"from {_random.Next(8)}";
            var partition = Of(_senders, from);
            var effects = new TurnEffects();
            for (var i = _random.Next(1, 3); i > 0; i--)
            {
                var number = _random.Next(8);
                var to = _random.Next(12) == 0 ? "refuses" : $"to {number}";
                effects.Messages.Add(new OutgoingMessage
                {
                    Partition = to == "refuses" ? 1 : 1 + (uint)(number % 2),
                    Kind = "k",
                    Identity = to,
                    MessageType = "n",
                    Message = ByteString.CopyFromUtf8($"{++_numbers}"),
                });
            }

            var version = partition.Machine.Part<GrainStatePart>().Find("k", from).Version;
            var reply = partition.Apply(Commands.Of(GrainStatePart.PartName, new GrainCommand
            {
                Kind = "k",
                Identity = from,
                Epoch = new Epoch(99, 1, 1).ToMessage(),
                BaseVersion = version,
                HasState = true,
                Effects = effects,
            }.ToByteString(), null, 1, 1));
            Assert.Null(reply.Failure);
        }

        /// <summary>The new half starts from the state that its parent holds for it.</summary>
        void Split(List<Partition> partitions)
        {
            var old = partitions[_random.Next(partitions.Count)];
            var range = old.Machine.Place.Range;
            if (partitions.Count > 4 || _numbers > Messages - 10) return;
            _splits++;
            old.Apply(Commands.Split(
                new SplitPartition
                {
                    At = range.First + ((range.Last - range.First) / 2) + 1,
                    Partition = (uint)++_groups,
                    Group = _groups,
                    Generation = old.Machine.Place.Generation + 1,
                    Voters = { 1 },
                },
                1));
            var state = new MemoryStream();
            old.Machine.Carried!.WriteTo(state);
            state.Position = 0;
            var child = new Partition((uint)_groups, partitions == _senders ? new GrainStatePart(newStore()) : new Inbox());
            child.Machine.Restore(state);
            while (old.Machine.Tidy(3))
            {
            }

            partitions.Add(child);
            _leaders.Remove(old);
        }

        /// <summary>Two adjacent partitions end, and a new one takes over the state of both.</summary>
        void Merge(List<Partition> partitions)
        {
            if (partitions.Count == 1) return;
            var lower = partitions.Where(p => p.Machine.Place.Range.Last < ulong.MaxValue).ElementAt(_random.Next(partitions.Count - 1));
            var upper = partitions.Single(p => p.Machine.Place.Range.First == lower.Machine.Place.Range.Last + 1);
            var generation = Math.Max(lower.Machine.Place.Generation, upper.Machine.Place.Generation) + 1;
            _groups++;
            foreach (var partition in new[] { upper, lower })
            {
                var range = partition.Machine.Place.Range;
                partition.Apply(Commands.End(new EndPartition
                {
                    Group = _groups,
                    Generation = generation,
                    FirstHash = range.First,
                    LastHash = range.Last,
                    Upper = partition == upper,
                }, 1, 0));
                partitions.Remove(partition);
                _leaders.Remove(partition);
                _ended.Add(partition);
            }

            var result = new PartitionView(lower.Id, lower.Machine.Place.Range.First, new GroupId(_groups), generation, [new(1)], [], 1, [new(1)], 0);
            var state = new MemoryStream();
            UnitedState.Of(lower.Machine.Ended!, upper.Machine.Ended!, result).WriteTo(state);
            state.Position = 0;
            var both = new Partition(lower.Id, partitions == _senders ? new GrainStatePart(newStore()) : new Inbox());
            both.Machine.Restore(state);
            partitions.Add(both);
        }

        void Begin(Leader leader, OutboxCommand order, int fate)
        {
            Failure? failure = null;
            var (isTaken, session) = (false, 0UL);
            var from = order.Channel == 0 ? leader.Partition.Id : order.Channel - 1;
            if (fate == 1) _wire.Add(() => Execute()); // arrives late, or twice
            _wire.Add(() =>
            {
                if (fate != 2) Execute();
                if (fate is 1 or 2 or 3) failure = Lost;
                if (_leaders.GetValueOrDefault(leader.Partition) != leader || leader.IsOutdated) return;
                if (order is OutboxCommand.Open open) leader.Outbox.Opened(open, failure is null ? session : 0, _now);
                else if (order is OutboxCommand.Deliver deliver) leader.Outbox.Delivered(deliver, failure, _now);
                else leader.Outbox.Closed((OutboxCommand.Close)order, failure, isTaken, _now);
            });

            void Execute()
            {
                var key = order switch
                {
                    OutboxCommand.Open o => o.Key,
                    OutboxCommand.Deliver d => d.Message.Message.Identity,
                    OutboxCommand.Close c => c.Message.Message.Identity,
                    _ => ""
                };
                var receivers = _receivers[order.Partition];
                // The request may reach the partition that used to own the key.
                Partition[] others = [.. receivers, .. _ended.Where(e => e.Machine.Part<IPartitionPart>() is Inbox)];
                var receiver = fate == 4 ? others[_random.Next(others.Length)] : Of(receivers, key);
                switch (order)
                {
                    // The service reads by key, which a partition rejects when it has ended or has given the key away.
                    case OutboxCommand.Open when receiver != Of(receivers, key):
                        failure = Failures.NotExecuted(ErrorCode.WrongPartition, "not here");
                        break;
                    case OutboxCommand.Open:
                        session = receiver.Machine.Sessions.FindChannel(from + 1)?.Id ?? receiver.Apply(Commands.OpenChannel(from, 1)).SessionId;
                        break;
                    case OutboxCommand.Deliver deliver:
                        var payload = ByteString.CopyFromUtf8(
                            $"{deliver.Message.Sender.Identity}|{key}|{deliver.Message.Message.Message.ToStringUtf8()}");
                        failure = receiver.Apply(Commands.Of(
                            "inbox", payload, deliver.Session, StableHash.Of(payload.Span), 1, StableHash.Of(key))).Failure;
                        break;
                    case OutboxCommand.Close close:
                        failure = receiver.Apply(Commands.Close(close.Session, 1, key)).Failure;
                        if (failure is { Code: ErrorCode.Conflict }) (failure, isTaken) = (null, true);
                        break;
                }
            }
        }

        void Commit(Leader leader)
        {
            if (leader.IsCommitting || leader.Outbox.TakeSettled() is not { Count: > 0 } settled) return;
            leader.IsCommitting = true;
            _wire.Add(() =>
            {
                // An entry of a leader that was superseded may still be applied, also after a split.
                var isLate = _leaders.GetValueOrDefault(leader.Partition) != leader;
                if (isLate && _random.Next(2) == 0) return;
                // At times the dead-letter queue is full, and the message stays.
                var progress = new EffectsProgress { Channels = { settled }, MaxDeadLetterBytes = _random.Next(3) == 0 ? 0 : long.MaxValue };
                leader.Partition.Apply(Commands.Of(GrainStatePart.PartName, new GrainCommand { Progress = progress }.ToByteString(), null, 1, 1));
                if (isLate || leader.IsOutdated) return;
                leader.IsCommitting = false;
                leader.Outbox.Committed(settled);
            });
        }

        static Partition Of(List<Partition> partitions, string key) => partitions.Single(p => p.Machine.Place.Range.Contains(key));

        static int[] DeadNumbersOf(Partition partition)
        {
            var part = partition.Machine.Part<GrainStatePart>();
            var letters = part.AllDeadLetters();
            Assert.Equal(letters.Count, part.DeadLetters.Totals.Count);
            Assert.All(letters, letter => Assert.True(partition.Machine.Place.Range.Contains(letter.SenderIdentity)));
            return [.. letters.Select(letter => int.Parse(letter.Message.ToStringUtf8(), null))];
        }
    }

    sealed class Partition(uint id, IPartitionPart part)
    {
        public uint Id => id;

        public PartitionStateMachine Machine { get; } = new(id, part);

        public CommandReply Apply(ByteString command) =>
            (CommandReply)Machine.Apply(new Entry { Index = Machine.AppliedIndex + 1, Term = 1, Kind = EntryKind.Command, Payload = command })!;
    }

    /// <summary>Starts from the applied state, and is notified of later entries.</summary>
    sealed class Leader
    {
        public Leader(Partition partition)
        {
            Partition = partition;
            var part = partition.Machine.Part<GrainStatePart>();
            Outbox.Begin(part.Outbox.Messages);
            part.Watch(applied => IsOutdated = IsOutdated || !Outbox.TryApply(applied));
        }

        public Partition Partition { get; }

        public bool IsCommitting { get; set; }

        public bool IsOutdated { get; private set; }

        public OutboxSender Outbox { get; } = new(0, OutboxSenderTests.Tight, _ => false) { DeadLetters = OutboxSenderTests.Roomy };
    }

    /// <summary>The messages that receivers have processed, in order. A split moves those of the upper hashes.</summary>
    sealed class Inbox : IPartitionPart
    {
        public List<(string From, string To, int Number)> Taken { get; private set; } = [];

        public string Name => "inbox";

        public long Bytes => Taken.Count;

        public CommandReply Apply(ByteString payload, in ApplyContext context)
        {
            var taken = Read(payload);
            if (taken.To == "refuses") return new CommandReply { Failure = Failures.NotExecuted(ErrorCode.GrainFailed, "as planned") };
            Taken.Add(taken);
            return new CommandReply { Version = context.Index };
        }

        public IEnumerable<ByteString> Capture() => [.. Taken.Select(Write)];

        public IEnumerable<ByteString> Divide(Division division)
        {
            ByteString[] gone = [.. Taken.Where(t => division.Gone.Contains(t.To)).Select(Write)];
            Taken.RemoveAll(t => division.Gone.Contains(t.To));
            return gone;
        }

        public IEnumerable<ByteString> Unite(IEnumerable<ByteString> lower, IEnumerable<ByteString> upper, Union union) => lower.Concat(upper);

        public IPartRestore BeginRestore() => new Restore(this);

        static ByteString Write((string From, string To, int Number) taken) => ByteString.CopyFromUtf8($"{taken.From}|{taken.To}|{taken.Number}");

        static (string From, string To, int Number) Read(ByteString chunk)
        {
            var text = chunk.ToStringUtf8().Split('|');
            return (text[0], text[1], int.Parse(text[2], null));
        }

        sealed class Restore(Inbox part) : IPartRestore
        {
            readonly List<(string, string, int)> _taken = [];

            public void Add(ByteString chunk) => _taken.Add(Read(chunk));

            public void Complete() => part.Taken = _taken;
        }
    }
}
