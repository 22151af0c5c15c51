using System.Collections;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Epoch = ActorCluster.Grains.Epoch;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>Applies random entries that the leader's check accepts. HOSTED_TURNS sets their number.</summary>
public sealed class HostedTurnTests
{
    const int TurnsPerPartition = 500;

    static readonly int Turns = Sweep.Size("HOSTED_TURNS", usual: 10_000, large: 200_000);
    static readonly Epoch Activation = new(1, 1, 2);
    static readonly string[] Neighbors = ["ow", "owm", "own0", "own/x", "owo"];

    [Fact]
    public void No_accepted_entry_stops_a_replica_or_changes_another_grain()
    {
        var outcomes = Enumerable.Range(0, Turns / TurnsPerPartition).SelectMany(ApplyRandomTurns).CountBy(outcome => outcome).ToDictionary();
        Assert.All(["rejected by the leader", "rejected by the state", "applied"], outcome => Assert.True(outcomes[outcome] > Turns / 200));
    }

    static IEnumerable<string> ApplyRandomTurns(int seed)
    {
        var random = new Random(seed);
        var machine = new PartitionStateMachine(0, new GrainStatePart());
        var grains = machine.Part<GrainStatePart>();
        foreach (var neighbor in Neighbors) Assert.Null(Apply(machine, new CommitTurn { Entry = TurnOf(neighbor, 0) }).Failure);
        var before = Neighbors.Select(Describe).ToList();
        for (var turn = 0; turn < TurnsPerPartition; turn++)
        {
            var commit = new CommitTurn { Entry = TurnOf("own", grains.Find("tally", "own").Version) };
            IMessage[] parts = [commit, commit.Entry, commit.Entry, commit.Entry.Effects, commit.Entry.Effects];
            foreach (var part in random.GetItems(parts, random.Next(1, 4))) Mutate(part, random);
            commit = CommitTurn.Parser.ParseFrom(commit.ToByteString());
            yield return HostedTurn.Check(commit, new GrainAddress("tally", "own", Activation), _ => 0) is not null ? "rejected by the leader"
                : Apply(machine, commit).Failure is not null ? "rejected by the state"
                : "applied";

            // The next activation and the deliveries read what was stored.
            _ = Describe("own");
            _ = grains.Outbox.Messages.Count();
        }

        Assert.Equal(before, Neighbors.Select(Describe));

        string Describe(string identity)
        {
            var stored = grains.Open("tally", identity);
            return $"{stored.Version} {stored.State.ToBase64()} {string.Join(' ', stored.Reminders.All)} {stored.Collections is null}";
        }
    }

    static GrainCommand TurnOf(string identity, ulong baseVersion) => new()
    {
        Kind = "tally",
        Identity = identity,
        Epoch = Activation.ToMessage(),
        BaseVersion = baseVersion,
        HasState = true,
        State = ByteString.CopyFromUtf8("state"),
        Effects = new TurnEffects
        {
            Messages = { new OutgoingMessage { Kind = "tally", Identity = "other", MessageType = "add" } },
            Reminders = { new ReminderChange { Name = "r", DueMs = 5_000, MessageType = "add" } },
            Rows = { new CollectionRow { Key = CollectionKeys.ItemsOf(Activation, 1), DropsPrefix = true } },
            RowsHeader = new CollectionsHeader { Epoch = Activation.ToMessage() }.ToByteString(),
        },
    };

    static CommandReply Apply(PartitionStateMachine machine, CommitTurn commit) => (CommandReply)machine.Apply(new Entry
    {
        Index = machine.AppliedIndex + 1,
        Term = 1,
        Payload = Commands.Of(GrainStatePart.PartName, commit.Entry.ToByteString(), commit.Session, commit.Hash, 1_000),
    })!;

    /// <summary>Gives a random field, at a random depth, a value that is likely to be special.</summary>
    static void Mutate(IMessage message, Random random)
    {
        var fields = message.Descriptor.Fields.InDeclarationOrder();
        if (fields.Count == 0 || fields[random.Next(fields.Count)] is not { IsMap: false } field) return;
        var current = field.Accessor.GetValue(message);
        if (current is IList { Count: > 0 } items && items[random.Next(items.Count)] is IMessage item && random.Next(3) > 0) Mutate(item, random);
        else if (current is IList list) list.Add(ValueOf(field, random));
        else if (current is IMessage child && random.Next(5) > 0) Mutate(child, random);
        else if (current is IMessage) field.Accessor.Clear(message);
        else field.Accessor.SetValue(message, ValueOf(field, random));
    }

    static object ValueOf(FieldDescriptor field, Random random)
    {
        var number = random.GetItems<long>([0, 1, 2, 5, 127, 5_000, int.MaxValue, uint.MaxValue, long.MaxValue, long.MinValue, -1], 1)[0];
        switch (field.FieldType)
        {
            case FieldType.Message:
                var child = field.MessageType.Parser.ParseFrom(ByteString.Empty);
                for (var changes = random.Next(4); changes > 0; changes--) Mutate(child, random);
                return child;
            case FieldType.Bytes:
                return ByteString.CopyFrom(random.GetItems<byte>([0, 1, 2, 3, 8, 10, 0x61, 0x80, 0xe0, 0xff], random.Next(8)));
            case FieldType.Enum:
                return Enum.ToObject(field.EnumType.ClrType, (int)number);
            default:
                return field.FieldType switch
                {
                    FieldType.String => random.GetItems(["", "r", "\0", "/", "tally", new string('x', 300), .. Neighbors], 1)[0],
                    FieldType.Bool => random.Next(2) == 0,
                    FieldType.UInt32 or FieldType.Fixed32 => (uint)number,
                    FieldType.UInt64 or FieldType.Fixed64 => (ulong)number,
                    FieldType.Int32 or FieldType.SInt32 => (int)number,
                    FieldType.Double => (double)number,
                    _ => (object)number,
                };
        }
    }
}
