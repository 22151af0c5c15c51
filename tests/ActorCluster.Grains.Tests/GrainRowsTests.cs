using System.Buffers.Binary;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

public sealed class GrainRowsTests
{
    /// <summary>Rows are stored on disk, so they must keep the bytes that the generated protobuf code writes.</summary>
    [Fact]
    public void A_row_is_the_length_of_its_protobuf_metadata_the_metadata_and_the_state()
    {
        var random = new Xoshiro256(1);
        for (var i = 0; i < 2000; i++)
        {
            ReminderState[] reminders = [.. Enumerable.Range(0, random.Next(3)).Select(n => new ReminderState { Name = $"r{n}", DueMs = Number() })];
            var grain = new StoredGrain(ByteString.CopyFromUtf8(new('0', random.Next(3))), new Epoch((uint)Number(), Number(), Number()), Number())
            {
                StateVersion = (uint)Number(),
            };
            var metadata = new GrainState
            {
                Epoch = grain.Epoch.ToMessage(),
                Version = grain.Version,
                StateVersion = grain.StateVersion,
                Reminders = { reminders },
            };

            var row = GrainRows.ValueOf(grain with { Reminders = ReminderSet.Of(reminders) });

            Assert.Equal(metadata.CalculateSize(), BinaryPrimitives.ReadInt32BigEndian(row.Span));
            Assert.Equal(metadata.ToByteArray().Concat(grain.State), row.Skip(sizeof(int)));
            var read = GrainRows.GrainOf(row);
            Assert.Equal(row, GrainRows.ValueOf(read));
            Assert.Equal(reminders, read.Reminders.All);
            Assert.Equal(row, GrainRows.ValueOf(read));
            Assert.Equal(grain, read with { Reminders = ReminderSet.Empty });
        }

        ulong Number() => random.Chance(0.3) ? 0 : random.NextUInt64() >> random.Next(64);
    }

    [Fact]
    public void A_new_state_does_not_decode_the_reminders()
    {
        var reminders = ReminderSet.Of([.. Enumerable.Range(1000, 1000).Select(number => new ReminderState { Name = $"r{number}", DueMs = 1 })]);
        var row = GrainRows.ValueOf(StoredGrain.New with { Reminders = reminders });

        var before = GC.GetAllocatedBytesForCurrentThread();
        var changed = GrainRows.ValueOf(GrainRows.GrainOf(row) with { State = ByteString.CopyFromUtf8("state") });

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, row.Length, 4L * row.Length);
        Assert.Equal(reminders.All.ToList(), GrainRows.GrainOf(changed).Reminders.All.ToList());
    }
}
