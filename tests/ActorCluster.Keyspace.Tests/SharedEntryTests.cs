using ActorCluster.Keyspace.Batching;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests;

public sealed class SharedEntryTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Commands_that_share_entries_get_the_replies_and_versions_of_separate_entries(int seed)
    {
        var random = new Random(seed);
        var (separate, first) = (new TestPartition(), new TestPartition());
        var session = separate.OpenSession();
        Assert.Equal(session, first.OpenSession());
        var shared = first.Machine;

        for (var round = 0; round < 100; round++)
        {
            var commands = Enumerable.Range(0, random.Next(round == 0 ? 2 : 1, 9)).Select(_ => RandomCommand(random, session)).ToArray();
            var applied = Apply(shared, commands);

            Assert.Equal(separate.Machine.AppliedIndex + 1, applied.FirstVersion);
            Assert.Equal(commands.Select(command => separate.Apply(PartitionCommand.Parser.ParseFrom(command))).ToArray(), applied.Replies);
            if (round % 10 == 0) shared = TestPartition.Restored(shared);
        }

        Assert.Equal(separate.Machine.Store.Capture().Entries(), shared.Store.Capture().Entries());
        Assert.Equal(101UL, shared.AppliedIndex);
    }

    [Fact]
    public void An_entry_after_the_end_of_a_partition_leaves_its_numbering_unchanged()
    {
        var partition = new TestPartition();
        partition.Apply(new PartitionCommand { End = new EndPartition { Group = 99, Generation = 3, LastHash = ulong.MaxValue } });
        var place = partition.Machine.Place;

        var applied = Apply(partition.Machine, [Commands.PassTime(1, 1), Commands.PassTime(2, 2)]);

        Assert.All(applied.Replies, reply => Assert.NotNull(reply.Failure));
        Assert.Equal(place, partition.Machine.Place);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(127)]
    [InlineData(20_000)]
    public void A_command_for_a_part_is_read_as_the_protobuf_parser_reads_it(int payloadBytes)
    {
        var command = Commands.Of("echo", ByteString.CopyFrom(new byte[payloadBytes]), new SessionRef { SessionId = 7 }, 8, ulong.MaxValue, place: 9);

        Assert.Equal(PartitionCommand.Parser.ParseFrom(command), SharedEntry.Parse(command.Memory));
        Assert.Equal([command, command], PartitionCommand.Parser.ParseFrom(SharedEntry.Of([command, command])).Shared);
        Assert.Throws<InvalidProtocolBufferException>(() => SharedEntry.Parse(command.Memory[..^12]));
    }

    static AppliedCommands Apply(IStateMachine machine, ByteString[] commands) =>
        Assert.IsType<AppliedCommands>(machine.Apply(new Entry { Index = machine.AppliedIndex + 1, Term = 1, Payload = SharedEntry.Of(commands) }));

    /// <summary>Numbers repeat, so some commands are retries of others, also within one entry.</summary>
    static ByteString RandomCommand(Random random, ulong session)
    {
        var number = (ulong)random.Next(1, 200);
        var put = new KvPut { Key = $"key {number % 7}", Value = ByteString.CopyFromUtf8($"{number}") };
        var reference = new SessionRef { SessionId = session, Sequence = number, LowestPending = 1 };
        return (number % 4) switch
        {
            0 => Commands.Of(new KvRequest { Put = put }, reference, 1_000),
            1 => Commands.Of(new KvRequest { Put = put, IdempotencyKey = $"{number}" }, null, 1_000),
            2 => Commands.Of(new KvRequest { Delete = new KvDelete { Key = put.Key } }, null, 1_000),
            _ => Commands.Of("echo", ByteString.CopyFromUtf8(number % 5 == 0 ? "refuse" : "count calls"), reference, number, 1_000),
        };
    }
}
