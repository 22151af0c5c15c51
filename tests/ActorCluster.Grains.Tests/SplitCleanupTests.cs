using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Tests.Collections;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>The cleanup after a split ends, however many batches the keys and the grains need.</summary>
public sealed class SplitCleanupTests
{
    const int Batch = 10;

    [Theory]
    [InlineData(28, 36)]
    [InlineData(36, 28)]
    [InlineData(200, 15)]
    [InlineData(15, 200)]
    [InlineData(55, 55)]
    [InlineData(0, 55)]
    [InlineData(55, 0)]
    public void Every_split_takes_one_pass_over_the_keys_and_the_grains(int keys, int grains)
    {
        var part = new GrainStatePart();
        using var machine = new PartitionStateMachine(0, part);
        for (var i = 0; i < keys; i++) Apply(machine, Commands.Of(new KvRequest { Put = new() { Key = $"key {i}" } }, session: null, timeMs: 1));
        for (var i = 0; i < grains; i++) new CollectionRig(part, $"grain {i}").Write(grain => grain.Texts[0] = "text");

        // The second split interrupts a cleanup, and the third follows a completed one.
        foreach (var (generation, batches) in new[] { (1u, 3), (2u, int.MaxValue), (3u, int.MaxValue) })
        {
            var at = ulong.MaxValue / 8 * (8 - generation);
            var split = new SplitPartition { At = at, Partition = generation, Group = 2000 + generation, Generation = generation, Voters = { 1 } };
            Apply(machine, Commands.Split(split, timeMs: 1));
            var state = BytesOf(machine);

            // A grain has a row, and its collection has a few more.
            for (var i = 0; i < batches && machine.Tidy(Batch); i++) Assert.InRange(i, 0, Math.Max(keys, 4 * grains) / Batch + 2);
            Assert.Equal(state, BytesOf(machine));
            if (batches < int.MaxValue) continue;

            using var restored = new PartitionStateMachine(0, new GrainStatePart());
            restored.Prepare(new MemoryStream(state))();
            Assert.False(machine.HasLeftovers);
            Assert.Equal(restored.Store.Count, machine.Store.Count);
            Assert.Equal(restored.Part<GrainStatePart>().Bytes, part.Bytes);
        }
    }

    static void Apply(PartitionStateMachine machine, ByteString command) =>
        machine.Apply(new Entry { Index = machine.AppliedIndex + 1, Term = 1, Kind = EntryKind.Command, Payload = command });

    static byte[] BytesOf(PartitionStateMachine machine)
    {
        var bytes = new MemoryStream();
        machine.Capture().WriteTo(bytes);
        return bytes.ToArray();
    }
}
